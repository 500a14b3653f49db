using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

/// <summary>Checks which peers and frames a group with keys refuses (pbft.md §17 H11).</summary>
public sealed class MeshSealedTests
{
    private const long Second = 1_000_000;

    private static void AssertRefused(SimulatedNetwork network, SimulatedMember honest, SimulatedMember stranger, string expected)
    {
        honest.SetPeers(stranger);
        stranger.SetPeers(honest);
        network.Run(20 * Second);
        Assert.False(honest.Mesh.IsUp(stranger.Mesh.Identity.Self));
        Assert.False(stranger.Mesh.IsUp(honest.Mesh.Identity.Self));
        Assert.Empty(honest.Frames);
        Assert.Contains(honest.LogLines, line => line.Contains(expected, StringComparison.Ordinal));
        Assert.Equal(honest.LogLines.Count, honest.LogLines.Distinct().Count());
        Assert.InRange(honest.LogLines.Count, 1, 3);
        Assert.True(honest.Mesh.Refusals > 1);
    }

    [Fact]
    public void A_member_of_another_group_is_refused()
    {
        var network = new SimulatedNetwork(1);
        AssertRefused(
            network,
            network.Add(1, 101, keys: network.NewGroup()),
            network.Add(2, 102, keys: network.NewGroup()),
            "its key does not match the key that this cluster lists for member 2"
        );
    }

    [Fact]
    public void A_member_without_keys_is_refused()
    {
        var network = new SimulatedNetwork(2);
        var (honest, plain) = (network.Add(1, 101, keys: network.NewGroup()), network.Add(2, 102));
        AssertRefused(network, honest, plain, "it was started without keys, but member 1 requires them");
        Assert.Contains(plain.LogLines, line => line.Contains("it was started with keys, but member 2 was not", StringComparison.Ordinal));
    }

    /// <summary>
    /// A stranger copies a member's card from a handshake. The card is valid, but the stranger cannot seal frames without the private key.
    /// </summary>
    [Fact]
    public void A_peer_with_a_stolen_card_is_refused()
    {
        var network = new SimulatedNetwork(3);
        var registry = new CardRegistry();
        SimulatedKeys Own(SimulatedMember member, MeshIdentity identity) => new(network, registry, identity, member.Wake);
        var honest = network.Add(1, 101, keys: Own);
        var victim = network.Add(2, 102, keys: Own);
        victim.Kill();
        AssertRefused(
            network,
            honest,
            network.Add(2, 102, address: "thief:1", keys: (member, identity) =>
                new SimulatedKeys(network, registry, identity, member.Wake, stolen: victim.Keys!.Card)
            ),
            "cannot prove that it holds the key"
        );
        Assert.Empty(honest.Events);
    }

    [Fact]
    public void A_member_with_a_replaced_directory_is_refused()
    {
        var network = new SimulatedNetwork(4);
        var keys = network.NewGroup();
        var honest = network.Add(1, 101, keys: keys);
        honest.OnlyAdmits = 202;
        AssertRefused(network, honest, network.Add(2, 102, keys: keys), "this cluster lists a different data directory for member 2");
    }

    /// <summary>A replaced member that is still connected must not keep its successor out, and gets no new link.</summary>
    [Fact]
    public void A_successor_is_admitted_while_the_replaced_member_is_still_sending()
    {
        var network = new SimulatedNetwork(8);
        var keys = network.NewGroup();
        SimulatedMember honest = network.Add(1, 101, keys: keys),
            former = network.Add(2, 102, keys: keys),
            successor = network.Add(2, 202, address: "new:1", keys: keys);
        honest.SetPeers(former);
        former.SetPeers(honest);
        former.BeforePoll = () => former.Send(1, "old");
        network.Run(Second);
        Assert.True(honest.Mesh.IsUp(new ReplicaId(2)));
        honest.OnlyAdmits = 202;
        honest.SetPeers(successor);
        honest.Wake();
        successor.SetPeers(honest);
        successor.Wake();
        honest.Frames.Clear();
        successor.BeforePoll = () => successor.Send(1, "new");
        network.Run(5 * Second);
        Assert.True(honest.Mesh.IsUp(new ReplicaId(2)));
        Assert.True(successor.Mesh.IsUp(new ReplicaId(1)));
        Assert.False(former.Mesh.IsUp(new ReplicaId(1)));
        Assert.NotEmpty(honest.Frames);
        Assert.All(honest.Frames, f => Assert.Equal(202UL, f.From.Directory));
        Assert.Equal(1, successor.Events.Count(text => text.StartsWith("up", StringComparison.Ordinal)));
    }

