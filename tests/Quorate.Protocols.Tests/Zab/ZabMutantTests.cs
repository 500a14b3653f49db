#if MUTANTS
using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>Checks that fixed schedules detect the planted bugs of zab.md §6 and §9. The simulator detects the others.</summary>
[Trait("Category", "Mutants")]
public class ZabMutantTests
{
    /// <summary>The bugs of an election affect only progress, so no safety invariant detects them.</summary>
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.ElectionChallengeUnchecked] = () => new ElectionTests().A_vote_without_a_valid_challenge_is_ignored(),
        [Mutant.ElectionLeaderUnasked] = () => new ElectionTests().A_leader_is_accepted_only_after_it_confirms_that_it_leads(),
        [Mutant.ElectionStrangersCounted] = () => new ElectionTests().The_vote_of_an_unknown_directory_is_not_counted(),
        [Mutant.ElectionVoteKept] = () => new ElectionTests().A_crashed_candidate_is_forgotten(ElectionKind.Leader),
        [Mutant.ElectionWholeVotesCompared] = () => new ElectionTests().Members_need_not_have_voted_alike(),
        [Mutant.ZabRankedByLength] = () => new ElectionTests().The_most_recent_history_wins(ElectionKind.Fast, lossy: false),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_election_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);

    [Theory]
    [InlineData(Mutant.ZabAcceptedForgotten, "promised-before-the-crash", "Z-LEADER-ONE")]
    [InlineData(Mutant.ZabAckEpochUngated, "cascade", "Z-EPOCH-ONE")]
    [InlineData(Mutant.ZabAckGatedOnTheWriteBefore, "latecomer-under-load", "Z-ACK-DURABLE")]
    [InlineData(Mutant.ZabAckUngated, "latecomer-under-load", "Z-ACK-DURABLE")]
    [InlineData(Mutant.ZabCounterOverflows, "counter-used-up", "Z-CTR-LIMIT")]
    [InlineData(Mutant.ZabDeliversWhileSyncing, "leader-dies-established-alone", "expected delivered")]
    [InlineData(Mutant.ZabLeadsFromBehind, "leader-dies-established-alone", "Z-ELECT-BEST")]
    [InlineData(Mutant.ZabMarkedStands, "marked-promises-nothing", "Z-MARK")]
    [InlineData(Mutant.ZabMarkPromises, "marked-promises-nothing", "Z-ELECT-BEST")]
    [InlineData(Mutant.ZabNewEpochUngated, "cascade", "Z-FOLLOW-ONE")]
    [InlineData(Mutant.ZabOldAckTaken, "acknowledged-in-an-older-epoch", "Z-COMMIT-SAFE")]
    [InlineData(Mutant.ZabProposesEarly, "latecomer-under-load", "Z-ZXID")]
    [InlineData(Mutant.ZabRemovedLeaderStays, "reconfigure-leader-out", "expected leader")]
    [InlineData(Mutant.ZabSelfAcksEarly, "latecomer-under-load", "Z-COMMIT-SAFE")]
    [InlineData(Mutant.ZabSyncLooksForward, "rank-by-epoch", "Z-INTEGRITY")]
    [InlineData(Mutant.ZabUncountedAckCounted, "two-leaders-of-one-epoch", "Z-EPOCH-ONE")]
    [InlineData(Mutant.ZabAttemptIgnored, "proposal-of-an-earlier-stream", "expected log")]
    [InlineData(Mutant.ZabClaimsWhatItApplied, "ranked-by-what-is-logged", "Z-ELECT-BEST")]
    [InlineData(Mutant.ZabCommitsPastItsStream, "commit-beyond-the-stream", "Z-PREFIX")]
    [InlineData(Mutant.ZabConfigurationNotRolledBack, "configuration-rolled-back", "expected configuration")]
    [InlineData(Mutant.ZabOldEpochFollowed, "old-epoch-is-refused", "expected accepted")]
    public void A_planted_bug_fails_its_transcript(Mutant bug, string scenario, string violation)
    {
        var failure = PlantedBug.AssertCaught(bug, () => ZabScenarioTests.Transcripts.AssertHolds(scenario));
        Assert.Contains(violation, failure.Message, StringComparison.Ordinal);
    }
}
#endif
