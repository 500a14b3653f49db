using Quorate.Transport.Tests.Support;

namespace Quorate.Transport.Tests;

public class MeshBulkTests
{
    protected virtual bool WithKeys => false;

    private const long Second = 1_000_000;

    private sealed class Body(long length, string name, long failsAt = long.MaxValue, int laterEach = 0) : IBulkSource
    {
        private readonly byte[] _header = System.Text.Encoding.UTF8.GetBytes(name);
        public bool? Delivered { get; private set; }
        public ReadOnlySpan<byte> Header => _header;
        public long Length => length;
        public long Furthest { get; private set; }
        private int _asked;
        private long _readAhead;

        public int Read(long offset, Span<byte> into)
        {
            Assert.Null(Delivered);
            if (offset >= failsAt)
                return -1;
            if (laterEach > 0 && offset >= _readAhead)
            {
                if (++_asked % laterEach != 0)
                    return 0;
                _readAhead = offset + Limits.BulkChunkBytes; // like a snapshot, it is read in blocks, whatever the size of a chunk
            }
            Furthest = Math.Max(Furthest, offset + into.Length);
            for (int i = 0; i < into.Length; i++)
                into[i] = At(offset + i);
            return into.Length;
        }

        public void Done(bool delivered)
        {
            Assert.Null(Delivered);
            Delivered = delivered;
        }

        public static byte At(long offset) => (byte)((offset * 31) ^ (offset >> 8));
    }

    private static void CheckBytes(ReadOnlySpan<byte> bytes)
    {
        for (int i = 0; i < bytes.Length; i++)
            if (bytes[i] != Body.At(i))
                Assert.Fail($"byte {i} differs");
    }

    [Fact]
    public void Bodies_arrive_complete_and_in_order()
    {
        for (ulong seed = 1; seed <= Amounts.Of(2, 10); seed++)
        {
            var (network, members) = SimulatedNetwork.CreateWithThreeMembers(seed, WithKeys);
            network.Run(Second);
            var first = new Body(3_000_001, "first");
            var second = new Body(0, "empty");
            var third = new Body(300_000, "third");
            foreach (var body in new[] { first, second, third })
                members[0].Mesh.QueueBulk(new ReplicaId(2), body);
            network.Run(5 * Second);
            Assert.Equal([true, true, true], new[] { first, second, third }.Select(body => body.Delivered));
            Assert.Equal(
                ["body n1 first 3000001", "body n1 empty 0", "body n1 third 300000"],
                members[1].Events.Where(text => text.StartsWith("body", StringComparison.Ordinal))
            );
            Assert.Equal(
                [(1, true, 3_000_001L), (1, true, 0L), (1, true, 300_000L)],
                members[1].BodyEnds.Select(end => ((int)end.From, end.Whole, end.Length))
            );
            CheckBytes(members[1].Bodies[1].Written);
        }
    }

