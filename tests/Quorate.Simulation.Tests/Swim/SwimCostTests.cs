using Quorate.Simulation.Swim;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Swim;

/// <summary>Checks the metrics that docs/internals/protocols/gossip.md states, with 200 members in simulated time.</summary>
[Trait("Tier", "Slow")]
public class SwimCostTests(ITestOutputHelper output)
{
    private const long Second = 1_000_000;

    private static SwimWorld Of(int peers, SwimFaultProfile faults, ulong seed)
    {
        var prng = new Prng(seed);
        var plan = new SwimPlan(ref prng)
        {
            Peers = peers,
            FaultProfile = faults,
            Loss = 0,
            DelayMicros = 2_000,
        };
        var world = new SwimWorld(seed, new SimOptions { World = WorldKind.Swim }, plan);
        world.Form();
        return world;
    }

    [Fact]
    public void All_of_200_members_learn_of_a_death_within_five_seconds()
    {
        var world = Of(200, SwimFaultProfile.Calm, 1);
        var times = new List<long>();
        for (int i = 0; i < (int)Amounts.Of(1, 8); i++)
        {
            world.RunFor(2 * Second + i * 77_000);
            var gone = world.Nodes[10 + i * 20];
            gone.End();
            while (!world.Oracle.AllKnowEndOf(gone))
                world.RunFor(20_000);
            times.Add((world.Schedule.NowMicros - gone.EndedAt) / 1000);
        }
        times.Sort();
        output.WriteLine($"milliseconds until all members know: {string.Join(", ", times)}");
        Assert.True(times[^1] < 5_000, $"{times[^1]} ms");
    }

    [Fact]
    public void One_of_200_members_sends_less_than_five_kilobytes_per_second()
    {
        var world = Of(200, SwimFaultProfile.Calm, 2);
        int idleSeconds = (int)Amounts.Of(2, 20),
            busySeconds = (int)Amounts.Of(6, 20);
        world.RunFor(idleSeconds / 2 * Second);
        long before = world.Bytes;
        world.RunFor(idleSeconds * Second);
        long quiet = (world.Bytes - before) / idleSeconds / 200;
        before = world.Bytes;
        for (int i = 0; i < busySeconds; i++) // each member's load changes every second, and a member dies every other second
        {
            if (i % 2 == 0)
                world.Nodes[20 + i].End();
            foreach (var node in world.Nodes)
                if (node.IsUp)
                    node.Change(node.Core.State.Own.Properties! with { Load = (byte)(i + node.Number) });
            world.RunFor(Second);
        }
        long busy = (world.Bytes - before) / busySeconds / 200;
        output.WriteLine($"bytes per second and member: {quiet} when idle, {busy} with a death every other second and changing loads");
        Assert.True(busy < 5_000, $"{busy} bytes per second");
    }
}
