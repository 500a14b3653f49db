using System.Buffers.Binary;
using Quorate.Primitives.Convergent;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.Convergent;

/// <summary>
/// Tests the convergent state on which every type of a gossip group relies (src/Core/Quorate.Primitives/Convergent/README.md).
/// </summary>
public sealed class ConvergentTests
{
    private static readonly byte[] s_key = [(byte)PrimitiveKind.Map],
        s_counter = [(byte)PrimitiveKind.Counter];

    private static byte[] Entry(int number) => [.. s_key, .. BitConverter.GetBytes(number)];

    private static ConvergentState Replica(byte member) => new(Dot.ReplicaOf(new ReplicaId(member), 1));

    private static bool Merge(ConvergentState into, byte[] change)
    {
        var r = new ByteReader(change);
        return into.Merge(ref r);
    }

    private static List<long> Values(ConvergentState state, byte[] key)
    {
        var values = new List<long>();
        for (var r = new ByteReader(state.Find(key)); !r.AtEnd; )
            values.Add(BinaryPrimitives.ReadInt64LittleEndian(Sibling.Read(ref r).Value));
        return values;
    }

    [Fact]
    public void Replicas_converge_whatever_the_order_and_repetition_of_changes()
    {
        for (ulong seed = 1; seed <= 200; seed++)
        {
            var prng = new Prng(seed);
            var replicas = new[] { Replica(1), Replica(2), Replica(3) };
            var changes = new List<byte[]>();
            for (int i = 0; i < 40; i++)
            {
                var at = replicas[prng.Below(3)];
                byte[] key = [(byte)prng.Below(4)];
                if (key[0] == 0)
                    changes.Add(at.Add(s_counter, prng.Below(9) - 3, i).ToArray());
                else if (prng.Chance(0.3))
                    changes.Add(at.Remove(key, null).ToArray());
                else
                    changes.Add(at.Write(key, BitConverter.GetBytes((long)i), prng.Below(100), null).ToArray());
                if (prng.Chance(0.5))
                    Assert.True(Merge(replicas[prng.Below(3)], changes[(int)prng.Below(changes.Count)]));
            }
            foreach (var replica in replicas)
            {
                var order = changes.Concat(changes.Take(10)).OrderBy(_ => prng.Next()).ToList();
                foreach (byte[] change in order)
                    Assert.True(Merge(replica, change));
                Assert.Equal(replicas[0].Tree.Sum, replica.Tree.Sum);
                for (byte key = 0; key < 4; key++)
                    Assert.Equal(replicas[0].Find([key]).ToArray(), replica.Find([key]).ToArray());
            }
        }
    }

    [Fact]
    public void Concurrent_writes_stay_siblings_until_a_writer_that_has_seen_both_replaces_them()
    {
        var (one, two) = (Replica(1), Replica(2));
        byte[] first = one.Write(s_key, BitConverter.GetBytes(1L), 10, null).ToArray();
        byte[] second = two.Write(s_key, BitConverter.GetBytes(2L), 5, null).ToArray();
        Merge(one, second);
        Merge(two, first);
        Assert.Equal([1, 2], Values(one, s_key));
        Assert.Equal(one.Find(s_key).ToArray(), two.Find(s_key).ToArray());
        byte[] merged = two.Write(s_key, BitConverter.GetBytes(3L), 0, null).ToArray();
        Merge(one, merged);
        Assert.Equal([3], Values(one, s_key));
        var r = new ByteReader(one.Find(s_key));
        Assert.True(Sibling.Read(ref r).Stamp > 10); // above every stamp that the writer has seen, whatever its clock shows
    }

    [Fact]
    public void A_removed_entry_is_not_brought_back_by_a_replica_that_missed_the_removal()
    {
        var (one, offline) = (Replica(1), Replica(2));
        byte[] written = one.Write(s_key, BitConverter.GetBytes(1L), 1, null).ToArray();
        Merge(offline, written);
        one.Remove(s_key, null);
        one.Merge(s_key, offline.Find(s_key), offline.Seen); // the other replica still has the entry
        Assert.Equal(0, one.Count);
        offline.Merge(s_key, one.Find(s_key), one.Seen);
        Assert.Equal(0, offline.Count);
        Assert.True(Merge(offline, written));
        Assert.Equal((0, 0ul), (offline.Count, offline.Tree.Sum));
    }

