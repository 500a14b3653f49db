namespace Quorate.Simulation.Tests.Typed;

/// <summary>Runs the token bucket and the bounded cache of the ASP.NET Core adapters under random faults.</summary>
[Trait("Tier", "Slow")]
public class AdapterSimulationTests
{
    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos"), FullData("totem"), FullData("pbft")]
    public void Tokens_and_invalidations_are_exact_under_faults(string protocol)
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 30); seed++)
            if (seed % 7 != 0) // those seeds fill the memory
                Run(protocol, seed);
    }

#if MUTANTS
    [Theory, Trait("Category", "Mutants")]
    [InlineData(nameof(Mutant.TokensAddedTwice), "TokensExact")]
    [InlineData(nameof(Mutant.EvictedTagForgotten), "InvalidationKept")]
    public void A_planted_bug_is_caught(string bug, string invariant) =>
        PlantedBug.AssertFails(Enum.Parse<Mutant>(bug), () => Run("raft", 1), e => e.Message.Contains(invariant, StringComparison.Ordinal));
#endif

    private static void Run(string protocol, ulong seed)
    {
        var options = new SimOptions
        {
            World = WorldKind.Typed,
            Protocol = protocol,
            HasAdapters = true,
        };
#if MUTANTS
        options = options with { Mutant = Mutants.Planted };
#endif
        var outcome = SimRun.Run(seed, options);
        Assert.True(outcome.Broken is null, $"{outcome.Broken} with {protocol}, seed {seed}: {outcome.Detail}");
    }
}
