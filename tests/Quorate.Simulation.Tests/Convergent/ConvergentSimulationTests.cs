namespace Quorate.Simulation.Tests.Convergent;

/// <summary>Runs the simulation of convergent data that all members change concurrently.</summary>
[Trait("Tier", "Slow")]
public class ConvergentSimulationTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Convergent };

    [Fact]
    public void All_invariants_hold()
    {
        for (ulong seed = 1; seed <= Amounts.Of(5, 20_000); seed++)
            SeededRun.AssertPasses(seed, s_options);
    }

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 10); seed++)
            Assert.Equal(SimRun.Run(seed, s_options).Hash, SimRun.Run(seed, s_options with { Line = _ => { } }).Hash);
    }
}
