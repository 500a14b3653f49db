#if MUTANTS
using Quorate.Simulation.Tests.Groups;
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.History;

/// <summary>Plants each bug in the rules of history.md and storage.md §6.5, and requires that the test of that rule fails.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly HistoryConflictTests s_conflicts = new();
    private static readonly SupersededQuorumTests s_superseded = new();

    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.ProgressOnlyAnnounced] = RecentCopy,
        [Mutant.OlderCopyKeepsVoting] = RecentCopy,
        [Mutant.OlderCopyForgottenAtRestart] = RecentCopy,
        [Mutant.ReplacedDirectoryForgotten] = () => new OlderCopyTests().A_copy_is_recognized_although_its_member_has_run_empty(1),
        [Mutant.NeededCopyDiscarded] = () => new OlderCopyTests().A_copy_is_kept_while_a_partition_needs_its_member("raft", 1),
        [Mutant.ForgottenStartUnnoticed] = () => new OlderCopyTests().A_copy_recognizes_itself_by_the_requests_of_a_forgotten_start(60),
        [Mutant.IdlePeerProgressUnsaved] =
            new OlderCopyTests().A_copy_that_lacks_the_last_write_of_an_idle_cluster_is_recognized_after_all_were_killed,
        [Mutant.SoleVoterBeginsUnasked] = SoleVoter,
        [Mutant.OutdatedVotersJudgeCopy] = SoleVoter,
        [Mutant.SupersededReplicaContinues] = () =>
            s_superseded.Lost_disks_do_not_serve_a_partition_that_was_recovered_without_them("zab", "separated"),
        [Mutant.SupersededForgottenAtRestart] = () => s_superseded.Copies_of_replaced_disks_form_no_quorum_even_after_a_restart("raft"),
        [Mutant.ReadmittedReplicasFormQuorum] = s_superseded.Replaced_disks_that_were_admitted_again_form_no_quorum,
        [Mutant.ReplacedDirectorySkipsCatalog] = () =>
            s_superseded.Lost_disks_do_not_serve_a_partition_that_was_recovered_without_them("raft", "stopped"),
        [Mutant.RecoveryMixesHistories] = () =>
            s_conflicts.A_recovery_takes_the_newer_copies_of_another_member_unless_their_histories_conflict(true),
        [Mutant.HistoryHashesBallots] = s_conflicts.Entries_that_multi_paxos_decides_again_under_a_later_ballot_are_no_conflict,
        [Mutant.HistoryNotInSnapshot] = Snapshot,
        [Mutant.HistoryForgottenAtRestart] = Killed,
        [Mutant.HistoryReportedLate] = Snapshot,
        [Mutant.RememberedEntriesReplaced] = () =>
            s_conflicts.A_restarted_replica_refuses_to_replace_the_entries_that_it_has_applied("raft"),
        [Mutant.ReportFromBeforeLossCompared] = s_conflicts.The_last_report_of_a_lost_member_is_no_conflict_after_an_accepted_loss,
        [Mutant.ReceiptIgnored] = () => new ReceiptTests().One_witness_stops_more_copies_than_pbft_tolerates(3, false),
        [Mutant.ReceiptUnchecked] = () => new ReceiptTests().A_forged_or_replayed_receipt_stops_no_member(),
        [Mutant.PbftTrustsReportedLoss] = s_conflicts.A_pbft_member_that_reports_an_accepted_loss_hides_no_conflict,
        [Mutant.RecentHistoryIgnored] = Killed,
        [Mutant.OnlyLastStartCompared] = new RecentCopyTests().A_copy_that_was_started_repeatedly_before_it_met_a_peer_is_recognized,
        [Mutant.UnconfirmedHistoryPrevails] = Undecided,
        [Mutant.ConflictForgottenAtRestart] = Undecided,
        [Mutant.ConflictingCopyDiscarded] = Undecided,
        [Mutant.StoppedReplicaMovedAway] = s_conflicts.A_stopped_replica_keeps_its_data_when_the_catalog_moves_it_away,
        [Mutant.OneAccuserStopsPbft] = s_conflicts.A_lying_member_stops_no_pbft_replica,
        [Mutant.HistoryComparedAcrossRollbacks] = () => s_conflicts.Writes_that_an_asynchronous_failover_loses_are_no_conflict(false),
        [Mutant.AcceptedLossRemembered] = () =>
            new LostCatalogTests().Partitions_that_the_catalog_has_lost_keep_running_and_their_numbers_are_not_reused(),
    };

    public static TheoryData<Mutant> Planted => [.. s_tests.Keys];

    [Theory]
    [MemberData(nameof(Planted))]
    public void A_planted_bug_fails_its_test(Mutant mutant) =>
        PlantedBug.AssertFails(mutant, s_tests[mutant], static e => e is XunitException or BreachException);

    private static void RecentCopy() =>
        new RecentCopyTests().A_copy_that_lacks_one_write_joins_no_quorum_after_it_has_met_the_member_that_has_it("raft", null);

    private static void SoleVoter() => s_superseded.A_copy_from_when_the_member_was_the_only_voter_is_discarded("raft");

    private static void Killed() => s_conflicts.A_member_that_is_killed_right_after_a_write_remembers_it("raft", 1, 20_000);

    private static void Snapshot() => s_conflicts.No_snapshot_replaces_a_conflicting_history("raft", null);

    private static void Undecided() => s_conflicts.Members_that_cannot_tell_which_history_is_right_all_stop_and_keep_their_data("raft");
}
#endif
