using Quorate.Protocols.Broadcast;

namespace Quorate.Protocols.Tests.Broadcast;

public class TreeCodecTests
{
    private static readonly ReplicaId s_a = new(1),
        s_z = new(254);
    private static readonly TreeReach s_few = new(3, MemberSet.Of(s_a));
    private static readonly TreeReach s_many = new(uint.MaxValue, MemberSet.Of(s_a) | new ReplicaId(100) | s_z);

    private static readonly TreeMessage[] s_messages =
    [
        new TreeGossip(s_a, ulong.MaxValue, 1, s_many, new byte[] { 1, 2, 3 }),
        new TreeGossip(s_z, 1, 9, default, default),
        new TreeHave([new TreeRange(s_a, 7, 2, 1, s_few), new TreeRange(s_z, 8, 1, 5, s_many, s_a)]),
        new TreeHave([], answers: true),
        new TreeGraft(s_a, 5, 6, 0, TreeGraft.AnyAge),
        new TreePrune(s_z, 5),
    ];

    private static byte[] BytesOf(TreeMessage message)
    {
        var bytes = new ByteWriter();
        TreeCodec.Encode(message, bytes);
        return bytes.Written.ToArray();
    }

    [Fact]
    public void Every_message_survives_a_round_trip()
    {
        foreach (var message in s_messages)
        {
            byte[] bytes = BytesOf(message);
            var read = TreeCodec.Decode(bytes);
            Assert.IsType(message.GetType(), read);
            Assert.Equal(bytes, BytesOf(read!));
            if (message is TreeGossip gossip)
                Assert.Equal(gossip.Reach, ((TreeGossip)read!).Reach);
            if (message is TreeHave have)
                Assert.Equal(have.Ranges, ((TreeHave)read!).Ranges);
        }
    }

    [Fact]
    public void A_truncated_message_is_rejected()
    {
        foreach (var message in s_messages)
        {
            byte[] bytes = BytesOf(message);
            int least = message is TreeGossip gossip ? bytes.Length - gossip.Payload.Length : bytes.Length; // a payload has any length
            for (int length = 0; length < least; length++)
                Assert.Null(TreeCodec.Decode(bytes.AsSpan(0, length)));
        }
    }

    [Fact]
    public void Impossible_numbers_are_rejected()
    {
        Assert.Null(TreeCodec.Decode(BytesOf(new TreeGossip(s_a, 1, long.MaxValue, default, default))));
        Assert.Null(TreeCodec.Decode(BytesOf(new TreeGossip(s_a, 1, 0, default, default))));
        Assert.Null(TreeCodec.Decode(BytesOf(new TreeHave([new TreeRange(s_a, 1, -1, 1)]))));
        Assert.Null(TreeCodec.Decode(BytesOf(new TreePrune(ReplicaId.None, 1))));
    }
}
