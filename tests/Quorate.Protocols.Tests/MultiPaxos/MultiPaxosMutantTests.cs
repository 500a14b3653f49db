#if MUTANTS
namespace Quorate.Protocols.Tests.MultiPaxos;

/// <summary>Checks that fixed schedules detect the planted bugs of paxos.md §11 and §16. The simulator detects the others.</summary>
[Trait("Category", "Mutants")]
public class MultiPaxosMutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.SlotsPartOfReportCounted] = () =>
            new PromiseTests().A_candidate_requests_the_rest_of_a_partial_report_before_it_selects_values(),
        [Mutant.SlotsDirectoryIgnored] = () => new PromiseTests().A_promise_from_another_directory_does_not_complete_a_quorum(),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);

    [Theory]
    [InlineData(Mutant.SlotsPromiseUngated, "two-promises", "PromiseDurable")]
    [InlineData(Mutant.SlotsPrepareUngated, "two-promises", "PromiseDurable")]
    [InlineData(Mutant.SlotsBallotReusedAfterRestart, "old-accept-commit", "PromisedMonotone")]
    [InlineData(Mutant.SlotsAcceptKeepsPromise, "old-accept-commit", "StateMachineSafety")]
    [InlineData(Mutant.SlotsChosenPastVerified, "old-accept-commit", "StateMachineSafety")]
    [InlineData(Mutant.SlotsAckOwnLast, "old-accept-commit", "VoteDurable")]
    [InlineData(Mutant.SlotsStalePromiseCounted, "late-promise", "ChosenStable")]
    [InlineData(Mutant.SlotsValueByCount, "five-and-two", "ChosenStable")]
    [InlineData(Mutant.SlotsOpenBehindOwnLast, "five-and-two", "ProposedInOwnBallot")]
    [InlineData(Mutant.SlotsPromiseReportsPromised, "five-and-two", "PromiseDurable")]
    [InlineData(Mutant.SlotsVoteUngated, "accept-without-prepare", "VoteDurable")]
    [InlineData(Mutant.SlotsCountSelfAtPropose, "removed-leader", "DeliveredIsChosen")]
    [InlineData(Mutant.SlotsGapsAccepted, "put-keeps-votes", "n3 delivers 2")]
    [InlineData(Mutant.SlotsAppendedOverVotes, "put-keeps-votes", "ChosenStable")]
    [InlineData(Mutant.SlotsForgottenIsFree, "compacted-after-the-pre-vote", "ChosenStable")]
    [InlineData(Mutant.SlotsInstallUngated, "forgotten", "VoteDurable")]
    [InlineData(Mutant.SlotsLeaseWithoutBound, "lease-skew", "LeaseExclusion")]
    [InlineData(Mutant.SlotsLeaseFromReply, "lease-from-the-start", "LeaseExclusion")]
    [InlineData(Mutant.SlotsLeaseForgottenAtRestart, "lease-over-a-restart", "LeaseExclusion")]
    [InlineData(Mutant.SlotsLeaseIgnored, "lease-and-hints", "LeaseExclusion")]
    [InlineData(Mutant.SlotsStopPassed, "stop-found", "expected log")]
    [InlineData(Mutant.SlotsSwitchedUnknown, "removal-known", "expected changing")]
    [InlineData(Mutant.SlotsPhasesSwapped, "damage-under-flexible-quorums", "expected chosen")]
    [InlineData(Mutant.SlotsLossByMajority, "damage-under-flexible-quorums", "ChosenStable")]
    [InlineData(Mutant.SlotsLostVoteIgnored, "damaged-vote", "ChosenStable")]
    public void A_planted_bug_fails_its_transcript(Mutant bug, string scenario, string violation)
    {
        var failure = PlantedBug.AssertCaught(bug, () => MultiPaxosScenarioTests.Transcripts.AssertHolds(scenario));
        Assert.Contains(violation, failure.Message, StringComparison.Ordinal);
    }
}
#endif
