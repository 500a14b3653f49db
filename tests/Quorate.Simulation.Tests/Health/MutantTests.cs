#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Plants each bug in the rules of partitions.md §9, and requires that the test of that rule fails.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.ReadyWithoutPartitions] = () => new MaintenanceTests().A_rolling_restart_that_waits_for_ready_loses_nothing("raft"),
        [Mutant.ReadyWithoutRootVote] = () => new ReadinessTests().A_member_with_an_empty_disk_is_ready_when_it_has_its_vote_back(),
        [Mutant.ReadyAwaitsLostPartition] = () => new ReadinessTests().A_partition_without_a_quorum_does_not_block(),
        [Mutant.SafeToStopCountsLinks] = () => new MaintenanceTests().A_rolling_restart_that_waits_for_safe_to_stop_loses_nothing("raft"),
        [Mutant.HealthCountsLinks] = () => new MaintenanceTests().Replacing_disks_and_waiting_for_ok_at_any_member_loses_nothing("raft"),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is XunitException or BreachException);
}
#endif
