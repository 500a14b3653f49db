namespace Quorate.Simulation.Tests.Core;

/// <summary>Checks that the long-running calm and busy simulations keep all invariants and have the load that their names imply.</summary>
[Trait("Tier", "Slow")]
public class LongSimulationTests
{
    [Theory]
    [InlineData(3), FullData(5)]
    public void A_calm_simulation_keeps_all_invariants_at_about_100_operations_per_second(int members)
    {
        var outcome = SeededRun.AssertPasses(
            (ulong)members,
            new SimOptions
            {
                World = WorldKind.Calm,
                Members = members,
                FaultMicros = 60_000_000,
            }
        );
        Assert.InRange(outcome.Operations / (outcome.SimulatedMicros / 1e6), 60, 130);
    }

    [Theory]
    [InlineData(3), FullData(5)]
    public void A_busy_simulation_keeps_all_invariants(int members)
    {
        var outcome = SeededRun.AssertPasses(
            (ulong)members,
            new SimOptions
            {
                World = WorldKind.Busy,
                Members = members,
                FaultMicros = 400_000,
            }
        );
        Assert.True(outcome.Operations > 10_000, $"only {outcome.Operations} operations were executed");
    }
}
