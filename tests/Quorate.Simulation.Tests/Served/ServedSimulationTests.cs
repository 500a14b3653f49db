namespace Quorate.Simulation.Tests.Served;

internal static class ServedSeeds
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

public class ServedSimulationTests
{
    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= 8; seed++)
        {
            var first = SimRun.Run(seed, ServedSeeds.Options);
            var again = SimRun.Run(seed, ServedSeeds.Options with { Line = _ => { } });
            Assert.Equal(first, again);
        }
    }
}

/// <summary>Runs seeds that once failed. The comment on each seed gives the cause.</summary>
public class ServedRegressionSeeds
{
    [Theory]
    [InlineData(11_079)] // a member that was already past a snapshot never answered it, and the sender waited forever
    [InlineData(11_095)] // the same with a new leader
    public void All_invariants_hold(ulong seed) => ServedSeeds.Seeds(seed, seed + 1);
}

public class ServedSeedsFirstHalf
{
    [Fact]
    public void All_invariants_hold() => ServedSeeds.Seeds(1, 1 + Amounts.Of(8, 100));
}

public class ServedSeedsSecondHalf
{
    [Fact]
    public void All_invariants_hold_with_more_seeds() => ServedSeeds.Seeds(101, 101 + Amounts.Of(8, 100));
}

public class MultiPaxosServedSeeds
{
    [Fact]
    public void All_invariants_hold() => ServedSeeds.Seeds(1, 1 + Amounts.Of(5, 50), "multi-paxos");
}

/// <summary>The seed also chooses among ZAB's election algorithms.</summary>
public class ZabServedSeeds
{
    [Fact]
    public void All_invariants_hold() => ServedSeeds.Seeds(1, 1 + Amounts.Of(5, 50), "zab");
}

public class TotemServedSeeds
{
    [Fact]
    public void All_invariants_hold() => ServedSeeds.Seeds(1, 1 + Amounts.Of(8, 100), "totem");
}

/// <summary>Runs complete members over PBFT with crashes, data loss and partitions, but without Byzantine members.</summary>
public class PbftServedSeeds
{
    /// <summary>For each refused part of a snapshot, a lagging member waited half of a timeout that had doubled to 25 s.</summary>
    [Fact]
    public void A_member_that_lags_gets_its_snapshot_however_many_views_failed() => ServedSeeds.Seeds(128, 129, "pbft");

    [Fact]
    public void All_invariants_hold() => ServedSeeds.Seeds(1, 1 + Amounts.Of(7, 50), "pbft");
}
