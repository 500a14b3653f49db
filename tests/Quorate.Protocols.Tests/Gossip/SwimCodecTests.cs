using Quorate.Protocols.Gossip;

namespace Quorate.Protocols.Tests.Gossip;

public class SwimCodecTests
{
    private static readonly PeerId s_a = new(1),
        s_b = new(ulong.MaxValue);

    private static readonly Rumor[] s_rumors =
    [
        new(s_a, PeerState.Alive, new Incarnation(3, 4), s_a, new PeerProperties(PeerKind.Client, "n2", "1.2", "zürich", 200)),
        new(s_b, PeerState.Left, new Incarnation(uint.MaxValue, 0), s_b),
    ];

    private static readonly SwimMessage[] s_messages =
    [
        new Ping(s_a, s_b, 7) { Rumors = s_rumors },
        new PingRequest(s_a, s_b, 8, s_a),
        new Ack(s_a, s_b, 9, true),
        new Ack(s_a, s_b, 9, false),
        new GossipMessage(s_a, s_b) { Rumors = s_rumors },
        new SyncAsk(s_a, s_b, ulong.MaxValue),
        new SyncDigest(s_a, s_b, [new(s_a, PeerState.Alive, new Incarnation(1, 2)), new(s_b, PeerState.Dead, new Incarnation(3, 4))]),
        new SyncRows(s_a, s_b, s_rumors, [s_a, s_b]),
    ];

    private static byte[] BytesOf(SwimMessage message)
    {
        var bytes = new ByteWriter();
        SwimCodec.Encode(message, bytes);
        return bytes.Written.ToArray();
    }

    [Fact]
    public void Every_message_survives_a_round_trip()
    {
        foreach (var message in s_messages)
        {
            byte[] bytes = BytesOf(message);
            var read = SwimCodec.Decode(bytes);
            Assert.IsType(message.GetType(), read);
            Assert.Equal(message.Rumors, read!.Rumors);
            Assert.Equal(bytes, BytesOf(read));
        }
    }

    [Fact]
    public void A_truncated_message_is_rejected()
    {
        foreach (var message in s_messages)
        {
            byte[] bytes = BytesOf(message);
            for (int length = 0; length < bytes.Length; length++)
                Assert.Null(SwimCodec.Decode(bytes.AsSpan(0, length)));
        }
    }

    [Fact]
    public void An_unordered_digest_is_rejected()
    {
        var holding = new PeerSummary(s_b, PeerState.Alive, new Incarnation(1, 2));
        Assert.Null(SwimCodec.Decode(BytesOf(new SyncDigest(s_a, s_b, [holding, holding]))));
    }

    [Fact]
    public void The_computed_size_of_a_rumor_equals_its_encoded_size()
    {
        int empty = BytesOf(new GossipMessage(s_a, s_b)).Length;
        foreach (var rumor in s_rumors)
            Assert.Equal(SwimCodec.SizeOf(rumor), BytesOf(new GossipMessage(s_a, s_b) { Rumors = [rumor] }).Length - empty);
    }

    [Fact]
    public void Logarithms_are_monotonic_and_nearly_exact()
    {
        for (int n = 2; n < 20_000; n++)
        {
            Assert.True(Logarithm.Log10(n) >= Logarithm.Log10(n - 1), $"at {n}");
            Assert.InRange(Logarithm.Log10(n) - 1000 * Math.Log10(n), -1, 42);
        }
    }
}
