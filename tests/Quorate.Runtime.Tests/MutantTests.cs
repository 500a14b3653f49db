#if MUTANTS
using Quorate.Runtime.Tests.Groups;
using Quorate.Runtime.Tests.Messages;

namespace Quorate.Runtime.Tests;

/// <summary>Checks that a test detects each planted bug of the runtime.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.FenceUnchecked] = () =>
            new RequestStreamTests().A_transaction_of_an_earlier_term_after_a_later_one_is_skipped_by_all_members(),
        [Mutant.StreamNumberTwice] = () => new RequestStreamTests().A_request_number_that_arrives_twice_takes_effect_once(),
        [Mutant.ResendOnlyOnLeaderChange] = () =>
            new RequestStreamTests().Lost_requests_are_resent_without_a_leader_change_and_once_per_echo(),
        [Mutant.EmptiedAttachResentWhole] = () =>
            new RequestStreamTests().An_old_attach_of_a_reconnected_member_is_emptied_and_disconnects_no_client(),
        [Mutant.QueueKeptAcrossTerms] = () => new RequestStreamTests().The_queue_of_a_leader_belongs_to_one_term(),
        [Mutant.PreparedOverConfiguration] = () =>
            new RequestStreamTests().Nothing_is_prepared_while_a_configuration_in_the_log_is_not_applied(),
        [Mutant.PositionResetByRemoval] = () => new RequestStreamTests().A_stream_position_outlives_the_removal_of_its_member(),
        [Mutant.EpochBitFromConfiguration] = () =>
            new RequestStreamTests().A_member_that_replays_the_log_under_a_later_configuration_reaches_the_same_epochs(),
        [Mutant.AttachJudgedLocally] = () =>
            new SessionHandshakeTests().A_member_that_has_not_applied_the_open_does_not_report_a_live_session_as_expired(),
        [Mutant.OlderConnectionStays] = () => new SessionHandshakeTests().A_session_that_moves_closes_its_older_connection(),
        [Mutant.StaleAttachmentServed] = () =>
            new SessionHandshakeTests().A_moved_session_is_closed_at_its_old_member_and_its_late_write_has_no_effect(),
        [Mutant.ExpireBeforeQueuedAttach] = () => new SessionHandshakeTests().A_queued_attach_is_accepted_before_any_expire(),
        [Mutant.AttachDoesNotTouch] = () => new SessionHandshakeTests().An_attach_is_a_keep_alive_even_before_it_is_accepted(),
        [Mutant.SyncAnsweredLocally] = () => new SessionHandshakeTests().A_sync_waits_until_earlier_commits_are_applied_locally(),
        [Mutant.PendingKeptAcrossTerms] = () =>
            new SessionPrepareTests().An_expire_is_dropped_when_the_session_has_a_newer_attachment_even_a_pending_one(),
        [Mutant.ServeForever] = () => new ServingTests().A_member_that_slept_past_its_permission_disconnects_clients_before_it_reads_them(),
        [Mutant.ServedWithoutBeingNamed] = () => new ServingTests().A_removed_member_disconnects_its_clients_and_stops_serving(),
        [Mutant.ClientsReadUnproven] = () =>
            new ServingProofTests().A_member_that_slept_past_its_permission_reads_no_client_before_it_disconnects_them(),
        [Mutant.ApplyLagIgnored] = () => new ServingTests().A_member_that_receives_heartbeats_but_does_not_apply_disconnects_its_clients(),
        [Mutant.InstallWithConnectionsOpen] = () => new ServingTests().Every_client_is_disconnected_before_a_snapshot_is_installed(),
        [Mutant.ExpireWithoutExtraSpan] = () =>
            new ServingTests().Expiry_waits_for_twice_the_longest_serving_period_that_a_member_announced(),
        [Mutant.LastOneLeavesAtOnce] = () => new ServingTests().Expiry_waits_for_the_last_other_member_after_its_removal(),
        [Mutant.SpanKeptAcrossLeaders] = () => new ServingTests().A_new_leader_restarts_the_expiry_period(),
        [Mutant.TouchesSentOnce] = () => new ServingTests().A_keep_alive_that_was_lost_with_its_report_is_repeated_until_it_is_echoed(),
        [Mutant.PingAnsweredAtOnce] = () => new PingTests().A_ping_is_answered_when_the_leader_has_seen_it(),
        [Mutant.PingForgottenByNextLeader] = () => new PingTests().A_ping_to_a_replaced_leader_is_reported_to_the_new_one(),
        [Mutant.ZxidForeseenFromApplied] = () => new SessionPrepareTests().A_transaction_knows_the_zxid_that_apply_will_give_it(),
        [Mutant.VerdictsLeftOut] = () => new ServingTests().A_verdict_that_was_lost_with_its_heartbeat_is_repeated(),
        [Mutant.VerdictOfWhoLags] = () => new KeepAliveReportTests().A_leader_that_lags_behind_a_reporting_member_gives_no_verdict(),
        [Mutant.OldReportEchoed] = () => new KeepAliveReportTests().A_report_that_arrives_after_a_gap_is_not_echoed(),
        [Mutant.ReportEchoedByPart] = () => new KeepAliveReportTests().A_lost_part_of_a_report_is_repeated(),
        [Mutant.ClaimKeptAcrossLeaders] = () =>
            new ClaimTests().The_first_acknowledgment_to_a_new_leader_does_not_claim_the_report_to_the_old_one(),
        [Mutant.PartialSlotVisible] = () => new ByzantineMemberTests().A_slot_of_several_turns_is_hidden_until_its_last_command(),
        [Mutant.PbftSpeaksForOthers] = () => new ByzantineMemberTests().A_member_cannot_act_for_the_clients_of_another(),
        [Mutant.PbftSilentInTurn] = () =>
            new OrderedSessionTests().Members_delay_their_votes_by_the_time_for_which_requests_may_be_withheld(),
        [Mutant.PbftTakesBackInOrderOnly] = () =>
            new ByzantineMemberTests().A_silence_vote_is_withdrawn_in_any_order_that_the_primary_chooses(),
        [Mutant.PbftAnswersWhoAskedLast] = () => new DirectClientTests().Replaying_a_request_does_not_divert_its_answers(),
        [Mutant.PbftReadTagUnchecked] = () => new DirectClientTests().A_tagged_read_whose_query_was_replaced_is_not_answered(),
        [Mutant.PbftSilenceByFewer] = () => new VouchingTests().Two_votes_of_four_do_not_end_a_session(),
        [Mutant.MessageToStranger] = () => new MessengerTests().A_member_that_does_not_support_messages_is_sent_none(),
        [Mutant.MessageBegunUntold] = () => new MessengerTests().A_new_subscriber_waits_a_limited_time_until_other_members_know_it(),
        [Mutant.MessageToNobody] = () =>
            new MessengerTests().Subscribers_receive_published_messages_in_order_and_members_without_subscribers_receive_none(),
        [Mutant.MessageWaitsForEver] = () => new MessengerTests().Publishers_wait_a_limited_time_for_a_member_that_does_not_read(),
        [Mutant.MessageLossUncounted] = () => new MessengerTests().Only_a_slow_subscriber_loses_the_oldest_messages_and_is_told_how_many(),
        [Mutant.MessageUnseenLost] = () =>
            new MessengerTests().When_a_responder_leaves_its_unseen_requests_move_to_another_and_its_seen_ones_fail(),
        [Mutant.MessageReplyOfAnybody] = () =>
            new MessengerTests().When_a_responder_leaves_its_unseen_requests_move_to_another_and_its_seen_ones_fail(),
        [Mutant.NewClusterTakesAnyVote] = () => new SurvivorTests().Votes_of_an_older_ballot_are_kept_only_while_their_predecessors_are(),
        [Mutant.NewClustersAlike] = () => new SurvivorTests().Two_clusters_that_begin_with_the_same_state_issue_different_tokens(),
        [Mutant.ImportIgnoresEpoch] = () =>
            new ImportFormationTests().The_highest_epoch_wins_and_no_member_is_indispensable("raft", 1, 2, 3),
        [Mutant.ImportAcceptedWithoutData] = () =>
            new ImportFormationTests().The_highest_epoch_wins_and_no_member_is_indispensable("raft", 1, 2, 3),
        [Mutant.ImportCountsEmptyMembers] = () => new ImportFormationTests().A_majority_forms_only_if_those_with_data_are_a_quorum(),
        [Mutant.GoneWritesKeepRoom] = () =>
            new RequestStreamTests().Writes_of_disconnected_clients_release_their_window_to_other_partitions(),
        [Mutant.PlacementLeadsFromOne] = () => new PlacementTests().Three_members_lead_the_partitions_of_a_group_in_turn(),
        [Mutant.PlacementSharesHost] = () => new PlacementTests().Random_clusters_have_their_replicas_and_leaders_spread(),
        [Mutant.PlacementSharesZone] = () => new SitesTests().In_two_thousand_clusters_no_other_placement_is_spread_further(),
        [Mutant.PlacementForgetsLabels] = () => new SitesTests().A_group_is_placed_only_on_members_with_its_labels(),
        [Mutant.PlacementForgetsOthers] = () => new PlacementTests().A_failed_placement_reports_what_is_missing(),
        [Mutant.PlacementChoosesWhoIsAway] = () => new PlacementTests().A_failed_placement_reports_what_is_missing(),
        [Mutant.SessionsOutliveLoss] = () => new HistoryLossTests().Sessions_end_when_history_may_have_been_lost(),
        [Mutant.LostNumbersAwaited] = () => new HistoryLossTests().A_member_whose_state_was_rolled_back_can_write_again(),
        [Mutant.MoveToWhoHasOne] = () => new MovesTests().Random_clusters_are_balanced_and_then_have_a_member_drained(),
        [Mutant.ReplacedInQuietOnly] = () => new MovesTests().A_dead_member_is_replaced_while_another_keeps_restarting(),
        [Mutant.MoverTrustsOldCatalogue] = () => new MovesTests().A_new_leader_first_reads_the_current_catalog(),
        [Mutant.MovedUncommitted] = () => new MovesTests().An_uncommitted_configuration_does_not_complete_a_move(),
        [Mutant.CalledOffByOldProof] = () =>
            new MovesTests().A_move_that_is_canceled_early_ends_only_after_a_new_configuration_is_written(),
        [Mutant.PbftVouchedByItself] = () => new VouchingTests().A_member_cannot_take_over_a_session_by_vouching_for_itself(),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) => PlantedBug.AssertFails(mutant, s_tests[mutant]);
}
#endif