    /// <summary>Changes, repeats or drops the next frame, and keeps its checksum valid.</summary>
    private static void Tamper(SimulatedConnection connection, ulong how)
    {
        var output = connection.Output;
        if (output.Length == 0)
            return;
        connection.BeforeSend = null;
        int size = Frame.HeaderBytes + BitConverter.ToInt32(output.Written);
        byte[] first = output.Written[..size].ToArray();
        switch (how % 4)
        {
            case 0:
                first[size - 1 - (int)(how / 4 % (ulong)(size - Frame.HeaderBytes - 1))] ^= 1;
                break; // changed body
            case 1:
                first[Frame.HeaderBytes] = (byte)FrameKind.Session;
                break; // changed kind
            case 2:
                output.Bytes(first);
                return; // repeated
            case 3:
                output.Consume(size);
                return; // dropped
        }
        BitConverter.TryWriteBytes(first.AsSpan(4), Crc32C.Of(first.AsSpan(Frame.HeaderBytes)));
        first.CopyTo(output.WrittenMutable);
    }

    [Fact]
    public void Changed_repeated_or_dropped_frames_close_the_link_and_are_not_delivered()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(5, withKeys: true);
        network.Run(Second);
        int sent = 0;
        members[0].BeforePoll = () => members[0].Send(2, $"frame {sent++}");
        for (int round = 0; round < 50; round++)
        {
            ulong how = (ulong)round;
            foreach (var connection in network.Connections.Where(c => c.Member == members[0] && c.Open))
                connection.BeforeSend = c => Tamper(c, how);
            members[0].Wake();
            network.Run(Second / 2);
        }
        members[0].BeforePoll = null;
        network.Run(2 * Second);
        Assert.True(MeshLinkTests.AllUp(members));
        string[] received =
        [
            .. members[1].Frames.Where(f => f.From.Id.Value == 1).Select(f => System.Text.Encoding.UTF8.GetString(f.Body)),
        ];
        Assert.True(received.Length > 50);
        Assert.All(received, text => Assert.Matches("^frame [0-9]+$", text));
        int[] numbers = [.. received.Select(text => int.Parse(text[6..]))];
        Assert.Equal(numbers.Order().Distinct(), numbers);
        Assert.True(members[1].Mesh.Refusals > 10, $"{members[1].Mesh.Refusals} frames were refused");
    }

    [Fact]
    public void A_card_is_not_verified_again_after_a_reconnect()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(6, withKeys: true);
        network.Run(Second);
        int verifications = members.Sum(m => m.Keys!.Verifications);
        for (int round = 0; round < 10; round++)
        {
            foreach (var connection in network.Connections.ToArray())
                connection.Cut();
            network.Run(2 * Second);
            Assert.True(MeshLinkTests.AllUp(members));
        }
        Assert.Equal(verifications, members.Sum(m => m.Keys!.Verifications));
    }

    [Fact]
    public void Sealed_frames_do_not_contain_their_plaintext()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(7, withKeys: true);
        network.Run(Second);
        var seen = new List<byte[]>();
        foreach (var connection in network.Connections)
            connection.BeforeSend = c => seen.Add(c.Output.Written.ToArray());
        members[0].Send(2, "the password");
        network.Run(Second);
        Assert.Contains(members[1].Frames, f => f.Body.AsSpan().SequenceEqual("the password"u8));
        Assert.DoesNotContain(seen, bytes => bytes.AsSpan().IndexOf("passw"u8) >= 0);
        Assert.NotEmpty(seen);
    }
}
