#if MUTANTS
using Quorate.Simulation.Fencing;
using Xunit.Sdk;

namespace Quorate.Simulation.Tests.Fencing;

/// <summary>Plants each bug in the rules of primitives.md §4, and requires that a test or the simulation detects it.</summary>
[Trait("Category", "Mutants")]
public class MutantTests(Xunit.Abstractions.ITestOutputHelper output)
{
    [Theory]
    [InlineData(Mutant.FenceJudgedByOtherLog, "RightfulHolderPasses", 1)]
    [InlineData(Mutant.FenceTokenTrusted, "RightfulHolderPasses", 1)]
    [InlineData(Mutant.FenceDroppedUnheard, "StaleHolderRefused", 2)]
    [InlineData(Mutant.TrimmedMarksForgotten, "StaleHolderRefused", 1)]
    public void The_simulation_finds_a_planted_bug(Mutant mutant, string invariant, ulong recordedSeed)
    {
        var (seed, violation) = PlantedBug.AssertFailsFromSeed(
            mutant,
            recordedSeed,
            maxSeeds: 20,
            seed => new FenceSimulation("raft", seed, limitsBytes: mutant == Mutant.TrimmedMarksForgotten).Run(),
            static e => e is BreachException
        );
        output.WriteLine($"{mutant}: seed {seed}");
        Assert.Contains(invariant, violation.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_test_finds_a_floor_that_is_read_without_a_read_index() =>
        PlantedBug.AssertCaught<XunitException>(Mutant.FenceFloorUnsynced, static () =>
            new PartitionReadsTests().A_follower_reads_only_after_its_leader_has_answered()
        );

    [Fact]
    public void A_test_finds_an_unreachable_lock_that_is_reported_as_lost() =>
        PlantedBug.AssertCaught<XunitException>(Mutant.FenceUnreachableIsLost, static () =>
            new RemoteLockTests().An_unreachable_lock_makes_only_unconfirmed_fences_unavailable()
        );

    [Fact]
    public void A_test_finds_a_bare_name_that_means_only_the_default_group() =>
        PlantedBug.AssertCaught<XunitException>(Mutant.BareFenceIsDefault, static () =>
            new RemoteLockTests().A_name_without_its_group_has_the_same_mark_whichever_partition_is_ahead(0)
        );
}
#endif