    [Fact]
    public void An_entry_that_is_written_again_after_its_removal_exists_everywhere()
    {
        var (one, two) = (Replica(1), Replica(2));
        foreach (
            byte[] change in new[]
            {
                one.Write(s_key, [1], 1, null).ToArray(),
                one.Remove(s_key, null).ToArray(),
                one.Write(s_key, [2], 2, null).ToArray(),
            }
        )
            Merge(two, change);
        Assert.Equal((1, 1), (one.Count, two.Count));
        Assert.Equal(one.Tree.Sum, two.Tree.Sum);
    }

    [Fact]
    public void A_lost_change_does_not_count_as_seen()
    {
        var (one, two) = (Replica(1), Replica(2));
        byte[] lost = one.Write([1], [1], 1, null).ToArray();
        Merge(two, one.Write([2], [1], 1, null).ToArray());
        Merge(two, lost); // delivered late, or by anti-entropy
        Assert.Equal(2, two.Count);
    }

    [Fact]
    public void A_removal_or_a_write_does_not_affect_values_that_its_replica_has_not_seen()
    {
        var (one, two) = (Replica(1), Replica(2));
        byte[] first = one.Write(s_key, BitConverter.GetBytes(1L), 1, null).ToArray();
        Merge(two, first);
        byte[] second = two.Write(s_key, BitConverter.GetBytes(2L), 1, null).ToArray();
        byte[] removed = one.Remove(s_key, null).ToArray();
        Merge(one, second);
        Merge(two, removed);
        Assert.Equal([2], Values(one, s_key));
        Assert.Equal([2], Values(two, s_key));
        one.Write(s_key, BitConverter.GetBytes(3L), 1, []); // a writer that has read nothing
        Assert.Equal([2, 3], Values(one, s_key).Order());
    }

    [Fact]
    public void Writes_with_an_outdated_context_are_refused_at_the_sibling_limit()
    {
        var one = Replica(1);
        int written = 0;
        for (; one.CanAddSibling(s_key, []) && written < 1_000; written++)
            one.Write(s_key, [], written, []);
        Assert.Equal(ConvergentState.MaxSiblings, written);
        Assert.True(one.CanAddSibling(s_key, null));
        one.Write(s_key, [], 0, null); // this write has seen all siblings
        Assert.True(one.CanAddSibling(s_key, []));
    }

    [Fact]
    public void A_counter_counts_each_addition_once()
    {
        var (one, two) = (Replica(1), Replica(2));
        for (int i = 0; i < 3; i++)
        {
            byte[] first = one.Add(s_counter, 5, 1).ToArray(),
                second = two.Add(s_counter, -2, 1).ToArray(); // concurrent additions
            Merge(one, second);
            Merge(two, first);
        }
        Assert.Equal((9, 9), (Values(one, s_counter).Sum(), Values(two, s_counter).Sum()));
    }

    [Fact]
    public void A_counter_does_not_count_again_what_a_lost_change_replaced()
    {
        var (one, two) = (Replica(1), Replica(2));
        Merge(two, one.Add(s_counter, 1_000, 1).ToArray());
        byte[] late = one.Add(s_counter, 10, 1).ToArray();
        Merge(two, one.Add(s_counter, 1, 1).ToArray());
        Assert.Equal([1_011], Values(two, s_counter)); // one sibling, because an older client sums all of them
        Merge(two, late);
        Assert.Equal(one.Find(s_counter).ToArray(), two.Find(s_counter).ToArray());
    }

    [Fact]
    public void The_stale_siblings_that_an_older_member_holds_are_not_counted()
    {
        var (siblings, member) = (new ByteWriter(), Replica(3));
        foreach (var (replica, number, sum) in new (long, long, long)[] { (1, 1, 1_000), (1, 3, 1_011), (2, 1, 5) })
            new Sibling { Dot = new Dot(replica, number), Value = BitConverter.GetBytes(sum) }.Write(siblings);
        Assert.Equal(1_016, GossipCounters.Value(siblings.Written));
        member.Merge(s_counter, siblings.Written, new CausalContext());
        Assert.Equal([1_011, 5], Values(member, s_counter));
    }

