using Quorate.Simulation.Broadcast;

namespace Quorate.Simulation.Tests.Broadcast;

/// <summary>Runs the simulation of members that broadcast to each other.</summary>
[Trait("Tier", "Slow")]
public class BroadcastSimulationTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Tree, FaultMicros = 2_000_000 };

    [Fact]
    public void All_invariants_hold()
    {
        for (ulong seed = 1; seed <= Amounts.Of(3, 1_000); seed++)
            SeededRun.AssertPasses(seed, s_options);
    }

    [Fact]
    public void The_same_seed_produces_the_same_run()
    {
        for (ulong seed = 1; seed <= Amounts.Of(1, 4); seed++)
            Assert.Equal(SimRun.Run(seed, s_options).Hash, SimRun.Run(seed, s_options with { Line = _ => { } }).Hash);
    }

    // The seeds prove nothing unless these events occur in them.
    [Fact]
    public void The_seeds_cause_full_links_and_grafts_and_prunes()
    {
        long refused = 0,
            grafts = 0,
            prunes = 0;
        foreach (ulong seed in SeedRange.Sample(1, 15, chosen: [10, 11, 12]))
        {
            var world = new TreeWorld(seed, s_options);
            world.Run();
            (refused, grafts, prunes) = (refused + world.Refused, grafts + world.Grafts, prunes + world.Prunes);
        }
        Assert.All([refused, grafts, prunes], static count => Assert.True(count >= 20, $"{count}"));
    }
}
