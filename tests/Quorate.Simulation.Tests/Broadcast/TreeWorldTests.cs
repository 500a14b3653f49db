using Quorate.Simulation.Broadcast;

namespace Quorate.Simulation.Tests.Broadcast;

/// <summary>Worlds of members that publish to each other.</summary>
public class TreeWorldTests
{
    private static readonly SimOptions s_options = new() { World = WorldKind.Tree, FaultMicros = 2_000_000 };

    [Fact]
    public void Seeds_hold_every_promise()
    {
        for (ulong seed = 1; seed <= Amounts.Of(20, 1_000); seed++)
        {
            var outcome = SimRun.Run(seed, s_options);
            string again = $"./quorate sim --world tree --fault-seconds 2 --seed {seed}";
            Assert.True(outcome.Broken is null, $"{outcome.Broken} is broken: {outcome.Detail}\nto see it again: {again}");
        }
    }

    [Fact]
    public void The_same_seed_is_the_same_world()
    {
        for (ulong seed = 1; seed <= 4; seed++)
            Assert.Equal(SimRun.Run(seed, s_options).Hash, SimRun.Run(seed, s_options with { Line = _ => { } }).Hash);
    }

    // What the worlds are there for must happen in them: else they prove nothing.
    [Fact]
    public void Links_are_full_and_messages_are_asked_for_and_come_twice()
    {
        long refused = 0,
            grafts = 0,
            prunes = 0;
        for (ulong seed = 1; seed <= 15; seed++)
        {
            var world = new TreeWorld(seed, s_options);
            world.Run();
            (refused, grafts, prunes) = (refused + world.Refused, grafts + world.Grafts, prunes + world.Prunes);
        }
        Assert.All([refused, grafts, prunes], static count => Assert.True(count >= 20, $"{count}"));
    }
}
