#if MUTANTS
namespace Quorate.Protocols.Tests.Raft;

/// <summary>
/// Checks that fixed schedules detect the planted bugs of raft.md §20 and storage.md §2.4. The simulator detects the others.
/// </summary>
[Trait("Category", "Mutants")]
public class RaftMutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.DurableByIndexNotTicket] = () => new RaftPaperTests().Aba(),
        [Mutant.MatchKeptAcrossTerms] = () => new RaftPaperTests().MatchOfAnEarlierTerm(),
        [Mutant.WipedMemberVotes] = () => new RaftPaperTests().StrangeVotes(),
        [Mutant.MarkIgnoredInVotes] = () => new RaftPaperTests().Marks(),
        [Mutant.MarkedStands] = () => new RaftPaperTests().Marks(),
        [Mutant.LostBaseForgotten] = () => new RaftPaperTests().LostBase(),
        [Mutant.LostBaseUnfed] = () => new RaftPaperTests().FeedsALostBase(),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);

    [Theory]
    [InlineData(Mutant.LossAnsweredUngated, "loss-denied", "LossAnswerDurable")]
    [InlineData(Mutant.LossAnswerForgetsPending, "loss-pending", "expected mark")]
    [InlineData(Mutant.LossCountsItself, "loss-not-alone", "MarkTruth")]
    [InlineData(Mutant.LossByBareQuorum, "loss-unseen-configuration", "MarkTruth")]
    public void A_planted_bug_fails_its_transcript(Mutant bug, string scenario, string violation)
    {
        var failure = PlantedBug.AssertCaught(bug, () => RaftScenarioTests.Transcripts.AssertHolds(scenario));
        Assert.Contains(violation, failure.Message, StringComparison.Ordinal);
    }
}
#endif
