#if MUTANTS
using Quorate.Runtime.Tests.Groups;
using Quorate.Runtime.Tests.Messages;
using Xunit.Sdk;

namespace Quorate.Runtime.Tests;

/// <summary>
/// The rules of sessions.md, each left out (src/Quorate.Kernel/Mutants.cs): the story that its schedule tells passes with the true code and fails with the bug in it.
/// </summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_stories = new()
    {
        [Mutant.FenceUnchecked] = () => new StreamStories().A_transaction_of_an_earlier_term_behind_a_later_one_is_skipped_by_everyone(),
        [Mutant.StreamNumberTwice] = () => new StreamStories().A_number_that_comes_a_second_time_takes_effect_once(),
        [Mutant.ResendOnlyOnLeaderChange] = () =>
            new StreamStories().What_was_lost_on_the_way_comes_again_without_a_leader_change_and_once_for_one_echo(),
        [Mutant.EmptiedAttachResentWhole] = () => new StreamStories().A_healed_members_old_attach_goes_empty_and_throws_nobody_off(),
        [Mutant.QueueKeptAcrossTerms] = () => new StreamStories().A_leaders_queue_belongs_to_one_term(),
        [Mutant.PreparedOverConfiguration] = () =>
            new StreamStories().Nothing_is_prepared_while_a_configuration_in_the_log_is_not_applied(),
        [Mutant.PositionResetByRemoval] = () => new StreamStories().A_position_outlives_its_members_removal(),
        [Mutant.EpochBitFromConfiguration] = () =>
            new StreamStories().A_member_that_replays_the_log_under_a_later_configuration_reaches_the_same_epochs(),
        [Mutant.AttachJudgedLocally] = () =>
            new HandshakeStories().A_member_that_has_not_applied_the_open_does_not_tell_a_living_session_that_it_expired(),
        [Mutant.OlderConnectionStays] = () => new HandshakeStories().A_session_that_moves_closes_its_older_connection(),
        [Mutant.StaleAttachmentServed] = () =>
            new HandshakeStories().A_session_that_moves_between_members_is_closed_where_it_was_and_its_late_write_takes_no_effect(),
        [Mutant.ExpireBeforeQueuedAttach] = () => new HandshakeStories().A_queued_attach_is_taken_before_any_expire(),
        [Mutant.AttachDoesNotTouch] = () => new HandshakeStories().An_attach_that_arrives_touches_its_session_taken_or_not(),
        [Mutant.SyncAnsweredLocally] = () =>
            new HandshakeStories().A_sync_waits_until_what_was_committed_when_it_was_asked_is_applied_here(),
        [Mutant.PendingKeptAcrossTerms] = () =>
            new SessionPrepareTests().An_expire_is_dropped_when_the_session_was_attached_again_pending_attachments_included(),
        [Mutant.ServeForever] = () => new ServingStories().A_member_that_slept_past_its_permission_hangs_up_before_it_reads_a_client(),
        [Mutant.ServedWithoutBeingNamed] = () => new ServingStories().A_removed_member_hangs_up_and_gives_no_numbers(),
        [Mutant.ClientsReadUnproven] = () =>
            new ProofStories().A_member_that_slept_past_its_permission_reads_no_client_before_it_hangs_up(),
        [Mutant.ApplyLagIgnored] = () => new ServingStories().A_member_that_hears_and_does_not_apply_hangs_up(),
        [Mutant.InstallWithConnectionsOpen] = () => new ServingStories().Before_a_snapshot_is_installed_every_client_is_hung_up(),
        [Mutant.ExpireWithoutExtraSpan] = () => new ServingStories().Expiry_waits_for_twice_the_largest_span_that_a_member_announced(),
        [Mutant.LastOneLeavesAtOnce] = () => new ServingStories().Expiry_waits_for_the_last_other_member_that_was_taken_out(),
        [Mutant.SpanKeptAcrossLeaders] = () => new ServingStories().A_new_leader_begins_the_whole_span_anew(),
        [Mutant.TouchesSentOnce] = () => new ServingStories().A_touch_that_was_lost_with_its_report_is_repeated_until_it_is_echoed(),
        [Mutant.PingAnsweredAtOnce] = () => new PingStories().A_ping_is_answered_when_the_leader_has_heard_of_it(),
        [Mutant.PingForgottenByNextLeader] = () => new PingStories().A_ping_to_a_leader_that_was_replaced_is_told_to_the_new_one(),
        [Mutant.ZxidForeseenFromApplied] = () => new SessionPrepareTests().A_transaction_knows_the_zxid_that_apply_will_give_it(),
        [Mutant.VerdictsLeftOut] = () => new ServingStories().A_verdict_that_was_lost_with_its_beat_comes_again(),
        [Mutant.VerdictOfWhoLags] = () => new ReportStories().A_leader_that_lags_behind_a_reporter_gives_no_verdict(),
        [Mutant.OldReportEchoed] = () => new ReportStories().A_report_that_is_handed_over_as_old_is_not_echoed(),
        [Mutant.ReportEchoedByPart] = () => new ReportStories().A_part_of_a_report_that_was_lost_is_repeated_with_it(),
        [Mutant.ClaimKeptAcrossLeaders] = () =>
            new ClaimTests().The_first_acknowledgement_to_a_new_leader_claims_nothing_of_the_report_to_the_old_one(),
        [Mutant.PbftSpeaksForOthers] = () => new LyingMemberTests().It_speaks_for_itself_only(),
        [Mutant.PbftSilentInTurn] = () => new OrderedStories().Where_words_may_be_kept_back_the_others_wait_for_so_much_longer(),
        [Mutant.PbftTakesBackInOrderOnly] = () =>
            new LyingMemberTests().A_word_of_silence_is_taken_back_in_whatever_order_the_primary_brings_it(),
        [Mutant.PbftAnswersWhoAskedLast] = () => new DirectStories().Nobody_takes_a_clients_answers_away_with_its_own_words(),
        [Mutant.PbftSilenceByFewer] = () =>
            new VouchingStories().A_session_is_not_ended_by_as_many_as_could_hold_one_that_lies_and_one_that_errs(),
        [Mutant.MessageToStranger] = () => new MessengerTests().A_member_that_knows_no_messages_is_sent_none(),
        [Mutant.MessageBegunUntold] = () => new MessengerTests().Whoever_begins_to_listen_waits_until_the_others_know_it_and_not_for_ever(),
        [Mutant.MessageToNobody] = () =>
            new MessengerTests().All_subscribers_hear_in_order_what_one_publishes_and_members_without_any_nothing(),
        [Mutant.MessageWaitsForEver] = () => new MessengerTests().Publishers_wait_for_a_member_that_does_not_read_and_not_for_ever(),
        [Mutant.MessageLossUncounted] = () =>
            new MessengerTests().Whoever_reads_slowly_loses_the_oldest_and_hears_how_many_and_nobody_else_does(),
        [Mutant.MessageUnseenLost] = () =>
            new MessengerTests().A_question_is_answered_by_another_one_when_nobody_has_seen_it_and_ends_at_once_when_somebody_had(),
        [Mutant.MessageReplyOfAnybody] = () =>
            new MessengerTests().A_question_is_answered_by_another_one_when_nobody_has_seen_it_and_ends_at_once_when_somebody_had(),
        [Mutant.NewClusterTakesAnyVote] = () =>
            new SurvivorTests().Votes_of_an_older_ballot_are_taken_as_far_as_they_rest_on_what_is_there(),
        [Mutant.NewClustersAlike] = () => new SurvivorTests().Two_clusters_that_begin_with_one_state_count_differently(),
        [Mutant.ImportIgnoresEpoch] = () =>
            new ImportFormationTests().The_highest_epoch_wins_and_no_member_is_indispensable("raft", 1, 2, 3),
        [Mutant.ImportAcceptedWithoutData] = () =>
            new ImportFormationTests().The_highest_epoch_wins_and_no_member_is_indispensable("raft", 1, 2, 3),
        [Mutant.ImportCountsEmptyMembers] = () => new ImportFormationTests().A_majority_forms_only_if_those_with_data_are_a_quorum(),
        [Mutant.GoneWritesKeepRoom] = () => new StreamStories().Writes_of_clients_that_were_hung_up_leave_their_room_to_other_partitions(),
        [Mutant.PlacementLeadsFromOne] = () => new PlacementTests().Three_members_lead_a_group_in_turn(),
        [Mutant.PlacementSharesHost] = () => new PlacementTests().Ten_thousand_clusters_have_their_replicas_and_leaders_spread(),
        [Mutant.PlacementSharesZone] = () => new SitesTests().In_two_thousand_clusters_no_other_members_would_stand_further_apart(),
        [Mutant.PlacementForgetsLabels] = () => new SitesTests().A_group_lives_on_members_with_its_labels_alone(),
        [Mutant.PlacementForgetsOthers] = () => new PlacementTests().One_line_says_what_is_missing(),
        [Mutant.PlacementChoosesWhoIsAway] = () => new PlacementTests().One_line_says_what_is_missing(),
        [Mutant.SessionsOutliveLoss] = () => new LossStories().Who_held_something_there_is_told_that_it_is_lost(),
        [Mutant.LostNumbersAwaited] = () => new LossStories().A_member_whose_state_went_back_goes_on_writing(),
        [Mutant.MoveToWhoHasOne] = () => new MovesTests().Two_thousand_clusters_are_balanced_and_then_have_a_member_emptied(),
        [Mutant.ReplacedInQuietOnly] = () => new MovesTests().Who_is_dead_is_replaced_while_another_one_comes_and_goes(),
        [Mutant.MoverTrustsOldCatalogue] = () => new MovesTests().A_new_leader_first_learns_what_the_catalogue_knows(),
        [Mutant.MovedUncommitted] = () => new MovesTests().A_configuration_that_is_not_committed_ends_nothing(),
        [Mutant.CalledOffByOldProof] = () =>
            new MovesTests().A_move_that_is_called_off_early_ends_by_a_configuration_that_was_written_since(),
        [Mutant.PbftVouchedByItself] = () => new VouchingStories().A_member_takes_no_session_over_by_its_own_word(),
    };

    public static TheoryData<Mutant> Planted => [.. s_stories.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_the_story_that_the_true_code_passes(Mutant mutant)
    {
        var story = s_stories[mutant];
        Mutants.Planted = Mutant.None;
        story();
        Mutants.Planted = mutant;
        try
        {
            story();
        }
        catch (Exception caught) when (caught is XunitException or InvariantException)
        {
            return;
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
        Assert.Fail($"{mutant} was not caught");
    }
}
#endif
