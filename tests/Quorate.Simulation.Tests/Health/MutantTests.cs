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
        [Mutant.ServedBeforeTermIsOpen] = () => new ReplayTests().The_root_serves_after_its_replay("raft", 1),
        [Mutant.ReadyWhileReplaying] = () =>
            new ReplayTests().A_member_is_not_ready_while_a_partition_replays_for_longer_than_an_election(),
        [Mutant.ReadyWithoutLinks] = () =>
            new MembershipMistakeTests().A_missing_link_delays_readiness_for_a_bounded_time_and_makes_the_leader_unsafe_to_stop(true),
        [Mutant.SafeToStopIgnoresBrokenLinks] = () =>
            new MembershipMistakeTests().A_member_is_safe_to_stop_if_some_quorum_of_the_others_is_connected(),
        [Mutant.LossJudgedByAppliedConfiguration] = () =>
            new MembershipMistakeTests().A_restarted_survivor_judges_the_loss_by_the_configuration_in_its_log(),
        [Mutant.LossJudgedWithoutPeers] = () => new MembershipMistakeTests().A_new_member_does_not_take_replaced_disks_for_a_lost_quorum(),
        [Mutant.DuplicateKeepsServing] = () =>
            new MembershipMistakeTests().Copies_that_a_member_refuses_as_duplicates_form_no_quorum("raft", false),
        [Mutant.DuplicateForgottenAtRestart] = () =>
            new MembershipMistakeTests().Copies_stay_suspended_if_they_restart_while_the_member_that_refused_them_is_down(),
        [Mutant.FormerProcessDisplacesCurrent] = () =>
            new MembershipMistakeTests().Members_that_have_moved_keep_serving_when_their_former_processes_wake_up(),
        [Mutant.ShortListFormsSecondCluster] = ShortList,
        [Mutant.CorrectedListEndsWait] = ShortList,
        [Mutant.CopyDisplacesOriginal] = () =>
            new MembershipMistakeTests().A_second_process_on_a_copy_of_a_directory_does_not_displace_the_member(),
        [Mutant.NewClusterIgnoresOldMembers] = () =>
            new TwoClustersTests().A_recovered_member_waits_while_old_members_answer_and_then_for_their_locks("zab", 1),
        [Mutant.NewClusterIgnoresOldQuorum] = LaterOldMembers,
        [Mutant.NewClusterYieldsToOneMember] = LaterOldMembers,
        [Mutant.OtherClustersLocksNotAwaited] = LaterOldMembers,
        [Mutant.ConflictNotShared] = LaterOldMembers,
        [Mutant.NewClusterServesUnasked] = () => new TwoClustersTests().A_restarted_member_asks_its_list_before_it_serves(),
        [Mutant.MinorityOfListServes] = () => new TwoClustersTests().Members_that_each_ran_alone_stop_when_they_are_given_one_list(),
        [Mutant.LockWaitForgottenAtRestart] = () => new TwoClustersTests().The_wait_for_locks_includes_members_that_join_or_restart(true),
        [Mutant.JoinerSkipsLockWait] = () => new TwoClustersTests().The_wait_for_locks_includes_members_that_join_or_restart(false),
        [Mutant.AnyClusterIsARival] = () => new TwoClustersTests().A_cluster_that_has_shrunk_serves_although_its_old_addresses_are_reused(),
        [Mutant.ServingClusterYieldsToNewcomer] = () =>
            new TwoClustersTests().A_serving_member_keeps_serving_when_a_member_with_other_data_is_added(),
        [Mutant.SwappedDirectoryServes] = () =>
            new TwoClustersTests().Members_whose_directories_were_swapped_between_clusters_do_not_serve(),
        [Mutant.OldClusterAdmitsEmptyMembers] = () =>
            new TwoClustersTests().An_emptied_member_joins_the_new_cluster_although_an_old_member_answers_first(),
        [Mutant.LinksOutliveJoining] = () => new TwoClustersTests().A_member_that_joins_one_cluster_keeps_no_link_to_the_other(),
        [Mutant.FormedBesideExistingCluster] = () =>
            new TwoClustersTests().A_quorum_of_new_members_forms_no_cluster_beside_an_existing_one(),
        [Mutant.SafeToStopCountsLinks] = () => new MaintenanceTests().A_rolling_restart_that_waits_for_safe_to_stop_loses_nothing("raft"),
        [Mutant.HealthCountsLinks] = () => new MaintenanceTests().Replacing_disks_and_waiting_for_ok_at_any_member_loses_nothing("raft"),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is XunitException or BreachException);

    private static void ShortList() =>
        new MembershipMistakeTests().Emptied_members_with_a_short_list_wait_while_their_cluster_expects_them(2);

    private static void LaterOldMembers() =>
        new TwoClustersTests().Later_one_old_member_is_an_alert_and_an_old_quorum_stops_the_cluster_until_its_locks_expire();
}
#endif
