#if MUTANTS
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Fencing;

/// <summary>Plants each bug in the rules of primitives.md §4 and requires that a test which passes without it fails.</summary>
[Trait("Category", "Mutants")]
public class MutantTests
{
    [Theory]
    [InlineData(Mutant.FenceJudgedByOtherLog, "RightfulHolderPasses")]
    [InlineData(Mutant.FenceTokenTrusted, "RightfulHolderPasses")]
    [InlineData(Mutant.FenceFloorUnsynced, "RightfulHolderPasses")]
    [InlineData(Mutant.FenceDroppedUnheard, "StaleHolderRefused")]
    public void The_simulation_finds_a_planted_bug(Mutant mutant, string invariant) => With(mutant, () =>
        {
            var breach = Assert.Throws<BreachException>(() =>
            {
                for (ulong seed = 1; seed <= 20; seed++)
                    new Simulation.Fencing.FenceSimulation("raft", seed).Run();
            });
            Assert.Contains(invariant, breach.Message, StringComparison.Ordinal);
        });

    [Fact]
    public void A_test_finds_an_unreachable_lock_that_is_reported_as_lost() =>
        With(Mutant.FenceUnreachableIsLost, () =>
            Assert.ThrowsAny<XunitException>(new RemoteLockTests().An_unreachable_lock_makes_only_unconfirmed_fences_unavailable)
        );

    [Fact]
    public void A_test_finds_a_bare_name_that_means_only_the_default_group() =>
        With(Mutant.BareFenceIsDefault, () =>
            Assert.ThrowsAny<XunitException>(() =>
                new RemoteLockTests().A_name_without_its_group_has_the_same_mark_whichever_partition_is_ahead(0)
            )
        );

    private static void With(Mutant mutant, Action test)
    {
        Mutants.Planted = mutant;
        try
        {
            test();
        }
        finally
        {
            Mutants.Planted = Mutant.None;
        }
    }
}
#endif
