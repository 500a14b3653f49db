namespace Quorate.Simulation.Tests.Core;

/// <summary>A world is single-threaded; its seeds are dealt to classes, which the runner runs beside each other.</summary>
internal static class CoreHunt
{
    public static SimOptions Options { get; } = new() { World = WorldKind.Core, FaultMicros = 2_000_000 };

    public static void Seeds(ulong from, ulong to, string protocol = "raft")
    {
        for (ulong seed = from; seed < to; seed++)
        {
            var outcome = SimRun.Run(seed, Options with { Protocol = protocol });
            Assert.True(
                outcome.Broken is null,
                $"{outcome.Broken} is broken; to see it again: ./quorate sim --protocol {protocol} --world core --seed {seed} --fault-seconds 2\n{outcome.Detail}"
            );
        }
    }
}

public class CoreWorldTests
{
    [Fact]
    public void The_same_seed_is_the_same_world()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var first = SimRun.Run(seed, CoreHunt.Options);
            var again = SimRun.Run(seed, CoreHunt.Options with { Line = _ => { } });
            Assert.Equal(first, again);
        }
    }

    [Fact]
    public void Nodes_lose_entries_ask_about_them_and_are_brought_past_them()
    {
        int marked = 0,
            asked = 0,
            brought = 0;
        for (ulong seed = 61; seed <= 120; seed++)
            _ = SimRun.Run(
                seed,
                CoreHunt.Options with
                {
                    Line = line =>
                    {
                        if (line.Contains("are damaged in batch", StringComparison.Ordinal))
                            marked++;
                        else if (line.Contains("asks the voters about its mark", StringComparison.Ordinal))
                            asked++;
                        else if (line.Contains("damaged entry brought back", StringComparison.Ordinal))
                            brought++;
                    },
                }
            );
        Assert.True(marked > 20 && asked > 20 && brought > 2, $"marked {marked}, asked {asked}, brought back {brought}: too tame");
    }

    [Fact]
    public void A_removed_member_with_unapplied_entries_does_not_repeat_its_snapshot() => CoreHunt.Seeds(123, 124);

    [Fact]
    public void Different_seeds_are_different_worlds() =>
        Assert.NotEqual(SimRun.Run(1, CoreHunt.Options).Hash, SimRun.Run(2, CoreHunt.Options).Hash);
}

public class CoreSeedsFirstHalf
{
    [Fact]
    public void Seeds_hold_every_promise() => CoreHunt.Seeds(1, 1 + Amounts.Of(30, 400));
}

public class CoreSeedsSecondHalf
{
    [Fact]
    public void More_seeds_hold_every_promise() => CoreHunt.Seeds(401, 401 + Amounts.Of(30, 400));
}

public class MultiPaxosCoreSeeds
{
    [Fact]
    public void Seeds_hold_every_promise() => CoreHunt.Seeds(1, 1 + Amounts.Of(30, 300), "multi-paxos");
}

public class ZabCoreSeeds
{
    [Fact]
    public void Seeds_hold_every_promise() => CoreHunt.Seeds(1, 1 + Amounts.Of(30, 300), "zab");
}

public class ZabSeedsThatFoundSomething
{
    [Theory]
    [InlineData(3001)] // the world took a second disk while the change that gave the first one's member its vote back was not committed: a quorum of the old configuration was gone, and ZAB asks for both
    [InlineData(106_897)] // two of three lost their snapshots to rot, and the third's is older than what their logs begin on: it leads and can decide nothing, which the world took for a breach
    public void Hold_every_promise(ulong seed) =>
        Assert.Null(SimRun.Run(seed, CoreHunt.Options with { Protocol = "zab", FaultMicros = 3_000_000 }).Broken);
}

/// <summary>Seeds of longer worlds that showed something when they were first run; what it was stands beside each.</summary>
public class TotemSeedsThatFoundSomething
{
    [Theory]
    [InlineData(10_556)] // what had been asked for came by the ring first, and a snapshot held it: the answer looked like another log, and the member stopped
    [InlineData(11_246)] // the last voter but one is removed: in one step the other decides, closes the epoch and is on a ring of its own; the promise looked at the new epoch
    [InlineData(21_926)] // two of three lost their snapshots, and the third could make none as new: what their logs begin behind was not taken for decided
    public void Hold_every_promise(ulong seed) =>
        Assert.Null(SimRun.Run(seed, CoreHunt.Options with { Protocol = "totem", FaultMicros = 3_000_000 }).Broken);
}

public class TotemCoreSeeds
{
    [Fact]
    public void Seeds_hold_every_promise() => CoreHunt.Seeds(1, 1 + Amounts.Of(30, 300), "totem");
}

public class PrimaryBackupCoreSeeds
{
    [Fact]
    public void All_but_one_of_three_and_more_die_and_the_last_one_goes_on()
    {
        int worlds = 0;
        for (ulong seed = 101; seed <= 140; seed++)
        {
            bool alone = false;
            var outcome = SimRun.Run(
                seed,
                CoreHunt.Options with
                {
                    Protocol = "primary-backup",
                    FaultMicros = 3_000_000,
                    Line = line => alone |= line.Contains("all others are down", StringComparison.Ordinal),
                }
            );
            Assert.Null(outcome.Broken);
            if (alone)
                worlds++;
        }
        Assert.True(worlds >= 3, $"{worlds} of 40 worlds came so far: too tame");
    }

    [Fact]
    public void Seeds_hold_every_promise() => CoreHunt.Seeds(1, 1 + Amounts.Of(30, 400), "primary-backup");
}
