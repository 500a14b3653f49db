#if MUTANTS
namespace Quorate.Protocols.Tests.AtomicCommit;

/// <summary>Checks that fixed schedules detect the planted bugs of atomic-commit.md §15. The simulator detects the others.</summary>
[Trait("Category", "Mutants")]
public class CommitMutantTests
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.CommitTakesLateAbort] = () => new TwoPhaseTests().A_committed_participant_ignores_a_late_abort(),
        [Mutant.ThreePhaseHearsTheDead] = () => new ThreePhaseTests().Messages_of_a_former_leader_are_ignored(),
        [Mutant.ThreePhaseRestartedTakesPart] = () => new ThreePhaseTests().A_restarted_participant_takes_no_part_in_termination(),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);
}
#endif
