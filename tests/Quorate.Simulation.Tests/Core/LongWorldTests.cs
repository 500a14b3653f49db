namespace Quorate.Simulation.Tests.Core;

/// <summary>Long calm worlds and busy ones, of three and five members: every promise holds, and they are what they are called.</summary>
public class LongWorldTests
{
    [Theory]
    [InlineData(3), InlineData(5)]
    public void Calm_worlds_hold_every_promise_at_a_hundred_operations_a_second(int members)
    {
        var outcome = SimRun.Run(
            (ulong)members,
            new SimOptions
            {
                World = WorldKind.Calm,
                Members = members,
                FaultMicros = 60_000_000,
            }
        );
        Assert.True(outcome.Broken is null, $"{outcome.Broken}: {outcome.Detail}");
        Assert.InRange(outcome.Operations / (outcome.SimulatedMicros / 1e6), 60, 130);
    }

    [Theory]
    [InlineData(3), InlineData(5)]
    public void Busy_worlds_hold_every_promise(int members)
    {
        var outcome = SimRun.Run(
            (ulong)members,
            new SimOptions
            {
                World = WorldKind.Busy,
                Members = members,
                FaultMicros = 400_000,
            }
        );
        Assert.True(outcome.Broken is null, $"{outcome.Broken}: {outcome.Detail}");
        Assert.True(outcome.Operations > 10_000, $"{outcome.Operations} operations: not busy at all");
    }
}
