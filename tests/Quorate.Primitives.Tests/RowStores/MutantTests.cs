#if MUTANTS
using Quorate.Primitives.Tests.RowStores.Groups;
using Quorate.Primitives.Tests.RowStores.Queues;
using Quorate.Wire;
using Xunit.Sdk;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// The rules of the space and of lines, each left out (src/Quorate.Kernel/Mutants.cs): its story passes with the true code and fails with
/// the bug in it.
/// </summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_stories = new()
    {
        [Mutant.SpaceVersionUnchecked] = () => new KeptAnswerTests().A_transaction_for_another_version_is_skipped(),
        [Mutant.ReadersNeverPause] = () => new ReaderHoldTests().Overlapping_locks_of_readers_do_not_block_a_write_for_good(),
        [Mutant.ReaderKeepsTicket] = () => new ReaderHoldTests().A_reader_cannot_keep_rows_reserved(),
        [Mutant.ReaderPassesReservation] = () => new ReaderHoldTests().A_reader_never_passes_the_reservation_of_a_writer(),
        [Mutant.ReaderStoresWithoutLimit] = () =>
            new ReaderHoldTests().The_decisions_of_readers_are_bounded_and_settling_frees_their_place(),
        [Mutant.SpaceEndUnforeseen] = () => new ViewTests().Functions_see_the_rows_as_they_will_be(1),
        [Mutant.SpaceEndUntold] = () => new LineTests().Who_only_tries_does_not_pass_somebody_who_waits_behind_an_ended_session(),
        [Mutant.SpaceDueKeptAcrossTerms] = () => new LineTests().Who_waits_behind_an_ended_session_gets_in_under_the_next_leader(),
        [Mutant.SpaceRefusedKeepsChanges] = () => new ViewTests().Functions_see_the_rows_as_they_will_be(2),
        [Mutant.SpaceAnswerNotKept] = () => new KeptAnswerTests().Answers_are_kept_until_they_are_confirmed(),
        [Mutant.SpaceNumberTwice] = () => new KeptAnswerTests().A_number_that_comes_again_takes_no_effect(),
        [Mutant.SpaceRowEncodedLate] = () => new LineModelTests().A_line_does_what_a_list_does(PrimitiveKind.Lock, false),
        [Mutant.SpaceBornRowEncoded] = () => new LineModelTests().A_line_does_what_a_list_does(PrimitiveKind.Lock, false),
        [Mutant.LineTryPassesWhoWaits] = () => new LineModelTests().A_line_does_what_a_list_does(PrimitiveKind.Semaphore, false),
        [Mutant.LineHeavyWaitsForever] = () => new LineTests().Who_can_never_fit_leaves_the_line_and_holds_nobody_up(),
        [Mutant.LineTokenOfRequest] = () => new LineTests().A_token_is_the_version_of_the_grant(),
        [Mutant.LineGivesUpUnheard] = () => new LineTests().Who_gives_up_makes_room_for_those_behind(),
        [Mutant.LineFreeWhileSharing] = () => new LineModelTests().A_line_does_what_a_list_does(PrimitiveKind.ReaderWriterLock, false),
        [Mutant.LineSharedForOneOnly] = () => new LineModelTests().A_line_does_what_a_list_does(PrimitiveKind.ReaderWriterLock, false),
        [Mutant.DataConditionOfApplied] = () => new DataModelTests().Data_does_what_a_dictionary_does(false),
        [Mutant.DataOwnerKept] = () => new DataModelTests().Data_does_what_a_dictionary_does(false),
        [Mutant.LifeByWallClock] = () => new LifeTests().A_row_lives_as_long_as_was_said_whatever_the_wall_clock_shows(),
        [Mutant.LifeSetBackByLeader] = () => new LifeTests().A_change_of_leaders_and_a_restart_lose_less_than_a_minute(),
        [Mutant.LifeEndedByOneThatLies] = () =>
            new LifeTests().Nobody_ends_a_life_by_saying_that_it_is_late_or_keeps_it_by_saying_nothing(3_600_000),
        [Mutant.FenceNotRaised] = () => new FenceTests().Who_held_it_before_is_refused_from_the_mark_on(),
        [Mutant.FenceDroppedUnheard] = () => new FenceTests().After_an_eviction_only_the_current_holder_passes(),
        [Mutant.FenceFloorOutdated] = () => new FenceTests().A_floor_from_before_an_evicted_mark_is_not_used(),
        [Mutant.FenceSpellingKept] = () => new FenceTests().A_token_of_another_partition_is_never_compared_with_this_partitions_version(),
        [Mutant.FenceSpellingsUnmerged] = () => new FenceTests().Old_spellings_are_merged_by_their_maximum(),
        [Mutant.BarrierCountsWhoLeft] = () => new BarrierModelTests().As_many_as_take_part_go_on_together(false),
        [Mutant.DataCheckPassed] = () => new TransactionModelTests().All_of_a_transaction_happens_or_nothing(false),
        [Mutant.TransactionKeepsPart] = () => new TransactionModelTests().All_of_a_transaction_happens_or_nothing(false),
        [Mutant.OwnRunsEverywhere] = () => new OwnTests().Where_nobody_leads_none_runs(),
        [Mutant.LeaseEndUntold] = () => new LineTests().A_leased_lock_outlives_its_session_and_goes_by_its_time(),
        [Mutant.CountdownPassesZero] = () => new CountdownModelTests().It_falls_to_zero_and_says_when_it_was_there_last(false),
        [Mutant.CountdownForgetsZero] = () => new CountdownModelTests().It_falls_to_zero_and_says_when_it_was_there_last(false),
        [Mutant.QueueSkipsClaimedItem] = () => new DequeueModelTests().Items_leave_in_order_and_once(false),
        [Mutant.QueueAdderPassesWhoWaits] = () => new WorkQueueModelTests().A_work_queue_does_what_two_lists_do(false),
        [Mutant.QueueTakerPassesWhoWaits] = () => new WorkQueueModelTests().A_work_queue_does_what_two_lists_do(false),
        [Mutant.QueueWaiterUnfenced] = () => new FencedWaiterTests().A_waiting_take_of_an_earlier_holder_gets_no_item(false),
        [Mutant.QueueGivingUpCounts] = () => new WorkQueueModelTests().A_work_queue_does_what_two_lists_do(false),
        [Mutant.QueueRetriesInStep] = () => new RetryDelayTests().The_delay_doubles_with_each_failure_up_to_a_day(),
        [Mutant.QueueCompletedByAnybody] = () => new WorkQueueModelTests().A_work_queue_does_what_two_lists_do(false),
        [Mutant.CatalogueNumberTwice] = () => new CatalogueTests().A_stuck_offer_is_replaced_under_new_numbers_and_the_old_ones_are_gone(),
        [Mutant.CatalogueListedEarly] = () => new CatalogueTests().A_group_is_wanted_then_offered_and_serves_when_all_members_are_ready(),
        [Mutant.CatalogueAnyDirectory] = () => new CatalogueTests().Only_the_directory_that_was_chosen_is_ready_or_over(),
        [Mutant.CatalogueMissingIsGone] = () => new CatalogueTests().One_that_never_served_is_gone_at_once(),
        [Mutant.CatalogueEpochBack] = () =>
            new CatalogueTests().A_deleted_name_is_free_when_its_members_have_ended_and_goes_on_above_their_epochs(),
        [Mutant.CatalogueForgetsEarly] = () =>
            new CatalogueTests().A_deleted_name_is_free_when_its_members_have_ended_and_goes_on_above_their_epochs(),
        [Mutant.RenewedBesideTheOld] = () =>
            new CatalogueRenewalTests().A_partition_that_all_forgot_begins_anew_when_each_has_ended_it(GroupRow.Memory),
        [Mutant.RenewedInOldEpoch] = () =>
            new CatalogueRenewalTests().A_partition_that_all_forgot_begins_anew_when_each_has_ended_it(GroupRow.Memory),
        [Mutant.RecoveredEpochsGoOn] = () =>
            new CatalogueRecoveryTests().A_name_that_was_not_known_begins_above_what_the_lost_members_can_have_named(),
        [Mutant.AbandonedWithoutForce] = () => new CatalogueRecoveryTests().Only_what_was_deleted_by_force_ends_without_its_members(),
        [Mutant.MoveTakesFormerDirectory] = () => new CatalogueMovesTests().A_directory_that_gave_a_partition_up_never_gets_it_again(),
        [Mutant.MovedOfAnotherMove] = () => new CatalogueMovesTests().A_move_that_was_called_off_ends_before_the_next_begins(),
        [Mutant.StrayBelievesItself] = () =>
            new CatalogueMovesTests().A_replica_that_nobody_named_ends_when_the_catalogue_does_not_want_it(),
        [Mutant.DecidedAfterNever] = () => new SpreadTransactionTests().Once_somebody_heard_never_it_is_never_decided(),
        [Mutant.DecidedByAnybody] = () => new SpreadTransactionTests().Once_somebody_heard_never_it_is_never_decided(),
        [Mutant.NeverSaidUnwritten] = () => new RecorderExplorerTests().In_whatever_order_they_come_a_transaction_has_one_outcome(),
        [Mutant.DecisionForgotten] = () => new SpreadTransactionTests().Once_somebody_heard_never_it_is_never_decided(),
        [Mutant.ReadRowsUnlocked] = () => new SpreadTransactionTests().Two_may_look_at_a_row_and_one_may_change_it(),
        [Mutant.LockedRowRead] = () => new SpreadTransactionTests().What_is_prepared_happens_when_it_is_decided_and_not_before(),
        [Mutant.LockedRowChanged] = () => new SpreadTransactionTests().Whoever_would_change_what_was_read_waits_and_keeps_his_number(),
        [Mutant.LockedRowEnds] = () => new SpreadTransactionTests().An_entry_whose_session_ends_waits_for_the_decision(),
        [Mutant.LockedLifeEnds] = () => new SpreadTransactionTests().A_time_to_live_waits_for_the_decision(),
        [Mutant.FenceMarkStarved] = () => new FenceTests().Overlapping_transactions_do_not_starve_the_next_holder("east@night"),
        [Mutant.FenceUnlocked] = () => new SpreadTransactionTests().The_next_holder_of_a_lock_waits_with_his_mark(),
        [Mutant.FinishedByAnybody] = () => new SpreadTransactionTests().Only_who_prepared_it_and_members_finish_it(),
        [Mutant.LocksUncountedAfterRestart] = () => new SpreadTransactionTests().A_member_that_begins_again_respects_the_locks(),
        [Mutant.FinishedTwice] = () => new SpreadTransactionTests().A_member_that_begins_again_respects_the_locks(),
        [Mutant.DecisionNamesFirstOnly] = () => new SpreadTransactionTests().A_decision_is_known_until_each_partition_has_finished_it(),
        [Mutant.DecisionEndsWithSession] = () => new SpreadTransactionTests().A_decision_is_known_until_each_partition_has_finished_it(),
        [Mutant.DecisionForgottenUnfinished] = () =>
            new SpreadTransactionTests().A_decision_is_known_until_each_partition_has_finished_it(),
        [Mutant.AskedOutcomeDropped] = () =>
            new SpreadTransactionTests().What_somebody_may_ask_about_is_known_for_ten_minutes_and_then_forgotten(),
        [Mutant.OutcomeForgottenLate] = () => new SpreadTransactionTests().An_outcome_that_has_just_expired_is_forgotten_and_not_aborted(),
        [Mutant.ForgottenIsNever] = () =>
            new SpreadTransactionTests().What_somebody_may_ask_about_is_known_for_ten_minutes_and_then_forgotten(),
        [Mutant.FinishBudgeted] = () => new TransactionLimitTests().The_largest_transaction_that_can_be_prepared_can_be_finished(),
        [Mutant.DecisionScanRestarts] = () => new TransactionLimitTests().Unfinished_decisions_are_found_among_more_rows_than_the_budget(),
        [Mutant.RetiredDeciderReturns] = () => new TransactionLimitTests().Records_of_aborts_are_bounded_and_aborts_stay_final(),
        [Mutant.DecisionNamesAnyPartition] = () => new TransactionLimitTests().A_decision_names_existing_partitions_once_each(),
        [Mutant.QueueItemUnlocked] = () => new LockedReadTests().A_count_waits_for_a_prepared_item(),
        [Mutant.ReservationIgnored] = () => new ReservationTests().Transactions_take_turns_in_the_order_of_their_tickets(),
        [Mutant.GapCountsAsSeen] = () => new Convergent.ConvergentTests().What_got_lost_on_the_way_is_no_change_that_was_seen(),
        [Mutant.SeenChangeTakenAgain] = () => new Convergent.ConvergentTests().What_was_removed_does_not_come_back_with_who_was_away(),
        [Mutant.WriteReplacesUnseen] = () => new Convergent.ConvergentTests().Nobody_removes_or_replaces_what_he_has_not_seen(),
        [Mutant.RemovalTakesUnseen] = () => new Convergent.ConvergentTests().Nobody_removes_or_replaces_what_he_has_not_seen(),
        [Mutant.SiblingsWithoutEnd] = () =>
            new Convergent.ConvergentTests().Who_writes_over_what_he_saw_long_ago_is_stopped_before_it_is_too_much(),
        [Mutant.StampByClockAlone] = () =>
            new Convergent.ConvergentTests().Who_did_not_know_of_the_other_stays_beside_him_until_somebody_who_knows_both_writes(),
        [Mutant.SiblingsAsTheyCame] = () =>
            new Convergent.ConvergentTests().Who_did_not_know_of_the_other_stays_beside_him_until_somebody_who_knows_both_writes(),
        [Mutant.PrintOfKeyAlone] = () =>
            new Convergent.ConvergentTests().More_differences_than_fit_into_a_message_are_found_one_after_the_other(),
        [Mutant.TreeForgetsRemovals] = () => new Convergent.ConvergentTests().What_was_removed_does_not_come_back_with_who_was_away(),
        [Mutant.CounterTakesAll] = () => new Convergent.ConvergentTests().A_counter_counts_each_addition_once(),
        [Mutant.DotsCountedByEntry] = () => new Convergent.ConvergentTests().What_is_written_again_after_its_removal_is_there_everywhere(),
        [Mutant.CutOffIsAbsent] = () =>
            new Convergent.ConvergentTests().More_differences_than_fit_into_a_message_are_found_one_after_the_other(),
        [Mutant.LateWatcherMisses] = () => new Convergent.ConvergentTests().Whoever_watches_hears_of_what_changes_from_then_on(),
        [Mutant.RemovalUnseen] = () => new Convergent.ConvergentTests().Changes_come_to_the_same_in_whatever_order_and_however_often(),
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
