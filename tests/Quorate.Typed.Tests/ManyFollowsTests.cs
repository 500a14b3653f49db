using Quorate.Primitives;
using Quorate.Typed.Tests.Support;
using Quorate.Wire;

namespace Quorate.Typed.Tests;

/// <summary>Tests the cost of a change, and the memory of recent changes, with many follows and partitions.</summary>
public class ManyFollowsTests
{
    private static byte[] KeyOf(long number) => [(byte)(number >> 16), (byte)(number >> 8), (byte)number];

    [Theory, InlineData(1UL), InlineData(2UL)]
    public void The_tree_finds_exactly_the_ranges_that_hold_a_key(ulong seed)
    {
        var (tree, all, found, random) = (new RangeTree(), new List<FollowedRange>(), new List<FollowedRange>(), new Prng(seed));
        for (int step = 0; step < 4_000; step++)
        {
            var range = new FollowedRange([], Bound(), Bound());
            var equal = all.Find(r => r.From.AsSpan().SequenceEqual(range.From) && r.To.AsSpan().SequenceEqual(range.To));
            Assert.Same(equal, tree.FindEqual(range));
            if (equal is null)
            {
                tree.Add(range);
                all.Add(range);
            }
            else
            {
                tree.Remove(equal);
                all.Remove(equal);
            }
            byte[] key = Bound();
            found.Clear();
            tree.FindContaining(key, found);
            Assert.Equal(all.Count(r => r.Contains(key)), found.Count);
            Assert.True(found.TrueForAll(r => r.Contains(key)));
            Assert.Equal(all.Count, tree.Count);
        }

        byte[] Bound() => random.Below(30) is not 0 and var number ? KeyOf(number) : [];
    }

    [Fact]
    public void A_change_visits_few_of_many_ranges_that_were_added_in_order()
    {
        var (tree, found) = (new RangeTree(), new List<FollowedRange>());
        for (int i = 0; i < 65_536; i++)
            tree.Add(new FollowedRange([], KeyOf(4 * i), KeyOf(4 * i + 2)));
        for (int i = 0; i < 1_000; i++)
            tree.FindContaining(KeyOf(261 * i), found);
        Assert.Equal(500, found.Count);
        Assert.InRange(tree.Visited, 1_000, 1_000 * 24);
    }

    [Fact]
    public void Changes_do_not_find_a_late_follow_until_it_has_caught_up()
    {
        var history = new PrimitiveHistory(1, 0);
        var (late, other) = (new RowFollow(null!, 1, WholeMap(), history), new RowFollow(null!, 2, WholeMap(), history));
        var found = new List<FollowedRange>();
        var index = new FollowIndex(new TurnMeter(), (range, _) => found.Add(range));
        index.Add(late);
        index.Remove(late);
        index.Pass(Change(1, 0) with { Position = 0 });
        index.CompleteVersion();
        Assert.Empty(found);
        index.Add(other);
        index.Add(late);
        index.Pass(Change(2, 0) with { Position = 100 });
        index.CompleteVersion();
        Assert.Equal([other, late], Assert.Single(found).Follows);

        static FollowedRange WholeMap() => new([(byte)PrimitiveKind.Map, .. "M"u8], [], []);
    }

    [Fact]
    public void Every_one_of_many_follows_of_one_range_gets_each_change_once()
    {
        const int Follows = 600;
        var cluster = new TypedCluster();
        var (writer, follower) = (cluster.Connect(), cluster.Connect());
        for (int id = 1; id <= Follows; id++)
            follower.Follow(id);
        for (int id = 1; id <= Follows; id++)
            follower.AwaitFollowing(id);
        string value = new('x', 5_000); // more than one turn writes, so that most follows become late
        for (int number = 1; number <= 3; number++)
        {
            long version = writer.Changed(number, "M", ("a", value));
            for (int id = 1; id <= Follows; id++)
                Assert.Equal($"{version} a={value}.", follower.AwaitEvent(id));
        }
        cluster.Network.Run(20);
        Assert.Empty(follower.Received);
    }

    [Theory, InlineData(100), InlineData(900_000)]
    public void Recent_changes_keep_a_small_share_whatever_their_size(int valueBytes)
    {
        const int Share = 96 * 1024;
        var recent = new RecentChanges();
        recent.Limit(Share);
        for (int version = 1; version <= 2_000_000 / valueBytes; version++)
        {
            Assert.True(recent.Has(recent.Add(Change(version, valueBytes))));
            recent.Limit(Share);
            Assert.InRange(recent.Bytes, 0, Share + Share / 8);
        }
    }

    [Theory, InlineData(1), InlineData(2)]
    public void A_search_of_the_recent_changes_agrees_with_a_list_of_them(ulong seed)
    {
        var (recent, random) = (new RecentChanges(), new Prng(seed));
        var all = new List<(long Position, long Version, byte[] Key)>();
        for (long version = 1; version <= 400; version++)
        {
            recent.Limit(version < 200 ? 256 * 1024 : 64 * 1024); // the table has few slots, and is replaced once
            for (long left = random.Chance(0.05) ? 400 : random.Between(1, 4); left > 0; left--)
            {
                byte[] key = KeyOf(random.Chance(0.3) ? 0 : random.Below(3_000));
                all.Add((recent.Add(Change(version, 4) with { Key = key }), version, key));
            }
            all.RemoveAll(change => !recent.Has(change.Position));
            var (known, other) = (all[(int)random.Below(all.Count)], all[(int)random.Below(all.Count)]);
            var range = new FollowedRange([(byte)PrimitiveKind.Map, .. "M"u8], known.Key, version % 2 == 0 ? [.. known.Key, 0] : []);
            var later = all.FindAll(change => change.Version > other.Version);
            long first = later
                .Where(change => range.Contains(change.Key))
                .Select(static c => c.Position)
                .DefaultIfEmpty(recent.End)
                .First();

            Assert.InRange(recent.FirstAfter(other.Version, range), later.Count > 0 ? later[0].Position : recent.End, first);
            uint checksum = FollowOrigin.ChecksumOf(known.Key, new byte[4]);
            Assert.True(recent.Contains(range, known.Version, checksum));
            Assert.False(recent.Contains(range, known.Version, checksum + 2));
        }
    }

    private static RowChange Change(long version, int valueBytes) =>
        new()
        {
            Kind = PrimitiveKind.Map,
            Name = "M"u8,
            Key = "k"u8,
            Value = new byte[valueBytes],
            Version = version,
            Exists = true,
        };
}
