#if MUTANTS
using Quorate.Typed.Tests.Access;

namespace Quorate.Typed.Tests;

/// <summary>Plants each bug in the rules of the typed frontend. The test of that rule must then fail.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.OutdatedMemberAdmitted] = () =>
            new RollbackWindowTests().An_empty_member_that_lacks_the_rules_in_use_is_excluded_until_it_is_upgraded(),
        [Mutant.OpenWatchDisplaced] = () => new WatchHistoryTests().Open_follows_displace_finished_ones_but_not_those_at_other_members(),
        [Mutant.PurgedChangesKept] = () => new WatchHistoryTests().A_purge_ends_the_kept_changes_at_every_member_and_in_snapshots(),
        [Mutant.QueueGivesBackWithRoomOnly] = () => new DiskSpaceTests().Releases_and_deletions_need_no_disk_space(),
        [Mutant.OldBackupLeavesFirst] = () =>
            new PrimaryBackupCatalogTests().A_new_replica_starts_as_a_learner_and_the_old_one_leaves_when_it_is_in_sync(),
        [Mutant.LossAcceptedBesidePrimary] = () =>
            new PrimaryBackupCatalogTests().An_operator_can_promote_a_stale_replica_only_when_no_replica_is_in_sync(),
        [Mutant.LastInSyncForgotten] = () => new PrimaryBackupCatalogTests().The_last_replica_in_sync_must_end_a_deleted_partition(),
        [Mutant.AsyncLossUntold] = () => new PrimaryBackupCatalogTests().With_asynchronous_replication_a_failover_records_a_possible_loss(),
        [Mutant.TypedTimeoutOfMember] = () => new SessionTests().A_session_that_moves_keeps_its_timeout_and_its_older_connection_ends(),
        [Mutant.TypedNumberUnknown] = () => new CommandTests().After_a_lost_connection_the_client_is_told_what_took_effect(),
        [Mutant.TypedReadOfOldState] = () => new WatchTests().A_read_with_a_minimum_version_waits_until_its_member_has_applied_it(),
        [Mutant.TypedLastStateMissed] = () => new WatchTests().A_slow_client_misses_intermediate_states_but_never_the_last(),
        [Mutant.FollowGoesOnFromPart] = () => new FollowModelTests().A_follow_reports_only_states_that_existed(),
        [Mutant.TypedReplyPassesChanges] = () => new FollowTests().A_reply_is_sent_after_all_changes_that_it_shows(),
        [Mutant.FollowListsFirst] = () => new FollowModelTests().A_follow_reports_only_states_that_existed(),
        [Mutant.FollowConfirmedBeforeInterest] = () =>
            new WatchHistoryTests().A_follow_is_confirmed_only_when_other_replicas_keep_its_changes(),
        [Mutant.HistoryLeftOutOfSnapshot] = () => new WatchHistoryTests().The_history_survives_an_installed_snapshot(),
        [Mutant.InterestForgetsLastChange] = () => new WatchHistoryTests().A_client_finds_the_member_that_has_the_changes(),
        [Mutant.PartialEntryVisible] = () =>
            new TurnTests().A_ping_is_answered_while_a_batch_is_applied_and_a_read_or_the_response_waits_for_all_of_it(),
        [Mutant.PreparedOverLargeEnd] = () => new TurnTests().A_write_that_follows_the_end_of_a_large_session_finds_its_entries_deleted(),
        [Mutant.LaterChangePassesHeldReply] = () => new TurnTests().A_reply_that_waits_for_late_changes_keeps_its_place_among_them(),
        [Mutant.ReplyPassesLateChanges] = () => new TurnTests().A_reply_that_waits_for_late_changes_keeps_its_place_among_them(),
        [Mutant.DroppedChangesStillClaimed] = () =>
            new WatchHistoryTests().Only_watched_data_is_recorded_and_a_busy_map_does_not_end_the_history_of_a_quiet_one(),
        [Mutant.ResumedVersionRepeated] = () => new WatchHistoryTests().A_cursor_inside_a_version_resumes_with_the_next_change(),
        [Mutant.UrgentReplyUnmarked] = () =>
            new ReplyOrderTests().A_large_reply_about_a_lock_does_not_claim_the_changes_that_it_overtakes(),
        [Mutant.FencedReplyNamesVersion] = () => new ReplyOrderTests().A_read_that_waited_for_its_fence_names_no_version(),
        [Mutant.SkippedVersionResumed] = () => new WatchHistoryTests().A_version_that_only_the_previous_leader_issued_has_a_gap(),
        [Mutant.ListingHasNoLastChange] = () => new WatchHistoryTests().The_cursor_of_a_listing_is_checked_by_its_newest_row(),
        [Mutant.StoredCursorFallsBack] = () => new WatchHistoryTests().A_stored_cursor_of_a_quiet_range_resumes_twice(),
        [Mutant.ProgressOnlyByBytes] = () => new WatchHistoryTests().A_quiet_range_keeps_up_while_snapshots_omit_the_history(false),
        [Mutant.BranchesShareTheirId] = () => new WatchHistoryTests().A_cursor_from_another_copy_of_the_log_has_a_gap(),
        [Mutant.BranchUnannounced] = () => new WatchHistoryTests().A_running_follow_resumes_after_an_election(),
        [Mutant.MemoryHasNoReserve] = () => new MemoryTests().A_full_member_refuses_data_and_still_reads_locks_and_deletes(),
        [Mutant.MemoryOfPeersIgnored] = () => new MemoryTests().One_full_replica_stops_writes_everywhere_for_as_long_as_it_is_reachable(),
        [Mutant.MemoryNeverCompacted] = () => new MemoryTests().Deleted_values_free_memory_for_values_of_any_other_size(),
        [Mutant.BackupTrustsHold] = () => new Backup.BackupHoldTests().A_hold_expires_and_a_later_decision_voids_the_attempt(200),
        [Mutant.BackupHoldNeverExpires] = () => new Backup.BackupHoldTests().A_hold_expires_and_a_later_decision_voids_the_attempt(200),
        [Mutant.BackupFreezesStaleReplica] = () => new Backup.BackupHoldTests().A_replica_that_lags_is_frozen_only_after_it_has_caught_up(),
        [Mutant.TypedBeforeAllKnow] = () => new UpgradeTests().Typed_primitives_wait_until_every_member_knows_them(),
        [Mutant.CertificateIsAnyUser] = () => new GateTests().A_certificate_logs_in_only_as_a_certificate_user(),
        [Mutant.RevocationSkipsConnections] = () => new GateTests().Revoking_ends_the_watches_of_open_connections("removed"),
        [Mutant.WriterManagesGroups] = () => Matrix("writer"),
        [Mutant.FenceNeedsNoPermission] = () =>
            new PermissionMatrixTests().Each_operation_that_carries_a_fence_needs_the_permission_to_hold_its_lock("b/lock", false),
        [Mutant.GossipSkipsGate] = () => Matrix("reader"),
        [Mutant.MessagesSkipGate] = () => Matrix("reader"),
        [Mutant.WriterSeesStoredValue] = () => new GateTests().A_user_who_may_only_write_gets_no_stored_value(),
        [Mutant.FenceAuditedEarly] = () => new GateTests().A_command_that_waits_for_its_fence_is_audited_with_its_final_outcome(),
    };

    private static void Matrix(string user) =>
        new PermissionMatrixTests().Each_operation_is_allowed_exactly_with_its_permission_and_each_write_is_audited(
            user,
            nameof(Proof.Password)
        );

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) => PlantedBug.AssertFails(mutant, s_tests[mutant]);
}
#endif
