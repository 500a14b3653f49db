#if MUTANTS
using Quorate.Simulation.Tests.Groups;
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.History;

/// <summary>Plants each bug in the rules of history.md and storage.md §6.5, and requires that the test of that rule fails.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    private static readonly HistoryConflictTests s_conflicts = new();

    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.ProgressOnlyAnnounced] = RecentCopy,
        [Mutant.OlderCopyKeepsVoting] = RecentCopy,
        [Mutant.OlderCopyForgottenAtRestart] = RecentCopy,
        [Mutant.HistoryHashesBallots] = s_conflicts.Entries_that_multi_paxos_decides_again_under_a_later_ballot_are_no_conflict,
        [Mutant.HistoryNotInSnapshot] = Snapshot,
        [Mutant.HistoryForgottenAtRestart] = Killed,
        [Mutant.HistoryReportedLate] = Snapshot,
        [Mutant.RememberedEntriesReplaced] = () =>
            s_conflicts.A_restarted_replica_refuses_to_replace_the_entries_that_it_has_applied("raft"),
        [Mutant.ReportFromBeforeLossCompared] = s_conflicts.The_last_report_of_a_lost_member_is_no_conflict_after_an_accepted_loss,
        [Mutant.PbftTrustsReportedLoss] = s_conflicts.A_pbft_member_that_reports_an_accepted_loss_hides_no_conflict,
        [Mutant.RecentHistoryIgnored] = Killed,
        [Mutant.OnlyLastStartCompared] = new RecentCopyTests().A_copy_that_was_started_repeatedly_before_it_met_a_peer_is_recognized,
        [Mutant.UncomparedCopyDiscarded] =
            s_conflicts.A_replica_that_remembers_nothing_stops_before_it_applies_entries_of_the_other_history,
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

    private static void Killed() => s_conflicts.A_member_that_is_killed_right_after_a_write_remembers_it("raft", 1, 20_000);

    private static void Snapshot() => s_conflicts.No_snapshot_replaces_a_conflicting_history("raft", null);

    private static void Undecided() => s_conflicts.Members_that_cannot_tell_which_history_is_right_all_stop_and_keep_their_data("raft");
}
#endif
