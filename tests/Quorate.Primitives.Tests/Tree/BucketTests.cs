using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Checks that the buckets that a quorum certifies have the same bytes whatever a replica's history (pbft.md §17 H5).</summary>
public sealed class BucketTests
{
    /// <summary>Keeps each bucket as it was before its first change, as a frozen view does.</summary>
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

    private static void Work(TreeDriver driver, RequestGenerator generator, int steps)
    {
        for (int i = 0; i < steps; i++)
        {
            driver.Time += 7;
            long session = TreeDriver.Session + generator.Prng.Below(4);
            if (generator.Prng.Chance(0.03))
                driver.End(session);
            else
                driver.Do(generator.Next(session), session);
        }
    }

    [Fact, Trait("Tier", "Slow")]
    public void Restoring_from_buckets_produces_the_same_tree_and_the_same_buckets()
    {
        for (ulong seed = 0; seed < Amounts.Of(3, 40); seed++)
        {
            var driver = new TreeDriver();
            driver.Tree.Watch(new Watcher(driver.Tree));
            Work(driver, new RequestGenerator(seed), 250);
            var buckets = All(driver.Tree);

            var other = new TreeDriver();
            Work(other, new RequestGenerator(seed + 1000), 50); // a different history
            other.Tree.Watch(new Watcher(other.Tree));
            other.Tree.BeginRestore();
            for (int b = buckets.Length - 1; b >= 0; b--)
                other.Tree.RestoreBucket(buckets[b]);
            Assert.True(other.Tree.EndRestore());

            Assert.Equal(TreeText.Dump(driver.Tree), TreeText.Dump(other.Tree));
            Assert.Equal(driver.Tree.Digest, other.Tree.Digest);
            Assert.Equal(driver.Tree.BucketBytes, other.Tree.BucketBytes);
            Assert.Equal(buckets, All(other.Tree));
        }
    }

    [Fact]
    public void Every_change_of_a_bucket_is_reported_in_advance()
    {
        for (ulong seed = 0; seed < 40; seed++)
        {
            var driver = new TreeDriver();
            var generator = new RequestGenerator(seed);
            Work(driver, generator, 100);
            var watcher = new Watcher(driver.Tree);
            driver.Tree.Watch(watcher);
            watcher.Before.Clear();
            var before = All(driver.Tree);
            Work(driver, generator, 60);
            for (int b = 0; b < before.Length; b++)
                Assert.Equal(before[b], watcher.Before.GetValueOrDefault(b) ?? Rows(driver.Tree, b));
        }
    }

    [Fact]
    public void Rows_without_their_parent_are_rejected()
    {
        var driver = new TreeDriver();
        driver.Tree.Watch(new Watcher(driver.Tree));
        driver.Create("/a");
        driver.Create("/a/b");
        var buckets = All(driver.Tree);
        int parent = Array.FindIndex(buckets, static b => b.AsSpan().IndexOf("/a"u8) == 8 && b.AsSpan().IndexOf("/a/b"u8) < 0);
        driver.Tree.BeginRestore();
        for (int b = 0; b < buckets.Length; b++)
            if (b != parent)
                driver.Tree.RestoreBucket(buckets[b]);
        Assert.False(driver.Tree.EndRestore());
    }
}
