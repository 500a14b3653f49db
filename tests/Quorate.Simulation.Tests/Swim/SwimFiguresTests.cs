using Quorate.Simulation.Swim;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Swim;

/// <summary>The figures that README.md of Gossip states, measured in worlds of 200, in simulated time.</summary>
[Trait("Tier", "Slow")]
public class SwimFiguresTests(ITestOutputHelper output)
{
    private const long Second = 1_000_000;

    private static SwimWorld Of(int peers, SwimFaultProfile weather, ulong seed)
    {
        var prng = new Prng(seed);
        var plan = new SwimPlan(ref prng)
        {
            Peers = peers,
            FaultProfile = weather,
            Loss = 0,
            DelayMicros = 2_000,
        };
        var world = new SwimWorld(seed, new SimOptions { World = WorldKind.Swim }, plan);
        world.Form();
        return world;
    }

    [Fact]
    public void All_of_200_know_of_a_death_within_five_seconds()
    {
        var world = Of(200, SwimFaultProfile.Calm, 1);
        var times = new List<long>();
        for (int i = 0; i < 8; i++)
        {
            world.RunFor(2 * Second + i * 77_000);
            var gone = world.Nodes[10 + i * 20];
            gone.End();
            while (!world.Oracle.AllKnowEndOf(gone))
                world.RunFor(20_000);
            times.Add((world.Schedule.NowMicros - gone.EndedAt) / 1000);
        }
        times.Sort();
        output.WriteLine($"milliseconds until all know: {string.Join(", ", times)}");
        Assert.True(times[^1] < 5_000, $"{times[^1]} ms");
    }

    [Fact]
    public void A_member_of_200_sends_less_than_five_kilobytes_a_second()
    {
        var world = Of(200, SwimFaultProfile.Calm, 2);
        world.RunFor(10 * Second);
        long before = world.Bytes;
        world.RunFor(20 * Second);
        long quiet = (world.Bytes - before) / 20 / 200;
        before = world.Bytes;
        for (int i = 0; i < 20; i++) // somebody's load changes all the time, and somebody dies every other second
        {
            if (i % 2 == 0)
                world.Nodes[20 + i].End();
            foreach (var node in world.Nodes)
                if (node.IsUp)
                    node.Change(node.Core.State.Own.Properties! with { Load = (byte)(i + node.Number) });
            world.RunFor(Second);
        }
        long busy = (world.Bytes - before) / 20 / 200;
        output.WriteLine($"bytes a second and member: {quiet} when nothing happens, {busy} with a death every other second and new loads");
        Assert.True(busy < 5_000, $"{busy} bytes a second");
    }
}
