#if MUTANTS
namespace Quorate.Storage.Tests;

/// <summary>
/// Checks that each planted storage bug is caught by the model simulation, by a scenario test, or by both. src/Core/Quorate.Storage/README.md
/// lists the rule that each bug breaks.
/// </summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly Dictionary<Mutant, Action> s_scenarios = new()
    {
        [Mutant.AcknowledgeBeforeSync] = new TornBatchTests().A_failed_sync_stops_the_member_and_acknowledges_nothing,
        [Mutant.RecoveryTrustsCache] = new DamageTests().Recovery_makes_the_page_cache_durable_before_it_relies_on_it,
        [Mutant.NoOpeningAfterRecovery] =
            new TornBatchTests().A_discarded_batch_is_kept_as_evidence_and_ignored_even_if_it_becomes_readable,
        [Mutant.FirstListForgotten] = new DamageTests().A_partition_with_its_initial_configuration_is_considered_when_a_batch_is_lost,
        [Mutant.FormerIncarnationRead] = new IncarnationTests().Recovery_reads_only_the_records_of_the_current_incarnation,
        [Mutant.OverReadAgain] = new SegmentRecyclingTests().The_remains_of_an_ended_partition_are_not_damage,
        [Mutant.SegmentFreedEarly] = new JournalTests().A_vote_survives_the_freeing_of_its_segment,
        [Mutant.PromiseLeavesWithSegment] = new JournalTests().A_vote_survives_the_freeing_of_its_segment,
        [Mutant.TornTakenForDamage] = new DamageTests().A_torn_last_batch_is_discarded_and_repeated_crashes_cause_no_damage,
        [Mutant.HeaderBehindLeftOut] = new DamageTests().A_damaged_header_is_replaced_by_its_other_copy,
        [Mutant.SnapshotUsedUnread] =
            new SnapshotPublishingTests().A_snapshot_corrupted_between_its_sync_and_its_verification_is_not_stored,
        [Mutant.NeededCountsOwnBatch] = new SegmentRecyclingTests().A_moved_run_releases_its_old_position_one_batch_later,
        [Mutant.OpeningNamesTheTorn] = new TornBatchTests().A_torn_batch_does_not_hide_damage_in_the_batch_before_it,
        [Mutant.SecondHeaderIgnored] = new DamageTests().A_damaged_header_is_replaced_by_its_other_copy,
        [Mutant.HigherHeadersNotSearched] = new DamageTests().A_batch_without_any_header_stops_a_single_member_and_changes_no_segment,
        [Mutant.SparesNotSearched] = new SegmentRecyclingTests().A_segment_with_a_damaged_first_block_is_still_searched,
        [Mutant.KeyUnchecked] = new SegmentRecyclingTests().User_data_is_never_mistaken_for_a_header,
        [Mutant.PreviousChecksumUnchecked] = new TornBatchTests().A_header_is_invalid_unless_its_successor_records_its_checksum,
        [Mutant.HighestNotWrittenAgain] = new DamageTests().Recovery_makes_the_page_cache_durable_before_it_relies_on_it,
        [Mutant.FailedSyncTriedAgain] = new TornBatchTests().A_failed_sync_stops_the_member_and_acknowledges_nothing,
        [Mutant.DamageTakenForTorn] = new DamageTests().A_flipped_bit_in_an_entry_is_reported_and_marked_and_nothing_else_is_lost,
        [Mutant.CutReadAgain] = new DamageTests().A_torn_last_batch_is_discarded_and_repeated_crashes_cause_no_damage,
        [Mutant.OpeningTakesTheCutNumber] = new TornBatchTests().A_torn_batch_does_not_hide_damage_in_the_batch_before_it,
        [Mutant.OpeningOverTheCut] = new TornBatchTests().A_discarded_batch_is_kept_as_evidence_and_ignored_even_if_it_becomes_readable,
        [Mutant.OpeningCountsItself] = new SegmentRecyclingTests().A_torn_opening_loses_no_promise,
        [Mutant.OpeningForgetsConfigurations] = new JournalTests().A_vote_survives_the_freeing_of_its_segment,
        [Mutant.OpeningForgetsMark] = new DamageTests().A_mark_outlives_the_batch_that_was_damaged,
        [Mutant.OpeningForgetsBegin] = new JournalTests().A_vote_survives_the_freeing_of_its_segment,
        [Mutant.EmptyBatchLeftOut] = new SegmentRecyclingTests().One_empty_batch_follows_the_last_real_one_after_100_ms,
        [Mutant.MovedUnderOldStamp] = new SegmentRecyclingTests().Moved_entries_keep_their_newest_stamp,
        [Mutant.AdoptionUnsaid] = new SegmentRecyclingTests().Entries_that_a_switch_truncated_do_not_reappear_after_the_staged_run_is_moved,
        [Mutant.StagedNothingUnsaid] = new StagedEntryTests().Staging_an_empty_run_discards_the_entries_staged_before_a_restart,
        [Mutant.SegmentUsedUnnamed] = new FirstStartTests().An_interrupted_first_start_never_changes_a_used_directory_id_or_repeats_a_run,
        [Mutant.FullDiskStops] = new FullDiskTests().A_full_disk_is_reported_delays_ordinary_writes_and_recovers_automatically,
        [Mutant.LastSpareForAll] = new FullDiskTests().The_last_spare_segment_is_reserved_for_urgent_records,
        [Mutant.ReserveUngrown] = new FullDiskTests().The_reserve_grows_ahead_of_the_state_or_reports_low_space,
        [Mutant.ReserveAsLastSnapshot] = new SpaceReclamationTests().The_reserve_fits_the_current_state_and_not_only_the_last_snapshot,
        [Mutant.SnapshotUnnamed] = new SnapshotPublishingTests().An_interrupted_install_leaves_the_old_state_or_the_new_one,
        [Mutant.SnapshotNotReadBack] =
            new SnapshotPublishingTests().A_snapshot_corrupted_between_its_sync_and_its_verification_is_not_stored,
        [Mutant.SnapshotAttemptsShareFile] = new SnapshotPublishingTests().A_second_transfer_of_a_snapshot_does_not_change_the_stored_copy,
        [Mutant.SecondCopyTakesName] = new SnapshotPublishingTests().A_second_transfer_of_a_snapshot_does_not_change_the_stored_copy,
        [Mutant.InstalledWithoutSwitch] = new SnapshotRecoveryTests().An_installed_snapshot_without_a_durable_switch_is_removed,
        [Mutant.JournalEndUnchecked] = static () =>
            new LostFileTests().A_journal_that_ends_before_the_position_in_the_history_file_is_refused(isDeleted: true),
        [Mutant.IdentityOneSlot] = new IdentityTests().A_bad_slot_never_hides_a_run_that_was_used,
        [Mutant.MappedOutlivesItsMachine] = new MappedStoreTests().After_a_power_failure_the_mapped_store_is_empty_and_has_a_new_id,
    };

    public static TheoryData<Mutant> ScenarioBugs => [.. s_scenarios.Keys];

    public static TheoryData<Mutant, ulong> RecordedSeeds =>
        new()
        {
            { Mutant.AcknowledgeBeforeSync, 0 },
            { Mutant.RecoveryTrustsCache, 101 },
            { Mutant.NoOpeningAfterRecovery, 0 },
            { Mutant.SegmentFreedEarly, 17 },
            { Mutant.PromiseLeavesWithSegment, 0 },
            { Mutant.TornTakenForDamage, 21 },
            { Mutant.HeaderBehindLeftOut, 1 },
            { Mutant.SnapshotUsedUnread, 17 },
            { Mutant.NeededCountsOwnBatch, 111 },
            { Mutant.OpeningNamesTheTorn, 169 },
            { Mutant.FactsFromWhatGathers, 79 },
            { Mutant.SecondHeaderIgnored, 2 },
            { Mutant.HigherHeadersNotSearched, 1 },
            { Mutant.SparesNotSearched, 13 },
            { Mutant.OldBatchesRead, 22 },
            { Mutant.HighestNotWrittenAgain, 149 },
            { Mutant.FailedSyncTriedAgain, 149 },
            { Mutant.DamageTakenForTorn, 1 },
            { Mutant.CutReadAgain, 169 },
            { Mutant.OpeningTakesTheCutNumber, 21 },
            { Mutant.OpeningForgetsConfigurations, 0 },
            { Mutant.OpeningForgetsMark, 145 },
            { Mutant.OpeningForgetsBegin, 0 },
            { Mutant.EmptyBatchLeftOut, 2 },
            { Mutant.MovedUnderOldStamp, 443 },
            { Mutant.MovedStagedAsLog, 25 },
            { Mutant.AdoptionUnsaid, 19 },
            { Mutant.StagedNothingUnsaid, 7 },
            { Mutant.SegmentUsedUnnamed, 1 },
            { Mutant.FullDiskStops, 0 },
            { Mutant.SnapshotUnnamed, 0 },
            { Mutant.InstalledWithoutSwitch, 2 },
            { Mutant.SnapshotReplacedEarly, 4 },
            { Mutant.IdentityOneSlot, 1 },
        };

    [Theory, MemberData(nameof(RecordedSeeds))]
    public void The_model_simulation_catches_the_bug(Mutant bug, ulong recordedSeed) =>
        PlantedBug.AssertCaughtFromSeed(
            bug,
            recordedSeed,
            maxSeeds: 600,
            static seed => new ModelSimulation(seed).Run(),
            static e => e is ModelViolationException or InvariantException or KeyNotFoundException
        );

    [Theory, MemberData(nameof(ScenarioBugs))]
    public void A_scenario_catches_the_bug(Mutant bug) =>
        PlantedBug.AssertFails(bug, s_scenarios[bug], static e => PlantedBug.IsFailedCheck(e) || e is StorageRefusal);
}
#endif
