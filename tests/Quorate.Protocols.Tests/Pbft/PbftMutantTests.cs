#if MUTANTS
namespace Quorate.Protocols.Tests.Pbft;

/// <summary>Checks that fixed schedules detect the planted bugs of pbft.md §14 and §17. The simulator detects the others.</summary>
[Trait("Category", "Mutants")]
public class PbftMutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.PbftSpeaksWithLostRecords] = () => PbftScenarioTests.Transcripts.AssertHolds("lost-record-stands-aside"),
        [Mutant.PbftViewChangeSaidOnce] = () => PbftScenarioTests.Transcripts.AssertHolds("view-change-is-said-again"),
        [Mutant.PbftPlanUnchecked] = () => PbftScenarioTests.Transcripts.AssertHolds("new-view-contradicts-its-changes"),
        [Mutant.PbftRequestsNotSpread] = () => PbftScenarioTests.Transcripts.AssertHolds("silent-towards-one"),
        [Mutant.PbftKeepsDifferentState] = () => PbftScenarioTests.Transcripts.AssertHolds("another-state-is-replaced"),
        [Mutant.PbftTimeoutResetByView] = () => PbftScenarioTests.Transcripts.AssertHolds("time-out-stays-doubled"),
        [Mutant.PbftViewTimedAtOnce] = () => PbftScenarioTests.Transcripts.AssertHolds("views-wait-for-a-quorum"),
        [Mutant.PbftTurnTouchesTimeout] = () => PbftScenarioTests.Transcripts.AssertHolds("turns-end-behind-a-slot"),
        [Mutant.PbftWaitsForTheGone] = () => PbftScenarioTests.Transcripts.AssertHolds("turns-end-behind-a-slot"),
        [Mutant.PbftReadsBehindItsAnswers] = () => PbftScenarioTests.Transcripts.AssertHolds("reads-after-a-restart"),
        [Mutant.PbftReadsWithoutEnd] = () => new PbftClientTests().A_read_that_finds_no_quorum_is_ordered(inTime: true),
        [Mutant.PbftMajorityOfCertificates] = () => new NewViewPlanTests().Example_2_the_highest_view_wins_over_the_larger_number(),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);
}
#endif
