namespace Quorate.Simulation.Tests.Served;

internal static class ServedHunt
{
    public static SimOptions Options { get; } = new() { World = WorldKind.Served, FaultMicros = 4_000_000 };

    public static void Seeds(ulong from, ulong to, string protocol = "raft")
    {
        for (ulong seed = from; seed < to; seed++)
        {
            var outcome = SimRun.Run(seed, Options with { Protocol = protocol });
            Assert.True(
                outcome.Broken is null,
                $"{outcome.Broken} is broken; to see it again: ./quorate sim --protocol {protocol} --world served --seed {seed} --fault-seconds 4\n{outcome.Detail}"
            );
        }
    }
}

public class ServedWorldTests
{
    [Fact]
    public void The_same_seed_is_the_same_world()
    {
        for (ulong seed = 1; seed <= 8; seed++)
        {
            var first = SimRun.Run(seed, ServedHunt.Options);
            var again = SimRun.Run(seed, ServedHunt.Options with { Line = _ => { } });
            Assert.Equal(first, again);
        }
    }
}

/// <summary>Seeds that showed something when they were first run; what it was stands beside each.</summary>
public class ServedSeedsThatFoundSomething
{
    [Theory]
    [InlineData(11_079)] // a snapshot that its receiver was past already was never answered, and its sender waited for ever
    [InlineData(11_095)] // the same, at a new leader
    public void Hold_every_promise(ulong seed) => ServedHunt.Seeds(seed, seed + 1);
}

public class ServedSeedsFirstHalf
{
    [Fact]
    public void Seeds_hold_every_promise() => ServedHunt.Seeds(1, 1 + Amounts.Of(8, 100));
}

public class ServedSeedsSecondHalf
{
    [Fact]
    public void More_seeds_hold_every_promise() => ServedHunt.Seeds(101, 101 + Amounts.Of(8, 100));
}

public class MultiPaxosServedSeeds
{
    [Fact]
    public void Seeds_hold_every_promise() => ServedHunt.Seeds(1, 1 + Amounts.Of(5, 50), "multi-paxos");
}

/// <summary>By each of its elections.</summary>
public class ZabServedSeeds
{
    [Fact]
    public void Seeds_hold_every_promise() => ServedHunt.Seeds(1, 1 + Amounts.Of(5, 50), "zab");
}

public class TotemServedSeeds
{
    [Fact]
    public void Seeds_hold_every_promise() => ServedHunt.Seeds(1, 1 + Amounts.Of(8, 100), "totem");
}

/// <summary>Whole members over PBFT, none of which lies: crashes, losses and cuts.</summary>
public class PbftServedSeeds
{
    /// <summary>A member that lagged waited half of a time-out that had doubled to 25 s for each part of a snapshot that it was refused.</summary>
    [Fact]
    public void A_member_that_lags_gets_its_snapshot_however_many_views_failed() => ServedHunt.Seeds(128, 129, "pbft");

    [Fact]
    public void Seeds_hold_every_promise() => ServedHunt.Seeds(1, 1 + Amounts.Of(7, 50), "pbft");
}
