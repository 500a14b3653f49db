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

    [Theory, InlineData("raft", 3), InlineData("zab", 1)]
    public void All_invariants_hold_in_the_partition_of_a_group(string protocol, int seeds)
    {
        if (Amounts.Full)
            seeds = 500;
        var seen = new LockStats();
        var data = new DataStats();
        for (ulong seed = 1; seed <= (ulong)seeds; seed++)
        {
            var outcome = SeededRun.AssertPasses(seed, s_options with { Protocol = protocol });
            seen.Add(outcome.Locks!);
            data.Add(outcome.Data!);
        }
        output.WriteLine($"{protocol}, {seeds} seeds: {seen}, {data}");
        Assert.True(
            seen.Grants > 8 * seeds && seen.Losses > 0 && data.Writes > 20 * seeds,
            $"the seeds exercise too little: {seen}, {data}"
        );
    }

    [Fact]
    public void A_move_completes_without_a_trailing_log_once_the_writes_pause()
    {
        SeededRun.AssertPasses(53, s_options with { Protocol = "raft" });
    }

    [Fact]
    public void A_group_whose_only_replica_lost_its_disk_is_deleted_by_force()
    {
        SeededRun.AssertPasses(171, s_options with { Protocol = "zab" });
    }

    [Fact]
    public void An_older_copy_never_replaces_the_last_replica_that_is_in_sync()
    {
        SeededRun.AssertPasses(301, s_options with { Protocol = "zab" });
    }
}
