using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

/// <summary>Large messages wait while a peer has many unread bytes, so that they do not delay heartbeats and votes.</summary>
public class MeshPaceTests
{
    private const long Second = 1_000_000;
    private const int Large = 100_000;
    private static readonly ReplicaId s_peer = new(2);

    private static void SendLarge(SimulatedMember member)
    {
        member.Mesh.Begin(s_peer, FrameKind.Protocol)!.Take(Large).Clear();
        member.Mesh.End(s_peer);
        member.Wake();
    }

    [Fact, Trait("Tier", "Slow")]
    public void Heartbeats_overtake_large_messages_while_the_bandwidth_is_used() => AssertHeartbeatsOvertake(12_500, 20_000_000); // 100 Mbit/s

    [Fact, Trait("Tier", "Full")]
    public void Heartbeats_overtake_large_messages_on_a_gigabit_link() => AssertHeartbeatsOvertake(125_000, 200_000_000);

    private static void AssertHeartbeatsOvertake(int bytesPerMillisecond, long toSend)
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(3);
        network.Run(Second);
        network.BytesPerMillisecond = bytesPerMillisecond;
        long began = network.Now,
            sent = 0;
        var heartbeats = new List<long>();
        while (sent < toSend)
        {
            for (; sent < toSend && !members[0].Mesh.IsBusy(s_peer); sent += Large)
                SendLarge(members[0]);
            if (heartbeats.Count == 0 || network.Now - heartbeats[^1] >= 25_000)
            {
                heartbeats.Add(network.Now);
                Assert.True(members[0].Send(2, "heartbeat"));
            }
            network.Run(1_000);
            members[1].Frames.RemoveAll(static f => f.Body.Length == Large); // keeping them would take 200 MB
            Assert.True(network.Now - began < 10 * Second, $"only {sent} bytes were sent");
        }
        network.Run(Second / 2);
        var late = members[1].Frames.Where(f => f.Body.Length < 10).Zip(heartbeats, (frame, at) => frame.At - at).ToArray();
        Assert.Equal(heartbeats.Count, late.Length);
        Assert.True(late.Max() < 110_000, $"a heartbeat came {late.Max()} us late");
        Assert.InRange(network.Now - began, 0, (toSend / bytesPerMillisecond * 1_300) + (Second / 2)); // within 30% of the link's bandwidth
    }

    [Fact]
    public void A_peer_that_reads_at_once_is_never_busy()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(4);
        network.Run(Second);
        for (int i = 0; i < 200; i++)
        {
            Assert.False(members[0].Mesh.IsBusy(s_peer));
            SendLarge(members[0]);
            network.Run(3_000);
        }
    }

    [Fact]
    public void A_new_link_begins_without_unread_bytes()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(5);
        network.Run(Second);
        members[1].Pause();
        for (int i = 0; !members[0].Mesh.IsBusy(s_peer); i++)
        {
            Assert.True(i < 100, "a peer that reads nothing is not busy after 10 MB");
            SendLarge(members[0]);
        }
        network.Run(Second);
        Assert.True(members[0].Mesh.IsBusy(s_peer));
        members[1].Kill();
        network.Run(Second);
        members[1].Restart();
        members[1].SetPeers(members);
        network.Run(Second);
        Assert.True(members[0].Mesh.IsUp(s_peer));
        Assert.False(members[0].Mesh.IsBusy(s_peer));
    }
}
