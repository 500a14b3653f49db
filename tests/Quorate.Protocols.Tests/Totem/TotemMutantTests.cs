#if MUTANTS
namespace Quorate.Protocols.Tests.Totem;

/// <summary>Each planted bug (totem.md §12, §10, §17) is caught by a schedule that the true code plays whole: a transcript, or a seed of a world. Run with -p:Mutants=true.</summary>
[Trait("Category", "Mutants")]
public class TotemMutantTests
{
    [Theory]
    [InlineData(Mutant.DeniedByTheNewestVoters, "lost-under-older-voters")]
    [InlineData(Mutant.MarkedMemberCounts, "marked-takes-no-seat")]
    [InlineData(Mutant.MinorityPlans, "split-with-an-unsafe-tail")]
    [InlineData(Mutant.OneWayLinksIgnored, "not-everybody-hears-everybody")]
    [InlineData(Mutant.OrderedBehindConfiguration, "change-ends-its-epoch")]
    [InlineData(Mutant.WordUngated, "words-wait-for-the-disk")]
    public void Is_caught_by_a_transcript(Mutant mutant, string scenario)
    {
        TotemScenarioTests.PlayWhole(scenario);
        Assert.Throws<InvalidOperationException>(() => With(mutant, () => TotemScenarioTests.PlayWhole(scenario)));
    }

    /// <summary>The number is a seed that was seen to catch it; worlds change, so some hundred after it are tried as well.</summary>
    [Theory]
    [InlineData(Mutant.AruRaisedByAnybody, 22)]
    [InlineData(Mutant.SafeOnOneVisit, 5)]
    [InlineData(Mutant.DiscardOnOneVisit, 0)]
    [InlineData(Mutant.CommitCopyTaken, 0)]
    [InlineData(Mutant.WindowUnsigned, 56)]
    [InlineData(Mutant.InstalledBeforeAllTold, 0)]
    [InlineData(Mutant.OnlyOwnHolesCount, 0)]
    [InlineData(Mutant.DeliveredOverHoles, 0)]
    public void Is_caught_by_a_world_of_rings(Mutant mutant, int from) => IsCaught(mutant, from, seed => RingWorld.Run(seed));

    [Theory]
    [InlineData(Mutant.RingNumberForgotten, 73)]
    [InlineData(Mutant.RingNumberRollsBack, 573)]
    [InlineData(Mutant.LongestLogIsBest, 245)]
    [InlineData(Mutant.MarkedLogIsBest, 235)]
    [InlineData(Mutant.ReceivedCountsAsHeld, 0)]
    [InlineData(Mutant.OneHolderDecides, 0)]
    [InlineData(Mutant.EpochBeforeItsLog, 0)]
    [InlineData(Mutant.ReadAnsweredLocally, 0)]
    [InlineData(Mutant.ReadAfterHalfARotation, 0)]
    [InlineData(Mutant.ProvenByReceipt, 598)]
    [InlineData(Mutant.OldSupplyTaken, 20)]
    [InlineData(Mutant.VotersOfAWordKept, 5)]
    public void Is_caught_by_a_world_of_logs(Mutant mutant, int from) => IsCaught(mutant, from, seed => PrimaryWorld.Run(seed));

    private static void IsCaught(Mutant mutant, int from, Action<ulong> run)
    {
        for (ulong seed = (ulong)from; seed < (ulong)from + 2_000; seed++)
        {
            if (Record.Exception(() => With(mutant, () => run(seed))) is null)
                continue;
            run(seed); // and the true code passes
            return;
        }
        Assert.Fail($"{mutant} survived 2,000 seeds");
    }

    private static void With(Mutant mutant, Action play)
    {
        Mutants.Planted = mutant;
        try
        {
            play();
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
