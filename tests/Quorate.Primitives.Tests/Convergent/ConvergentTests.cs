using System.Buffers.Binary;
using Quorate.Primitives.Convergent;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.Convergent;

/// <summary>What every type of a group of protocol `gossip` relies on (src/Quorate.Primitives/Convergent/README.md).</summary>
public sealed class ConvergentTests
{
    private static readonly byte[] s_key = [(byte)PrimitiveKind.Map],
        s_counter = [(byte)PrimitiveKind.Counter];

    private static byte[] Entry(int number) => [.. s_key, .. BitConverter.GetBytes(number)];

    private static ConvergentState Replica(byte member) => new(Dot.ReplicaOf(new ReplicaId(member), 1));

    private static bool Take(ConvergentState into, byte[] change)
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
    public void Changes_come_to_the_same_in_whatever_order_and_however_often()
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
                    Assert.True(Take(replicas[prng.Below(3)], changes[(int)prng.Below(changes.Count)]));
            }
            foreach (var replica in replicas)
            {
                var order = changes.Concat(changes.Take(10)).OrderBy(_ => prng.Next()).ToList();
                foreach (byte[] change in order)
                    Assert.True(Take(replica, change));
                Assert.Equal(replicas[0].Tree.Sum, replica.Tree.Sum);
                for (byte key = 0; key < 4; key++)
                    Assert.Equal(replicas[0].Find([key]).ToArray(), replica.Find([key]).ToArray());
            }
        }
    }

    [Fact]
    public void Who_did_not_know_of_the_other_stays_beside_him_until_somebody_who_knows_both_writes()
    {
        var (one, two) = (Replica(1), Replica(2));
        byte[] first = one.Write(s_key, BitConverter.GetBytes(1L), 10, null).ToArray();
        byte[] second = two.Write(s_key, BitConverter.GetBytes(2L), 5, null).ToArray();
        Take(one, second);
        Take(two, first);
        Assert.Equal([1, 2], Values(one, s_key));
        Assert.Equal(one.Find(s_key).ToArray(), two.Find(s_key).ToArray());
        byte[] merged = two.Write(s_key, BitConverter.GetBytes(3L), 0, null).ToArray();
        Take(one, merged);
        Assert.Equal([3], Values(one, s_key));
        var r = new ByteReader(one.Find(s_key));
        Assert.True(Sibling.Read(ref r).Stamp > 10); // above all that its writer has seen, whatever his clock says
    }

    [Fact]
    public void What_was_removed_does_not_come_back_with_who_was_away()
    {
        var (one, away) = (Replica(1), Replica(2));
        byte[] written = one.Write(s_key, BitConverter.GetBytes(1L), 1, null).ToArray();
        Take(away, written);
        one.Remove(s_key, null);
        one.Merge(s_key, away.Find(s_key), away.Seen); // comes back with it
        Assert.Equal(0, one.Count);
        away.Merge(s_key, one.Find(s_key), one.Seen);
        Assert.Equal(0, away.Count);
        Assert.True(Take(away, written));
        Assert.Equal((0, 0ul), (away.Count, away.Tree.Sum));
    }

    [Fact]
    public void What_is_written_again_after_its_removal_is_there_everywhere()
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
            Take(two, change);
        Assert.Equal((1, 1), (one.Count, two.Count));
        Assert.Equal(one.Tree.Sum, two.Tree.Sum);
    }

    [Fact]
    public void What_got_lost_on_the_way_is_no_change_that_was_seen()
    {
        var (one, two) = (Replica(1), Replica(2));
        byte[] lost = one.Write([1], [1], 1, null).ToArray();
        Take(two, one.Write([2], [1], 1, null).ToArray());
        Take(two, lost); // late, or by a comparison
        Assert.Equal(2, two.Count);
    }

    [Fact]
    public void Nobody_removes_or_replaces_what_he_has_not_seen()
    {
        var (one, two) = (Replica(1), Replica(2));
        byte[] first = one.Write(s_key, BitConverter.GetBytes(1L), 1, null).ToArray();
        Take(two, first);
        byte[] second = two.Write(s_key, BitConverter.GetBytes(2L), 1, null).ToArray();
        byte[] removed = one.Remove(s_key, null).ToArray();
        Take(one, second);
        Take(two, removed);
        Assert.Equal([2], Values(one, s_key));
        Assert.Equal([2], Values(two, s_key));
        one.Write(s_key, BitConverter.GetBytes(3L), 1, []); // by somebody who read nothing
        Assert.Equal([2, 3], Values(one, s_key).Order());
    }

    [Fact]
    public void Who_writes_over_what_he_saw_long_ago_is_stopped_before_it_is_too_much()
    {
        var one = Replica(1);
        int written = 0;
        for (; one.CanAddSibling(s_key, []) && written < 1_000; written++)
            one.Write(s_key, [], written, []);
        Assert.Equal(ConvergentState.MaxSiblings, written);
        Assert.True(one.CanAddSibling(s_key, null));
        one.Write(s_key, [], 0, null); // which has seen them all
        Assert.True(one.CanAddSibling(s_key, []));
    }

    [Fact]
    public void A_counter_counts_each_addition_once()
    {
        var (one, two) = (Replica(1), Replica(2));
        for (int i = 0; i < 3; i++)
        {
            byte[] first = one.Add(s_counter, 5, 1).ToArray(),
                second = two.Add(s_counter, -2, 1).ToArray(); // at the same time
            Take(one, second);
            Take(two, first);
        }
        Assert.Equal((9, 9), (Values(one, s_counter).Sum(), Values(two, s_counter).Sum()));
    }

    [Fact]
    public void A_counter_does_not_count_again_what_a_lost_change_replaced()
    {
        var (one, two) = (Replica(1), Replica(2));
        Take(two, one.Add(s_counter, 1_000, 1).ToArray());
        byte[] late = one.Add(s_counter, 10, 1).ToArray();
        Take(two, one.Add(s_counter, 1, 1).ToArray());
        Assert.Equal([1_011], Values(two, s_counter)); // one sibling, because an older client adds up all
        Take(two, late);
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
    public void More_differences_than_fit_into_a_message_are_found_one_after_the_other()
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
                two.State.Merge(ref r); // the second round is lost on the way
        }
        Pull(one, two);
        Assert.Equal((5_000, one.State.Tree.Sum), (two.State.Count, two.State.Tree.Sum));
        for (int i = 0; i < 5_000; i++)
            Assert.Equal([0, 1], Values(two.State, Entry(i)));
    }

    [Fact]
    public void Whoever_watches_hears_of_what_changes_from_then_on()
    {
        var (one, two) = (new ConvergentState(Dot.ReplicaOf(new ReplicaId(1), 1), 7), Replica(2));
        one.Write([1], [], 1, null);
        var changed = one.Changed;
        Assert.False(changed.Has(7));
        changed.Begin();
        Assert.True(changed.Has(7));
        byte[] other = two.Write([2, 3], [5], 1, null).ToArray();
        Take(one, other);
        Take(one, other); // nothing new
        one.Remove([1], null);
        Assert.Equal((9, 2), (changed.End, changed[7].Length));
        Assert.Equal([1], changed[8].ToArray());
        for (int i = 0; i < ChangedKeys.Max; i++)
            one.Write([4], [], i, null);
        Assert.Equal((false, true), (changed.Has(8), changed.Has(9)));
    }

    /// <summary>Two replicas of a hundred thousand entries, or of a million, that differ in a hundred.</summary>
    [Fact]
    public void Few_differences_cost_few_bytes()
    {
        var (one, two) = (
            new ConvergentCore(Dot.ReplicaOf(new ReplicaId(1), 1), 1),
            new ConvergentCore(Dot.ReplicaOf(new ReplicaId(2), 1), 2)
        );
        int count = (int)Amounts.Of(100_000, 1_000_000);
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
