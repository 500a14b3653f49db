using Quorate.Simulation.Keyed;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Keyed;

/// <summary>
/// Checks the invariants of keys.md §2 under all faults. The protocol, the final outage and the limits change with the seed.
/// </summary>
[Trait("Tier", "Slow")]
public class KeyedSimulationTests(ITestOutputHelper output)
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Keys, FaultMicros = 6_000_000 };

    [Theory, InlineData(5), FullData(2)]
    public void The_same_seed_produces_the_same_run(ulong seed) =>
        Assert.Equal(SimRun.Run(seed, s_options), SimRun.Run(seed, s_options with { Line = _ => { } }));

    [Fact]
    public void The_only_disk_that_is_in_sync_is_not_replaced_while_the_other_members_start() => SeededRun.AssertPasses(31, s_options);

    [Fact]
    public void The_group_is_created_although_a_member_crashes_before_the_first_command() => SeededRun.AssertPasses(50, s_options);

    [Fact]
    public void The_group_is_created_although_the_disks_are_full_at_the_first_command() =>
        SeededRun.AssertPasses(1095, s_options with { FaultMicros = 3_000_000 });

    [Fact]
    public void An_older_copy_is_not_kept_for_a_memory_group() =>
        SeededRun.AssertPasses(1137, s_options with { Protocol = "zab", FaultMicros = 3_000_000 });

    [Fact]
    public void Every_invariant_holds_in_a_group_partitioned_by_key()
    {
        List<KeyStats> seen = [];
        SeedRange.Run(3, usual: 2, full: 300, seed =>
        {
            var outcome = SeededRun.AssertPasses(seed, s_options);
            output.WriteLine($"seed {seed}: {outcome.Keys}");
            seen.Add(outcome.Keys!);
        });
        Func<KeyStats, long>[] checks =
        [
            static s => s.Writes,
            static s => s.Transactions,
            static s => s.Listings,
            static s => s.LargeRows,
            static s => s.FollowStates,
            static s => s.FollowMoves,
            static s => s.MisroutesRefused,
            static s => s.OlderClientsRefused,
            static s => s.StaleTokensRefused,
            static s => s.RefusedAfterLoss,
            static s => s.ServedAlone,
        ];
        Assert.All(checks, count => Assert.True(seen.Sum(count) > 0, $"a check never ran: {string.Join('\n', seen)}"));
        Assert.Equal(0, seen.Sum(static s => s.Undecided));
    }
}
