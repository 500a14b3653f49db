using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>The tree as buckets that a quorum can certify: the same bytes everywhere, whatever a replica's history (pbft.md §17 H5).</summary>
public sealed class BucketTests
{
    /// <summary>Keeps each bucket as it was when it last changed, as a frozen view does.</summary>
    private sealed class Watcher(DataTree tree) : IBucketWatcher
    {
        public SortedDictionary<int, byte[]> Before { get; } = [];

        public void Changing(int bucket)
        {
            if (!Before.ContainsKey(bucket))
                Before.Add(bucket, Rows(tree, bucket));
        }
    }

    private static byte[] Rows(DataTree tree, int bucket)
    {
        var w = new ByteWriter();
        tree.WriteBucket(bucket, w);
        return w.Written.ToArray();
    }

    private static byte[][] All(DataTree tree) => [.. Enumerable.Range(0, tree.Buckets).Select(b => Rows(tree, b))];

    private static void Work(Driven driven, OpMaker maker, int steps)
    {
        for (int i = 0; i < steps; i++)
        {
            driven.Time += 7;
            long session = Driven.Session + maker.Prng.Below(4);
            if (maker.Prng.Chance(0.03))
                driven.End(session);
            else
                driven.Do(maker.Next(session), session);
        }
    }

    [Fact]
    public void What_is_restored_from_buckets_is_the_same_tree_and_the_same_buckets()
    {
        for (ulong seed = 0; seed < Amounts.Of(8, 40); seed++)
        {
            var driven = new Driven();
            driven.Tree.Watch(new Watcher(driven.Tree));
            Work(driven, new OpMaker(seed), 250);
            var buckets = All(driven.Tree);

            var other = new Driven();
            Work(other, new OpMaker(seed + 1000), 50); // a history of its own
            other.Tree.Watch(new Watcher(other.Tree));
            other.Tree.BeginRestore();
            for (int b = buckets.Length - 1; b >= 0; b--)
                other.Tree.RestoreBucket(buckets[b]);
            Assert.True(other.Tree.EndRestore());

            Assert.Equal(Bench.Dump(driven.Tree), Bench.Dump(other.Tree));
            Assert.Equal(driven.Tree.Digest, other.Tree.Digest);
            Assert.Equal(driven.Tree.BucketBytes, other.Tree.BucketBytes);
            Assert.Equal(buckets, All(other.Tree));
        }
    }

    [Fact]
    public void Every_bucket_that_changes_is_told_before()
    {
        for (ulong seed = 0; seed < 40; seed++)
        {
            var driven = new Driven();
            var maker = new OpMaker(seed);
            Work(driven, maker, 100);
            var watcher = new Watcher(driven.Tree);
            driven.Tree.Watch(watcher);
            watcher.Before.Clear();
            var before = All(driven.Tree);
            Work(driven, maker, 60);
            for (int b = 0; b < before.Length; b++)
                Assert.Equal(before[b], watcher.Before.GetValueOrDefault(b) ?? Rows(driven.Tree, b));
        }
    }

    [Fact]
    public void Rows_without_their_parent_are_no_tree()
    {
        var driven = new Driven();
        driven.Tree.Watch(new Watcher(driven.Tree));
        driven.Create("/a");
        driven.Create("/a/b");
        var buckets = All(driven.Tree);
        int parent = Array.FindIndex(buckets, static b => b.AsSpan().IndexOf("/a"u8) == 8 && b.AsSpan().IndexOf("/a/b"u8) < 0);
        driven.Tree.BeginRestore();
        for (int b = 0; b < buckets.Length; b++)
            if (b != parent)
                driven.Tree.RestoreBucket(buckets[b]);
        Assert.False(driven.Tree.EndRestore());
    }
}
