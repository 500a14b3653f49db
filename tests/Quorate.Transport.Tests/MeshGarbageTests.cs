using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

/// <summary>Checks how the mesh handles bytes from programs that are not members, and frames that were damaged in transit.</summary>
public sealed class MeshGarbageTests
{
    private const long Second = 1_000_000;

    private sealed class SilentOwner : IConnectionOwner
    {
        public bool Closed { get; private set; }

        public void OnConnected(Connection connection) { }

        public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes) => bytes.Length;

        public void OnClosed(Connection connection, CloseReason reason) => Closed = true;
    }

    private static (SimulatedNetwork, SimulatedMember Target, SimulatedMember Stranger) CreatePair()
    {
        var network = new SimulatedNetwork(1);
        return (network, network.Add(1, 101), network.Add(9, 109));
    }

    private static SilentOwner SendRaw(SimulatedNetwork network, SimulatedMember stranger, byte[] bytes)
    {
        var owner = new SilentOwner();
        var connection = stranger.Connect("m1:1", owner);
        network.Run(Second / 10);
        connection.Output.Bytes(bytes);
        connection.Flush();
        network.Run(Second / 10);
        return owner;
    }

    public static TheoryData<byte[]> Garbage =>
        new()
        {
            "GET / HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray(),
            new byte[] { 0, 0, 0, 0, 0, 0, 0, 0 },
            new byte[] { 255, 255, 255, 255 },
            new byte[] { 5, 0, 0, 0, 1, 2, 3, 4, 8, 1, 2, 3, 4 },
            new byte[] { 0, 0, 0, 45, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0 },
        };

    [Theory]
    [MemberData(nameof(Garbage))]
    public void A_connection_that_sends_garbage_is_closed_and_logged_once(byte[] bytes)
    {
        var (network, target, stranger) = CreatePair();
        for (int i = 0; i < 5; i++)
            Assert.True(SendRaw(network, stranger, bytes).Closed);
        Assert.Contains("sent unrecognized data", Assert.Single(target.LogLines));
        Assert.Equal(5, target.Mesh.Refusals);
    }

    [Fact]
    public void A_connection_without_a_handshake_is_closed_after_5_seconds()
    {
        var (network, target, stranger) = CreatePair();
        var owner = SendRaw(network, stranger, [3]);
        network.Run(4 * Second);
        Assert.False(owner.Closed);
        network.Run(Second);
        Assert.True(owner.Closed);
        Assert.Contains("sent no handshake", Assert.Single(target.LogLines));
        Assert.Equal(1, target.Mesh.Refusals);
    }

    [Fact]
    public void The_number_of_pending_handshakes_is_limited()
    {
        var (network, _, stranger) = CreatePair();
        var owners = Enumerable.Range(0, LinkLimits.MaxPendingHandshakes + 10).Select(_ => new SilentOwner()).ToArray();
        foreach (var owner in owners)
            stranger.Connect("m1:1", owner);
        network.Run(Second);
        Assert.Equal(10, owners.Count(owner => owner.Closed));
    }

    [Fact]
    public void A_damaged_frame_closes_only_its_link_and_the_link_recovers()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(11);
        network.Run(Second);
        members[1].Send(1, "good");
        network.Run(Second / 10);
        // The bytes of n2's next frame are damaged before they leave.
        members[1].Mesh.Begin(new ReplicaId(1), FrameKind.Protocol)!.Bytes("damaged"u8);
        members[1].Mesh.End(new ReplicaId(1));
        foreach (var connection in network.Connections)
            if (connection.Member == members[1] && connection.Output.Length > 0)
                connection.Output.WrittenMutable[^1] ^= 4;
        members[1].Wake();
        network.Run(Second);
        Assert.Single(members[0].Frames);
        Assert.Contains("member 2: sent a frame with a bad checksum", Assert.Single(members[0].LogLines));
        Assert.DoesNotContain("down n3", members[0].Events);
        Assert.True(MeshLinkTests.AllUp(members));
        members[1].Send(1, "good again");
        network.Run(Second);
        Assert.Equal(2, members[0].Frames.Count);
    }

    [Fact]
    public void An_intact_frame_that_its_receiver_cannot_decode_is_counted_and_closes_its_link()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(12);
        network.Run(Second);
        members[0].CanRead = body => !body.AsSpan().SequenceEqual("of another protocol"u8);
        members[1].Send(1, "of another protocol");
        network.Run(Second);
        Assert.Equal(1, members[0].Mesh.Refusals);
        Assert.Contains("down n2", members[0].Events);
        Assert.DoesNotContain("down n3", members[0].Events);
        Assert.Contains("member 2: sent an invalid frame of kind", Assert.Single(members[0].LogLines));
        members[1].Send(1, "of this one");
        network.Run(Second);
        Assert.Equal(2, members[0].Frames.Count);
    }
}
