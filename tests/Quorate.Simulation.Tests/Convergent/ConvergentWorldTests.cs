namespace Quorate.Simulation.Tests.Convergent;

/// <summary>Worlds of data that every member changes at once.</summary>
public class ConvergentWorldTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Convergent };

    [Fact]
    public void Seeds_hold_every_promise()
    {
        for (ulong seed = 1; seed <= Amounts.Of(60, 20_000); seed++)
        {
            var outcome = SimRun.Run(seed, s_options);
            Assert.True(
                outcome.Broken is null,
                $"{outcome.Broken} is broken; to see it again: ./quorate sim --protocol gossip --seed {seed}\n{outcome.Detail}"
            );
        }
    }

    [Fact]
    public void The_same_seed_is_the_same_world()
    {
        for (ulong seed = 1; seed <= 10; seed++)
            Assert.Equal(SimRun.Run(seed, s_options).Hash, SimRun.Run(seed, s_options with { Line = _ => { } }).Hash);
    }
}
