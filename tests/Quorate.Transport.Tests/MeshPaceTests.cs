using Quorate.Transport.Tests.World;

namespace Quorate.Transport.Tests;

/// <summary>Large messages wait while a peer has much to read, so that heartbeats and votes do not stand behind them.</summary>
public class MeshPaceTests
{
    private const long Second = 1_000_000;
    private const int Large = 100_000;
    private static readonly ReplicaId s_peer = new(2);

    private static void SendLarge(MemoryMember member)
    {
        member.Mesh.Begin(s_peer, FrameKind.Protocol)!.Take(Large).Clear();
        member.Mesh.End(s_peer);
        member.Touch();
    }

    [Theory]
    [InlineData(12_500, 20_000_000)] // 100 Mbit/s
    [InlineData(125_000, 200_000_000)] // 1 Gbit/s
    public void Heartbeats_pass_what_is_large_and_the_link_is_used(int bytesAMilli, long toSend)
    {
        var (world, members) = MemoryWorld.Three(3);
        world.Run(Second);
        world.BytesAMilli = bytesAMilli;
        long began = world.Now,
            sent = 0;
        var beats = new List<long>();
        while (sent < toSend)
        {
            for (; sent < toSend && !members[0].Mesh.IsBusy(s_peer); sent += Large)
                SendLarge(members[0]);
            if (beats.Count == 0 || world.Now - beats[^1] >= 25_000)
            {
                beats.Add(world.Now);
                Assert.True(members[0].Send(2, "beat"));
            }
            world.Run(1_000);
            Assert.True(world.Now - began < 10 * Second, $"only {sent} bytes were sent");
        }
        world.Run(Second / 2);
        var late = members[1].Frames.Where(f => f.Body.Length < 10).Zip(beats, (frame, at) => frame.At - at).ToArray();
        Assert.Equal(beats.Count, late.Length);
        Assert.True(late.Max() < 110_000, $"a heartbeat came {late.Max()} us late");
        Assert.InRange(world.Now - began, 0, (toSend / bytesAMilli * 1_300) + (Second / 2)); // within 30 % of what the link carries
    }

    [Fact]
    public void A_peer_that_reads_at_once_is_never_busy()
    {
        var (world, members) = MemoryWorld.Three(4);
        world.Run(Second);
        for (int i = 0; i < 200; i++)
        {
            Assert.False(members[0].Mesh.IsBusy(s_peer));
            SendLarge(members[0]);
            world.Run(3_000);
        }
    }

    [Fact]
    public void A_new_link_begins_with_nothing_unread()
    {
        var (world, members) = MemoryWorld.Three(5);
        world.Run(Second);
        members[1].Pause();
        for (int i = 0; !members[0].Mesh.IsBusy(s_peer); i++)
        {
            Assert.True(i < 100, "a peer that reads nothing is not busy after 10 MB");
            SendLarge(members[0]);
        }
        world.Run(Second);
        Assert.True(members[0].Mesh.IsBusy(s_peer));
        members[1].Kill();
        world.Run(Second);
        members[1].Restart();
        members[1].Know(members);
        world.Run(Second);
        Assert.True(members[0].Mesh.IsUp(s_peer));
        Assert.False(members[0].Mesh.IsBusy(s_peer));
    }
}
