#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Joining;

/// <summary>Plants each bug in the rules of joining.md, and requires that the test of that rule fails.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly FormingTests s_forming = new();
    private static readonly DeploymentTests s_deployment = new();

    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.FormedBeforeAllAnswered] = s_forming.No_cluster_forms_while_a_discovered_instance_has_not_answered,
        [Mutant.FormedWithoutAgreement] = s_forming.A_cluster_forms_only_when_its_founders_have_agreed,
        [Mutant.NewDisposableClusterServesAtOnce] = s_forming.After_a_total_loss_a_disposable_cluster_waits_for_the_old_locks,
        [Mutant.FormerOwnerOfIdAccepted] = s_deployment.A_former_owner_of_an_id_gets_no_link_and_joins_again,
        [Mutant.OldConfigurationRemovesMember] = s_deployment.A_new_member_that_knows_only_older_configurations_keeps_its_identity,
        [Mutant.StaleRequestAdmitted] = s_deployment.A_standby_that_stops_together_with_a_member_is_not_admitted,
        [Mutant.LostVoterDemotedWithoutSpare] = s_deployment.A_stop_with_a_persistent_disk_changes_no_membership,
        [Mutant.DemotionLosesQuorum] = s_deployment.A_departure_beside_a_dead_voter_keeps_the_quorum,
        [Mutant.MemberRemovedWithData] = s_deployment.A_lost_member_with_the_only_copy_of_a_partition_is_never_removed,
        [Mutant.PauseBlocksDeparture] = s_deployment.A_member_departs_during_a_pause,
        [Mutant.DepartureSkipsHandover] = s_deployment.Standbys_take_over_when_all_members_depart,
        [Mutant.LoopbackMixAccepted] = static () =>
            new EvidenceTests().Loopback_addresses_do_not_mix_with_others("127.0.1.1:1", "10.0.0.1:1", true),
        [Mutant.CloneTakesSeat] = new EvidenceTests().A_clone_does_not_take_the_seat_of_its_stopped_original,
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is XunitException or BreachException);
}
#endif
