#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Plants each bug in the rules of partitions.md §5, and requires that the test of that rule fails.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.AbandonedInSmallBatches] = () => new AbandonedTransactionTests().The_rows_of_a_dead_client_are_free_in_time("raft", 1_000),
        [Mutant.BrokenGoesOn] = () => new BadPartitionTests().An_invariant_violation_closes_its_partition_at_one_member_only(),
        [Mutant.HandedToWhoIsClosed] = () =>
            new BadPartitionTests().Leadership_is_not_transferred_to_a_member_where_the_partition_is_closed(),
        [Mutant.StuckLogStays] = () => new BadPartitionTests().A_stalled_partition_does_not_fill_the_shared_disk(true),
        [Mutant.FullMemberLeadsPartitions] = () => new BadPartitionTests().A_member_whose_disk_is_full_leads_no_partition(),
        [Mutant.LostNumbersGivenAgain] = () =>
            new LostCatalogTests().Partitions_that_the_catalog_has_lost_keep_running_and_their_numbers_are_not_reused(),
        [Mutant.PartitionsBeatSlowly] = () => new PartitionServingTests().A_follower_keeps_serving_an_idle_partition(),
        [Mutant.PartitionsReadUnproven] = () =>
            new PartitionServingTests().A_member_that_was_paused_serves_no_partition_until_it_has_heard_from_the_leaders(),
        [Mutant.NameFreeAtOnce] = () =>
            new PartitionServingTests().The_name_of_a_deleted_group_is_free_only_after_the_longest_session_timeout(),
        [Mutant.MissingGroupEnds] = () =>
            new LostCatalogTests().Partitions_that_the_catalog_has_lost_keep_running_and_their_numbers_are_not_reused(),
        [Mutant.SeatSaidUnwritten] = () => new ReplicaLifecycleTests().A_group_starts_only_when_its_record_is_durable_at_each_member(),
        [Mutant.FormatRaisedByHolders] = () => new ReplicaLifecycleTests().Members_without_replicas_record_that_groups_exist(),
        [Mutant.PartitionsBeginUnasked] = () =>
            new ReplicaLifecycleTests().A_member_that_starts_with_an_older_copy_takes_part_in_no_partition(),
        [Mutant.LearnerTrustsOlderCopy] = () => new LargeClusterTests().A_learner_stops_a_peer_that_runs_on_an_older_copy(),
        [Mutant.LearnerIsNoWitness] = () => new LargeClusterTests().A_learner_stops_a_peer_that_runs_on_an_older_copy(),
        [Mutant.OnlyRootQuorumAsked] = () => new LargeClusterTests().A_learner_stops_a_peer_that_runs_on_an_older_copy(),
        [Mutant.WindowIgnoresMembers] = () => new LargeClusterTests().Large_requests_of_all_members_pass_through_small_windows("raft"),
        [Mutant.ReferralOmitted] = () => new LargeClusterTests().A_client_is_referred_to_the_learners_that_hold_its_partition(),
        [Mutant.RemovedMemberAwaited] = () =>
            new LossTests().An_in_memory_partition_restarts_when_the_last_member_that_may_have_its_data_is_removed("raft"),
        [Mutant.RestsWithClients] = () => new PartitionServingTests().A_partition_without_sessions_halves_its_heartbeat_rate("raft"),
        [Mutant.OneInheritsAll] = () =>
            new FailoverTests().The_remaining_members_share_the_partitions_that_a_killed_member_led("raft", true),
        [Mutant.NobodyStandsIn] = () =>
            new FailoverTests().The_remaining_members_share_the_partitions_that_a_killed_member_led("zab", false),
        [Mutant.EntriesByNumber] = () => new FailoverTests().Entries_are_sent_first_for_partitions_with_clients(),
        [Mutant.SnapshotsAsTheyCame] = () => new FailoverTests().Snapshots_are_sent_first_for_partitions_with_clients(),
        [Mutant.WaitingSnapshotGrowsOld] = () => new FailoverTests().The_newest_snapshot_is_chosen_when_a_queued_transfer_starts(),
        [Mutant.IncarnationVotesAsFormer] = () =>
            new ResizeTests().A_replica_that_was_taken_back_has_no_vote_in_an_old_configuration("raft"),
        [Mutant.RefusedRemovalDrains] = () => new ResizeTests().A_refused_removal_changes_nothing(),
        [Mutant.LogsInMemoryUnlimited] = () =>
            new LogMemoryTests().The_logs_of_a_memory_group_share_one_limit_and_a_restarted_member_catches_up("raft"),
        [Mutant.ReplayPeaksAddUp] = () =>
            new LogMemoryTests().Partitions_that_were_filled_and_emptied_in_turn_do_not_pass_through_their_peaks_together_after_a_restart(),
        [Mutant.WindowTakenWhole] = () => new BadPartitionTests().A_partition_with_a_full_window_blocks_no_other_partition(),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is XunitException or BreachException);
}
#endif