    [Fact]
    public void A_source_without_data_is_read_again_later()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(5, WithKeys);
        network.Run(Second);
        var body = new Body(3_000_001, "slow", laterEach: 3);
        members[0].Mesh.QueueBulk(new ReplicaId(2), body);
        network.Run(5 * Second);
        Assert.True(body.Delivered);
        Assert.Equal([(1, true, 3_000_001L)], members[1].BodyEnds.Select(end => ((int)end.From, end.Whole, end.Length)));
        CheckBytes(members[1].Bodies[1].Written);
    }

    [Fact]
    public void A_body_does_not_delay_heartbeats()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(3, WithKeys);
        network.Run(Second);
        network.BytesPerMillisecond = 12_500; // 100 Mbit/s: a chunk takes 21 ms
        var body = new Body(20_000_000, "snapshot");
        members[0].Mesh.QueueBulk(new ReplicaId(2), body);
        var sent = new List<long>();
        while (body.Delivered == null && sent.Count < 1000)
        {
            sent.Add(network.Now);
            Assert.True(members[0].Send(2, "heartbeat"));
            network.Run(25_000);
        }
        Assert.True(body.Delivered);
        var late = members[1].Frames.Zip(sent, (frame, at) => frame.At - at).ToArray();
        Assert.True(late.Max() < 60_000, $"a heartbeat came {late.Max()} us late");
        Assert.InRange((network.Now - sent[0]) / 1000, 1600, 2600); // the link's bandwidth allows 1.6 s
    }

    [Fact]
    public void A_dropped_link_ends_all_bodies_on_both_sides()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(4, WithKeys);
        network.Run(Second);
        network.BytesPerMillisecond = 1000;
        var first = new Body(10_000_000, "first");
        var second = new Body(10, "second");
        members[0].Mesh.QueueBulk(new ReplicaId(2), first);
        members[0].Mesh.QueueBulk(new ReplicaId(2), second);
        network.Run(Second);
        Assert.Null(first.Delivered);
        members[0].Kill();
        network.Run(Second);
        Assert.Equal((1, false), (members[1].BodyEnds.Single().From, members[1].BodyEnds.Single().Whole));

        var third = new Body(10_000_000, "third");
        members[1].Mesh.QueueBulk(new ReplicaId(3), third);
        members[1].Wake();
        network.Run(Second);
        members[2].Kill();
        network.Run(Second);
        Assert.False(third.Delivered);
        var fourth = new Body(10, "fourth");
        members[1].Mesh.QueueBulk(new ReplicaId(3), fourth);
        members[1].Wake();
        network.Run(Second);
        Assert.False(fourth.Delivered);
    }

    [Fact]
    public void A_failing_source_aborts_its_body_and_the_next_body_follows()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(5, WithKeys);
        network.Run(Second);
        var first = new Body(3_000_000, "first", failsAt: 1_000_000);
        var second = new Body(1000, "second");
        members[0].Mesh.QueueBulk(new ReplicaId(2), first);
        members[0].Mesh.QueueBulk(new ReplicaId(2), second);
        network.Run(2 * Second);
        Assert.False(first.Delivered);
        Assert.True(second.Delivered);
        Assert.Equal([false, true], members[1].BodyEnds.Select(end => end.Whole));
        Assert.DoesNotContain("down n2", members[0].Events);
    }

    [Fact]
    public void A_receiver_with_a_slow_disk_holds_the_sender_back()
    {
        var (network, members) = SimulatedNetwork.CreateWithThreeMembers(6, WithKeys);
        network.Run(Second);
        members[1].Backlog = LinkLimits.BulkBacklogBytes;
        var body = new Body(40_000_000, "snapshot");
        members[0].Mesh.QueueBulk(new ReplicaId(2), body);
        network.Run(3 * Second);
        Assert.InRange(body.Furthest, LinkLimits.BulkWindowBytes, LinkLimits.BulkWindowBytes + Limits.BulkChunkBytes);
        members[1].Backlog = 0;
        network.Run(5 * Second);
        Assert.True(body.Delivered);
    }

    [Fact]
    public void A_body_always_ends_when_either_connection_of_its_link_is_cut()
    {
        for (ulong seed = 1; seed <= Amounts.Of(15, 60); seed++)
        {
            var (network, members) = SimulatedNetwork.CreateWithThreeMembers(seed, WithKeys);
            network.Run(Second);
            network.BytesPerMillisecond = 20_000;
            var body = new Body(2_000_000, "one");
            members[0].Mesh.QueueBulk(new ReplicaId(2), body);
            members[0].Wake();
            network.Run(network.Prng.Between(1_000, 130_000));
            var open = network.Connections.Where(c => c.Open && (c.Member == members[0] || c.Member == members[1])).ToArray();
            open[network.Prng.Below(open.Length)].Cut();
            network.Run(5 * Second);
            Assert.NotNull(body.Delivered);
            var again = new Body(2_000_000, "two");
            members[0].Mesh.QueueBulk(new ReplicaId(2), again);
            members[0].Wake();
            network.Run(5 * Second);
            Assert.True(again.Delivered, $"seed {seed}");
            CheckBytes(members[1].Bodies[1].Written);
            Assert.Equal(members[1].Events.Count(text => text.StartsWith("body", StringComparison.Ordinal)), members[1].BodyEnds.Count);
        }
    }
}

/// <summary>Runs the same tests over sealed links.</summary>
public sealed class SealedMeshBulkTests : MeshBulkTests
{
    protected override bool WithKeys => true;
}
