namespace Quorate.Simulation.Tests.Core;

/// <summary>
/// Runs the simulation of protocol cores. A simulation is single-threaded, so its seeds are spread over classes that xUnit runs in
/// parallel.
/// </summary>
internal static class CoreSeeds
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

public class CoreSimulationTests
{
    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= 20; seed++)
        {
            var first = SimRun.Run(seed, CoreSeeds.Options);
            var again = SimRun.Run(seed, CoreSeeds.Options with { Line = _ => { } });
            Assert.Equal(first, again);
        }
    }

    [Fact]
    public void The_seeds_damage_entries_that_are_then_queried_and_repaired()
    {
        int marked = 0,
            asked = 0,
            repaired = 0;
        for (ulong seed = 61; seed <= 120; seed++)
            _ = SimRun.Run(
                seed,
                CoreSeeds.Options with
                {
                    Line = line =>
                    {
                        if (line.Contains("are damaged in batch", StringComparison.Ordinal))
                            marked++;
                        else if (line.Contains("asks the voters about its mark", StringComparison.Ordinal))
                            asked++;
                        else if (line.Contains("damaged entry brought back", StringComparison.Ordinal))
                            repaired++;
                    },
                }
            );
        Assert.True(marked > 20 && asked > 20 && repaired > 2, $"marked {marked}, asked {asked}, brought back {repaired}: too tame");
    }

    [Fact]
    public void A_removed_member_with_unapplied_entries_does_not_repeat_its_snapshot() => CoreSeeds.Seeds(123, 124);

    [Fact]
    public void Different_seeds_produce_different_runs() =>
        Assert.NotEqual(SimRun.Run(1, CoreSeeds.Options).Hash, SimRun.Run(2, CoreSeeds.Options).Hash);
}

public class CoreSeedsFirstHalf
{
    [Fact]
    public void All_invariants_hold() => CoreSeeds.Seeds(1, 1 + Amounts.Of(30, 400));
}

public class CoreSeedsSecondHalf
{
    [Fact]
    public void All_invariants_hold_with_more_seeds() => CoreSeeds.Seeds(401, 401 + Amounts.Of(30, 400));
}

public class MultiPaxosCoreSeeds
{
    [Fact]
    public void All_invariants_hold() => CoreSeeds.Seeds(1, 1 + Amounts.Of(30, 300), "multi-paxos");
}

public class ZabCoreSeeds
{
    [Fact]
    public void All_invariants_hold() => CoreSeeds.Seeds(1, 1 + Amounts.Of(30, 300), "zab");
}

public class ZabRegressionSeeds
{
    [Theory]
    // A second disk was lost before the first member's promotion was committed, so ZAB lacked a quorum of the old configuration.
    [InlineData(3001)]
    // Two of three members lost their snapshots, and the leader's predates their logs; the simulation wrongly expected progress.
    [InlineData(106_897)]
    public void All_invariants_hold(ulong seed) =>
        Assert.Null(SimRun.Run(seed, CoreSeeds.Options with { Protocol = "zab", FaultMicros = 3_000_000 }).Broken);
}

/// <summary>Runs seeds that once failed. The comment on each seed gives the cause.</summary>
public class TotemRegressionSeeds
{
    [Theory]
    // Requested entries arrived through the ring first and were compacted; the late response looked like another log and stopped the
    // member.
    [InlineData(10_556)]
    // After the removal of the last voter but one, the other decided and formed a new ring in one step; the invariant used the new epoch.
    [InlineData(11_246)]
    // Two of three members lost their snapshots, and the entries before the start of their logs were not treated as decided.
    [InlineData(21_926)]
    public void All_invariants_hold(ulong seed) =>
        Assert.Null(SimRun.Run(seed, CoreSeeds.Options with { Protocol = "totem", FaultMicros = 3_000_000 }).Broken);
}

public class TotemCoreSeeds
{
    [Fact]
    public void All_invariants_hold() => CoreSeeds.Seeds(1, 1 + Amounts.Of(30, 300), "totem");
}

public class PrimaryBackupCoreSeeds
{
    [Fact]
    public void The_last_member_continues_after_all_others_have_died()
    {
        int seedsWithOneSurvivor = 0;
        for (ulong seed = 101; seed <= 140; seed++)
        {
            bool alone = false;
            var outcome = SimRun.Run(
                seed,
                CoreSeeds.Options with
                {
                    Protocol = "primary-backup",
                    FaultMicros = 3_000_000,
                    Line = line => alone |= line.Contains("all others are down", StringComparison.Ordinal),
                }
            );
            Assert.Null(outcome.Broken);
            if (alone)
                seedsWithOneSurvivor++;
        }
        Assert.True(seedsWithOneSurvivor >= 3, $"only {seedsWithOneSurvivor} of the seeds left a single member running");
    }

    [Fact]
    public void All_invariants_hold() => CoreSeeds.Seeds(1, 1 + Amounts.Of(30, 400), "primary-backup");
}
