using Quorate.Primitives.Convergent;
using Quorate.Typed.Gossip;
using Quorate.Wire;

namespace Quorate.Typed.Tests.Gossip;

/// <summary>Tests the limits of gossip requests, at each limit and just past it.</summary>
public sealed class GossipLimitTests
{
    private const int MiB = 1 << 20;
    private static readonly byte[] s_entry = GossipCluster.Key(PrimitiveKind.Map, 1);
    private static readonly byte[] s_counter = GossipCluster.Key(PrimitiveKind.Counter, 1);

    [Theory]
    [InlineData(long.MaxValue, 1)]
    [InlineData(long.MinValue, -1)]
    public void An_addition_beyond_the_range_is_refused_at_every_member(long bound, long step)
    {
        var cluster = new GossipCluster(2);
        Assert.Equal(AnswerCode.Done, cluster[1].Add(s_counter, bound));
        cluster.Run();
        Assert.All(cluster.Members, m => Assert.Equal(AnswerCode.Invalid, m.Add(s_counter, step)));
        Assert.Equal(AnswerCode.Done, cluster[2].Add(s_counter, -step));
        Assert.Equal(bound - step, GossipCounters.Value(cluster[2].Read(s_counter)));
    }

    [Fact]
    public void Concurrent_additions_beyond_the_range_read_as_its_bound()
    {
        var cluster = new GossipCluster(2);
        foreach (var member in cluster.Members)
            member.Add(s_counter, long.MaxValue);
        cluster.Run();
        Assert.Equal(long.MaxValue, GossipCounters.Value(cluster[1].Read(s_counter)));
        Assert.Equal(AnswerCode.Done, cluster[1].Add(s_counter, -long.MaxValue));
        Assert.Equal(AnswerCode.Done, cluster[1].Add(s_counter, -1));
        Assert.Equal(long.MaxValue - 1, GossipCounters.Value(cluster[1].Read(s_counter)));
    }

    [Fact]
    public void Counters_and_other_entries_refuse_each_others_operations()
    {
        var member = new GossipCluster(1)[1];
        Assert.Equal(AnswerCode.Done, member.Write(s_entry, 3));
        Assert.Equal(AnswerCode.Invalid, member.Add(s_entry, 1));
        Assert.Equal(AnswerCode.Invalid, member.Write(s_counter, 3));
    }

    [Fact]
    public void A_write_may_fill_an_entry_to_its_limit_and_no_further()
    {
        var member = new GossipCluster(1)[1];
        for (int i = 0; i < 3; i++)
            Assert.Equal(AnswerCode.Done, member.Write(s_entry, MiB, []));
        int rest = GossipLimits.Default.EntryBytes - 3 * MiB - 4 * Sibling.HeaderBytes;
        Assert.Equal(AnswerCode.Invalid, member.Write(s_entry, rest + 1, []));
        Assert.Equal(AnswerCode.Done, member.Write(s_entry, rest, []));
        Assert.Equal(GossipLimits.Default.EntryBytes, member.Read(s_entry).Length);
    }

    [Fact, Trait("Tier", "Slow")]
    public void An_entry_that_concurrent_writes_make_larger_than_a_frame_converges_and_can_be_merged()
    {
        var cluster = new GossipCluster(3) { Network = GossipCluster.DropChanges };
        foreach (var member in cluster.Members)
            for (int i = 0; i < 3; i++)
                member.Write(s_entry, MiB, []);
        cluster.Run(2_000_000);
        Assert.All(cluster.Members, static m => Assert.Equal(9, Sibling.DotsOf(m.State.Find(s_entry)).Count));
        Assert.InRange(cluster.LargestFrame, MiB, MiB + 1_000);
        Assert.InRange(cluster[1].Ask(GossipFrame.List, s_entry, static w => w.Int32(10)).Body.Length, 3 * MiB, TypedFrames.MaxBytes);
        for (int merges = 0; merges < 4; merges++)
            Assert.Equal(AnswerCode.Done, cluster[1].Write(s_entry, MiB, Sibling.DotsOf(cluster[1].Read(s_entry))));
        Assert.Single(Sibling.DotsOf(cluster[1].State.Find(s_entry)));
    }

    [Fact]
    public void Made_up_dots_cannot_grow_the_context_without_bound()
    {
        var member = new GossipCluster(1)[1];
        Assert.Equal(AnswerCode.Invalid, member.Remove(s_entry, MadeUp(1, GossipRequests.MaxReplaced + 1)));
        Assert.Equal(AnswerCode.Done, member.Remove(s_entry, MadeUp(1, GossipRequests.MaxReplaced)));
        Assert.Equal(AnswerCode.Busy, member.Remove(s_entry, MadeUp(2, 1)));
        Assert.Equal(AnswerCode.Done, member.Write(s_entry, 1));
        Assert.Equal(AnswerCode.Done, member.Remove(s_entry, Sibling.DotsOf(member.Read(s_entry))));

        static Dot[] MadeUp(long replica, int count) => [.. Enumerable.Range(1, count).Select(i => new Dot(replica, 2 * i))];
    }
}
