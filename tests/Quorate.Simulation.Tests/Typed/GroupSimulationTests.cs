using Quorate.Simulation.Served;
using Quorate.Simulation.Typed;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Typed;

/// <summary>
/// Checks the invariants of typed primitives in a partition of a group. A second group runs beside it, and is deleted at the end. The seed
/// chooses the protocols of both.
/// </summary>
[Trait("Tier", "Slow")]
public class GroupSimulationTests(ITestOutputHelper output)
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Groups, FaultMicros = 6_000_000 };

    [Fact]
    public void The_same_seed_produces_the_same_run() =>
        Assert.Equal(SimRun.Run(2, s_options), SimRun.Run(2, s_options with { Line = _ => { } }));

    /// <summary>
    /// Seeds that once failed: a partition of two replicas loses one, a group is deleted during a move, and groups form with two voters.
    /// </summary>
    [Theory, InlineData(275), InlineData(428), InlineData(460), Trait("Tier", "Full")]
    public void Earlier_failures_stay_fixed(ulong seed) => SeededRun.AssertPasses(seed, s_options with { Protocol = "raft" });

    [Theory, InlineData("raft", 2), FullData("zab", 1)]
    public void All_invariants_hold_in_the_partition_of_a_group(string protocol, int seeds)
    {
        if (Amounts.Full)
            seeds = 500;
        var seen = new LockStats();
        var data = new DataStats();
        List<CommitStats> commits = [];
        foreach (var outcome in SeededRun.AssertAllPass(1, (ulong)seeds, s_options with { Protocol = protocol }))
        {
            seen.Add(outcome.Locks!);
            data.Add(outcome.Data!);
            commits.Add(outcome.Transactions!);
        }
        output.WriteLine($"{protocol}, {seeds} seeds: {seen}, {data}");
        Assert.True(
            seen.Grants > 8 * seeds && seen.Losses > 0 && data.Writes > 20 * seeds,
            $"the seeds exercise too little: {seen}, {data}"
        );
        if (!Amounts.Full)
            return; // two seeds may miss the rare paths of a commit, which CoordinatorTests always takes
        Assert.Contains(commits, static stats => stats.Renewals > 0);
        Assert.Contains(commits, static stats => stats.RecoveredOutcomes > 0);
        Assert.Contains(commits, static stats => stats.WaitingPrepares > 0);
    }
}
