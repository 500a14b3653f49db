using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives.Tests.Tree;

/// <summary>Checks that the rows of deleted nodes are released, and that renumbered nodes do not change.</summary>
public sealed class ShrinkTests
{
    private const int Ephemeral = 1;

    [Theory, InlineData(1UL), FullData(2UL), Trait("Tier", "Slow")]
    public void A_tree_that_shrinks_between_requests_behaves_as_one_that_does_not(ulong seed)
    {
        var (plain, shrunk, chance) = (new TreeDriver(), new TreeDriver(), new Prng(seed));
        for (int i = 0; i < 12_000; i++)
            Both(t => t.Create($"/junk{i}", i % 2 * Ephemeral));
        for (int i = 0; i < 2_000; i++)
            Change();
        Both(static t => t.Create("/zookeeper/quota/p1"));
        Both(static t => t.Create("/zookeeper/quota/p1/zookeeper_limits", data: "count=100000,bytes=-1"));
        Both(static t => t.Create("/zookeeper/quota/p1/zookeeper_stats"));
        for (int i = 0; i < 12_000; i++)
            Both(t => t.Delete($"/junk{i * 7_919 % 12_000}"));
        while (shrunk.Tree.Compact())
            for (int i = 0; i < 200; i++)
                Change();
        Assert.InRange(shrunk.Tree.Memory.Held, 0, plain.Tree.Memory.Held / 4);
        Both(static t => Encoding.UTF8.GetString(t.Tree.Data(t.Node("/zookeeper/quota/p1/zookeeper_stats"))));
        Assert.Equal(plain.Tree.Digest, Restored(shrunk.Tree).Digest);
        Both(static t =>
        {
            t.End();
            return t.Events();
        });
        for (int i = 0; i < 2_000; i++)
            Change();

        void Change()
        {
            string parent = $"/p{chance.Below(20)}",
                child = $"{parent}/c{chance.Below(50)}";
            int kind = (int)chance.Below(5);
            Both(t =>
                kind switch
                {
                    0 => t.Create(parent),
                    1 => t.Create(child),
                    2 => t.Create(child, Ephemeral),
                    3 => t.Set(child, data: "x"),
                    _ => t.Delete(child),
                }
            );
        }

        void Both(Func<TreeDriver, string> request)
        {
            Assert.Equal(request(plain), request(shrunk));
            Assert.Equal(plain.Tree.Digest, shrunk.Tree.Digest);
        }
    }

    [Fact, Trait("Tier", "Slow")]
    public void A_tree_shrinks_after_a_restore_that_left_out_whole_chunks_but_not_during_a_snapshot()
    {
        var t = new TreeDriver();
        for (int i = 0; i < 20_000; i++)
            t.Create($"/n{i}");
        for (int i = 1_500; i < 17_000; i++)
            t.Delete($"/n{i}");
        var restored = Restored(t.Tree);
        CompactAll(restored);
        Assert.InRange(restored.Memory.Held, 0, restored.Memory.Live + 100_000);
        Assert.NotEqual(0, restored.Find("/n19999"u8));
        Assert.Equal(t.Tree.Digest, Restored(restored).Digest);

        int last = t.Node("/n19999");
        t.Tree.BeginSnapshot(new ByteWriter());
        CompactAll(t.Tree);
        Assert.Equal(last, t.Node("/n19999"));
        t.Tree.AbandonSnapshot();
        CompactAll(t.Tree);
        Assert.NotEqual(last, t.Node("/n19999"));
    }

    /// <summary>These sizes leave the largest possible remainders in small slabs, which no compaction can remove.</summary>
    [Theory, InlineData(40_000), InlineData(45_000), InlineData(56_000), InlineData(24_000)]
    public void Compaction_ends_and_an_emptied_tree_keeps_no_large_slab(int size)
    {
        var t = new TreeDriver();
        string data = new('x', size);
        for (int i = 0; i < 100; i++)
        {
            t.Create($"/n{i}", data: data);
            CompactAll(t.Tree);
        }
        for (int i = 0; i < 100; i++)
        {
            t.Delete($"/n{i}");
            CompactAll(t.Tree);
        }
        Assert.InRange(t.Tree.SlabBytes, 0, 256 * 1024);
    }

    private static void CompactAll(DataTree tree)
    {
        for (int steps = 0; tree.Compact(); steps++)
            Assert.True(steps < 1_000, "compaction does not end");
    }

    private static DataTree Restored(DataTree tree)
    {
        var (restored, slice) = (new DataTree(), new ByteWriter());
        tree.BeginSnapshot(slice);
        Assert.True(tree.WriteSnapshotSlice(int.MaxValue, slice));
        restored.BeginRestore();
        Assert.True(restored.RestoreSlice(slice.Written) && restored.EndRestore());
        return restored;
    }
}