    [Fact]
    public void A_context_is_a_set_of_dots_and_a_shortened_one_is_a_subset()
    {
        var prng = new Prng(1);
        var (context, model) = (new CausalContext(), new HashSet<Dot>());
        Dot[] all = [.. Enumerable.Range(0, 200).Select(static i => new Dot(i % 2, 1 + i / 2))];
        while (model.Count < all.Length)
        {
            var added = all[prng.Below(all.Length)];
            context.Add(added);
            if (!model.Add(added))
                continue;
            var w = new ByteWriter();
            context.WriteRanges(w, int.MaxValue);
            context.WriteDots(w, int.MaxValue, []);
            context.WriteRanges(w, 100);
            var r = new ByteReader(w.Written);
            var (ranges, dots, part) = (CausalContext.ReadRanges(ref r), CausalContext.ReadDots(ref r), CausalContext.ReadRanges(ref r));
            Assert.All(all, dot =>
                Assert.True(model.Contains(dot) ? ranges.Has(dot) && dots.Has(dot) : !ranges.Has(dot) && !dots.Has(dot) && !part.Has(dot))
            );
            Assert.InRange(part.RangeCount, 1, 4);
        }
        Assert.Equal(2, context.RangeCount);
    }

    [Fact]
    public void Differences_that_exceed_one_message_are_repaired_in_several()
    {
        var (one, two) = (
            new ConvergentCore(Dot.ReplicaOf(new ReplicaId(1), 1), 1) { Limits = new() { PageBytes = 16_384 } },
            new ConvergentCore(Dot.ReplicaOf(new ReplicaId(2), 1), 2)
        );
        for (int round = 0; round < 2; round++)
        for (int i = 0; i < 5_000; i++)
        {
            var r = new ByteReader(one.State.Write(Entry(i), BitConverter.GetBytes((long)round), i, []));
            if (round == 0)
                two.State.Merge(ref r); // the changes of the second round are lost
        }
        Pull(one, two);
        Assert.Equal((5_000, one.State.Tree.Sum), (two.State.Count, two.State.Tree.Sum));
        for (int i = 0; i < 5_000; i++)
            Assert.Equal([0, 1], Values(two.State, Entry(i)));
    }

    [Fact]
    public void A_watcher_receives_the_keys_that_change_after_it_starts()
    {
        var (one, two) = (new ConvergentState(Dot.ReplicaOf(new ReplicaId(1), 1), 7), Replica(2));
        one.Write([1], [], 1, null);
        var changed = one.Changed;
        Assert.False(changed.Has(7));
        changed.Begin();
        Assert.True(changed.Has(7));
        byte[] other = two.Write([2, 3], [5], 1, null).ToArray();
        Merge(one, other);
        Merge(one, other); // a duplicate is not a change
        one.Remove([1], null);
        Assert.Equal((9, 2), (changed.End, changed[7].Length));
        Assert.Equal([1], changed[8].ToArray());
        for (int i = 0; i < ChangedKeys.Max; i++)
            one.Write([4], [], i, null);
        Assert.Equal((false, true), (changed.Has(8), changed.Has(9)));
    }

    /// <summary>Synchronizes two replicas of 20,000 entries (a million in the full tier) that differ in 100.</summary>
    [Fact, Trait("Tier", "Slow")]
    public void Few_differences_cost_few_bytes()
    {
        var (one, two) = (
            new ConvergentCore(Dot.ReplicaOf(new ReplicaId(1), 1), 1),
            new ConvergentCore(Dot.ReplicaOf(new ReplicaId(2), 1), 2)
        );
        int count = (int)Amounts.Of(20_000, 1_000_000);
        for (int i = 0; i < count; i++)
        {
            var r = new ByteReader(one.State.Write(Entry(i), new byte[20], i, null));
            if (i % (count / 100) != 0)
                two.State.Merge(ref r);
        }
        long bytes = Pull(one, two);
        Assert.Equal(one.State.Tree.Sum, two.State.Tree.Sum);
        Assert.Equal(count, two.State.Count);
        Assert.InRange(bytes, 1, 200_000);
    }

    /// <summary>Runs one round in which the second replica pulls from the first. Returns the bytes that were sent.</summary>
    private static long Pull(ConvergentCore one, ConvergentCore two)
    {
        long bytes = 0;
        one.SetPeers([new GossipPeer(2, IsLegacy: false)]);
        two.SetPeers([new GossipPeer(1, IsLegacy: false)]);
        while (!two.IsCaughtUp)
        {
            two.Poll(new Instant(1, 0));
            Assert.NotEmpty(two.Outbox);
            foreach (var (from, to, name) in new[] { (two, one, (byte)2), (one, two, (byte)1) })
            {
                foreach (var (_, message) in from.Outbox)
                    Assert.True(to.Receive(name, message));
                bytes += from.Outbox.Sum(static m => m.Bytes.Length);
                from.Outbox.Clear();
            }
        }
        return bytes;
    }
}
