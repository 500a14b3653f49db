#if MUTANTS
using Xunit.Abstractions;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>
/// Checks that fixed schedules and the ring simulation detect the planted bugs of totem.md §12. The simulator detects the others.
/// </summary>
[Trait("Category", "Mutants")]
public class TotemMutantTests(ITestOutputHelper output)
{
    private static readonly Dictionary<Mutant, Action> s_tests = new()
    {
        [Mutant.LongestLogIsBest] = () => new EpochPlanTests().A_log_of_a_newer_epoch_wins_over_a_longer_one(),
        [Mutant.MarkedLogIsBest] = () => new EpochPlanTests().A_damaged_log_is_not_selected_even_if_it_is_the_most_recent(),
    };

    public static TheoryData<Mutant> BugsWithTests => [.. s_tests.Keys];

    [Theory, MemberData(nameof(BugsWithTests))]
    public void A_planted_bug_fails_its_test(Mutant bug) => PlantedBug.AssertCaught(bug, s_tests[bug]);

    [Theory]
    [InlineData(Mutant.DeniedByTheNewestVoters, "lost-under-older-voters")]
    [InlineData(Mutant.MarkedMemberCounts, "marked-takes-no-seat")]
    [InlineData(Mutant.MinorityPlans, "split-with-an-unsafe-tail")]
    [InlineData(Mutant.OldSupplyTaken, "supply-for-an-earlier-run")]
    [InlineData(Mutant.OneWayLinksIgnored, "not-everybody-hears-everybody")]
    [InlineData(Mutant.OrderedBehindConfiguration, "change-ends-its-epoch")]
    [InlineData(Mutant.ProvenByReceipt, "proof-from-sending")]
    [InlineData(Mutant.WordUngated, "words-wait-for-the-disk")]
    public void A_planted_bug_fails_its_transcript(Mutant bug, string scenario) =>
        PlantedBug.AssertCaught(bug, () => TotemScenarioTests.Transcripts.AssertHolds(scenario));

    [Theory]
    [InlineData(Mutant.AruRaisedByAnybody)]
    [InlineData(Mutant.SafeOnOneVisit)]
    [InlineData(Mutant.DiscardOnOneVisit)]
    [InlineData(Mutant.CommitCopyTaken)]
    [InlineData(Mutant.WindowUnsigned)]
    [InlineData(Mutant.InstalledBeforeAllTold)]
    [InlineData(Mutant.OnlyOwnHolesCount)]
    [InlineData(Mutant.DeliveredOverHoles)]
    public void A_planted_bug_fails_the_ring_simulation(Mutant bug)
    {
        var (seed, failure) = PlantedBug.AssertCaughtFromSeed(bug, Seeds.RecordedFor(bug), maxSeeds: 2_000, RingSimulation.Run);
        output.WriteLine($"{bug}: seed {seed}: {failure.Message}");
    }
}
#endif
