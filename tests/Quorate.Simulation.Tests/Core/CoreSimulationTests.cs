namespace Quorate.Simulation.Tests.Core;

/// <summary>Runs the simulation of protocol cores.</summary>
public class CoreSimulationTests
{
    internal static SimOptions Options { get; } = new() { World = WorldKind.Core, FaultMicros = 2_000_000 };

    [Theory, Trait("Tier", "Slow")]
    [InlineData("raft", 800), InlineData("multi-paxos", 300), InlineData("zab", 300), InlineData("totem", 300)]
    [InlineData("primary-backup", 400)]
    public void All_invariants_hold(string protocol, ulong fullSeeds) =>
        SeededRun.AssertAllPass(1, Amounts.Of(6, fullSeeds), Options with { Protocol = protocol });

    [Theory]
    // A second disk was lost before the first member's promotion was committed, so ZAB lacked a quorum of the old configuration.
    [InlineData("zab", 3001)]
    // Two of three members lost their snapshots, and the leader's predated their logs. The simulation wrongly expected progress.
    [InlineData("zab", 106_897)]
    // Requested entries arrived through the ring first and were compacted. The late response looked like another log.
    [InlineData("totem", 10_556)]
    // After the removal of the last voter but one, the other decided and formed a new ring in one step. The invariant used the new epoch.
    [InlineData("totem", 11_246)]
    // Two of three members lost their snapshots, and the entries before the start of their logs were not treated as decided.
    [InlineData("totem", 21_926)]
    public void Earlier_failures_stay_fixed(string protocol, ulong seed) =>
        SeededRun.AssertPasses(seed, Options with { Protocol = protocol, FaultMicros = 3_000_000 });

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 20); seed++)
        {
            var first = SimRun.Run(seed, Options);
            var again = SimRun.Run(seed, Options with { Line = _ => { } });
            Assert.Equal(first, again);
        }
    }

    [Fact, Trait("Tier", "Slow")]
    public void The_seeds_damage_entries_that_are_then_queried_and_repaired()
    {
        int marked = 0,
            asked = 0,
            repaired = 0;
        foreach (ulong seed in SeedRange.Sample(61, 120, chosen: [86, 91, 99, 101]))
            _ = SimRun.Run(
                seed,
                Options with
                {
                    Line = line =>
                    {
                        if (line.Contains("are damaged in batch", StringComparison.Ordinal))
                            marked++;
                        else if (line.Contains("asks the voters about its mark", StringComparison.Ordinal))
                            asked++;
                        else if (line.Contains(nameof(CoreEvent.EntryRepaired), StringComparison.Ordinal))
                            repaired++;
                    },
                }
            );
        Assert.True(
            marked > 20 && asked > 20 && repaired > 2,
            $"{marked} damaged, {asked} queried, {repaired} repaired: the seeds exercise too little"
        );
    }

    [Fact]
    public void A_removed_member_with_unapplied_entries_does_not_repeat_its_snapshot() => SeededRun.AssertPasses(123, Options);

    [Fact]
    public void Different_seeds_produce_different_runs() => Assert.NotEqual(SimRun.Run(1, Options).Hash, SimRun.Run(2, Options).Hash);

    [Fact, Trait("Tier", "Slow")]
    public void With_primary_backup_the_last_member_continues_after_all_others_have_died()
    {
        int seedsWithOneSurvivor = 0;
        foreach (ulong seed in SeedRange.Sample(101, 140, chosen: [105, 107, 109]))
        {
            bool alone = false;
            SeededRun.AssertPasses(
                seed,
                Options with
                {
                    Protocol = "primary-backup",
                    FaultMicros = 3_000_000,
                    Line = line => alone |= line.Contains("all others are down", StringComparison.Ordinal),
                }
            );
            if (alone)
                seedsWithOneSurvivor++;
        }
        Assert.True(seedsWithOneSurvivor >= 3, $"only {seedsWithOneSurvivor} of the seeds left a single member running");
    }
}
