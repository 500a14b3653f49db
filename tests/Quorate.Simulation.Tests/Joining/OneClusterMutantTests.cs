#if MUTANTS
namespace Quorate.Simulation.Tests.Joining;

/// <summary>Plants each bug in the rules against a second cluster, and requires that the test of that rule finds a violation.</summary>
[Trait("Category", "Mutants")]
public class OneClusterMutantTests
{
    private static readonly EvidenceTests s_evidence = new();
    private static readonly NamesakeTests s_namesakes = new();

    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.CandidateForgetsCluster] = s_evidence.Standbys_behind_a_firewall_that_resets_form_no_cluster_even_after_a_restart,
        [Mutant.SightingNotStored] = s_evidence.Standbys_behind_a_firewall_that_resets_form_no_cluster_even_after_a_restart,
        [Mutant.SightingNotPassedOn] = s_evidence.The_evidence_outlasts_the_instance_that_saw_the_cluster,
        [Mutant.DecidedProposalForgotten] = s_evidence.Candidates_that_lose_the_founders_right_after_the_decision_form_no_cluster,
        [Mutant.OtherSecretForgotten] = static () => s_evidence.Instances_with_another_secret_remain_evidence_if_they_could_be_a_quorum(2),
        [Mutant.FormedBesideBackup] = s_evidence.A_backup_at_one_instance_stops_all_until_it_is_gone,
        [Mutant.FormedBesideSilentAddress] = static () => s_evidence.Silent_addresses_are_evidence(true, 1, false, false),
        [Mutant.BalancerTakenForSelf] = s_evidence.An_instance_keeps_asking_a_load_balancer_that_has_led_to_itself,
        [Mutant.CloneKeepsDirectoryId] = s_evidence.Clones_of_a_booted_image_form_a_cluster,
        [Mutant.StandbyReadyUndialed] = s_evidence.A_standby_that_the_leader_cannot_dial_is_not_ready,
        [Mutant.CandidateJoinsLaterCluster] = s_namesakes.A_standby_does_not_join_a_cluster_that_formed_beside_its_own,
        [Mutant.NewClusterServesBesideNamesake] =
            s_namesakes.A_restored_cluster_serves_only_when_the_old_one_has_stopped_and_its_locks_have_expired,
        [Mutant.LaterNamesakeKeepsServing] = s_namesakes.The_later_of_two_serving_clusters_stops_until_an_operator_chooses,
        [Mutant.NamesakeForgotten] = s_namesakes.The_later_of_two_serving_clusters_stops_until_an_operator_chooses,
        [Mutant.DormantWitnessLetsPeersServe] = s_namesakes.A_cluster_keeps_yielding_when_the_only_member_that_reaches_its_rival_restarts,
        [Mutant.DormantClusterServesBesideNamesake] =
            s_namesakes.A_cluster_that_returns_after_its_restore_never_serves_and_does_not_stop_its_successor,
        [Mutant.GoneClusterDisplacesRecovery] = static () =>
            s_namesakes.A_cluster_that_was_confirmed_as_gone_stops_when_it_meets_its_successor(true),
        [Mutant.DrillStopsProduction] = static () => s_namesakes.A_notice_stops_a_serving_cluster_only_if_it_was_given_up(false),
        [Mutant.YieldingVotersStopSuccessor] = s_namesakes.A_majority_that_returns_after_a_recovery_does_not_stop_the_recovered_cluster,
        [Mutant.DormantClusterIgnoresNotice] = s_namesakes.A_replaced_cluster_does_not_serve_beside_the_notice_of_its_stopped_successor,
        [Mutant.ServedBeforeNoticesRead] = s_namesakes.A_replaced_cluster_does_not_serve_beside_the_notice_of_its_stopped_successor,
        [Mutant.GivenUpClusterIgnoresNotice] = static () => s_namesakes.A_notice_stops_a_serving_cluster_only_if_it_was_given_up(true),
        [Mutant.ServedBeforeDiscovery] = s_namesakes.A_cluster_that_returns_after_its_restore_never_serves_and_does_not_stop_its_successor,
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is BreachException);
}
#endif
