using Quorate.Simulation.Broadcast;
using Xunit.Abstractions;

namespace Quorate.Simulation.Tests.Broadcast;

/// <summary>Checks the costs that the README of Broadcast states, in simulated time.</summary>
public class BroadcastCostTests(ITestOutputHelper output)
{
    private const long Second = 1_000_000;

    /// <summary>Payloads have 100 bytes. Each message is counted with 66 more bytes for IP, TCP, TLS and framing.</summary>
    [Theory, Trait("Tier", "Slow")]
    [InlineData(3, 0, 2, 450)]
    [InlineData(9, 0, 8, 1_800)]
    [InlineData(50, 0, 68, 13_000)]
    [InlineData(9, 1, 16, 2_800)] // two members cannot reach each other
    public void A_broadcast_costs_little_more_than_one_frame_per_receiver(int members, int cuts, int mostFrames, int mostBytes)
    {
        var prng = new Prng(1);
        var plan = new TreePlan(ref prng)
        {
            Members = members,
            DelayMicros = 1_000,
            Capacity = 1_000,
            Options = new(),
            PayloadBytes = 100,
        };
        var world = new TreeWorld(1, new SimOptions { World = WorldKind.Tree }, plan);
        world.Form();
        if (cuts > 0)
            world.CutPair(1, 2);
        world.RunFor(3 * Second);
        world.PublishAll(2);
        world.RunFor(Second);
        var (frames, bytes, payloads) = (world.Frames, world.Bytes, world.Payloads);
        world.Oracle.LongestMillis = 0;
        const int Times = 4;
        world.PublishAll(Times);
        world.RunFor(Second);
        double messages = Times * members;
        double framesEach = (world.Frames - frames) / messages,
            bytesEach = (world.Bytes - bytes) / messages;
        double payloadsEach = (world.Payloads - payloads) / messages;
        output.WriteLine(
            $"{members} members, {cuts} pairs cut: {framesEach:0.0} frames, {payloadsEach:0.0} of them with the payload, "
                + $"{bytesEach:0} bytes per message; {world.Oracle.LongestMillis:0.0} ms until the last member received it"
        );
        Assert.InRange(framesEach, members - 1, mostFrames);
        Assert.InRange(bytesEach, 0, mostBytes);
    }
}
