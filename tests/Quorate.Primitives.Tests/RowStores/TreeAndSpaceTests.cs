using Quorate.Primitives.Tests.Tree;
using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Beside an empty space everything is the tree's own, byte for byte: members and directories of the first release go on.
/// </summary>
public sealed class TreeAndSpaceTests : IApplySink
{
    private static void Do(IStateMachine machine, long zxid, byte[] request, ByteWriter transaction, IApplySink sink)
    {
        transaction.Clear();
        machine.Prepare(new PrepareContext(zxid, Driven.Session, 1000 + zxid, 1 << 20, Zxid: zxid), request, transaction);
        machine.Apply(new ApplyContext(zxid, zxid, 1000 + zxid, Driven.Session, false), transaction.Written, sink, new ByteWriter());
        machine.ReleasePending(zxid);
    }

    private static List<byte[]> Snapshot(IStateMachine machine, int slice)
    {
        var slices = new List<byte[]>();
        var w = new ByteWriter();
        machine.BeginSnapshot(w);
        slices.Add(w.Written.ToArray());
        for (bool last = false; !last; )
        {
            w.Clear();
            last = machine.WriteSnapshotSlice(slice, w);
            slices.Add(w.Written.ToArray());
        }
        return slices;
    }

    private static PartitionStateMachine Restored(List<byte[]> slices)
    {
        var machine = new PartitionStateMachine();
        machine.BeginRestore();
        Assert.All(slices, s => Assert.True(machine.RestoreSlice(s)));
        Assert.True(machine.EndRestore());
        return machine;
    }

    [Fact]
    public void With_an_empty_space_everything_is_the_trees_own()
    {
        var (tree, both) = (new DataTree(), new PartitionStateMachine());
        var maker = new OpMaker(11);
        ByteWriter trees = new(),
            boths = new();
        for (int i = 1; i <= 1500; i++)
        {
            byte[] request = Tree.Bench.Encode(maker.Next(Driven.Session), maker.Ids());
            Do(tree, i, request, trees, this);
            Do(both, i, request, boths, this);
            Assert.Equal(trees.Written.ToArray(), boths.Written.ToArray());
            Assert.Equal(tree.Digest, both.Digest);
        }
        Assert.Equal((tree.RowCount, tree.EncodedBytes, tree.BucketBytes), (both.RowCount, both.EncodedBytes, both.BucketBytes));
        Assert.Equal(tree.Settings, both.Settings);
        var slices = Snapshot(tree, 500);
        Assert.Equal(slices, Snapshot(both, 500));
        Assert.Equal(tree.Digest, Restored(slices).Digest);
    }

    [Fact]
    public void What_the_space_holds_comes_back_beside_the_tree()
    {
        var partition = Filled();
        var slices = Snapshot(partition.Leader, 300);
        Assert.True(slices.Count > 5);
        var restored = Restored(slices);
        Assert.Equal((partition.Leader.Digest, partition.Leader.RowCount), (restored.Digest, restored.RowCount));
        slices.RemoveAt(slices.Count - 2);
        var half = new PartitionStateMachine();
        half.BeginRestore();
        Assert.False(slices.TrueForAll(s => half.RestoreSlice(s)) && half.EndRestore());
    }

    private sealed class Changed : IBucketWatcher
    {
        public SortedSet<int> Buckets { get; } = [];

        public void Changing(int bucket) => Buckets.Add(bucket);
    }

    /// <summary>
    /// pbft.md §17 H5: the same rows in the same bytes, whatever a replica's history; and each bucket that changes is said.
    /// </summary>
    [Fact]
    public void Buckets_are_the_same_at_every_replica_and_come_back()
    {
        var partition = Filled();
        var (other, changed) = (Restored(Snapshot(partition.Leader, 300)), new Changed());
        partition.Leader.Watch(changed);
        other.Watch(new Changed());
        var (restored, w) = (new PartitionStateMachine(), new ByteWriter());
        restored.Watch(new Changed());
        restored.BeginRestore();
        for (int bucket = 0; bucket < restored.Buckets; bucket++)
        {
            byte[] rows = BucketOf(partition.Leader, bucket);
            Assert.Equal(rows, BucketOf(other, bucket));
            Assert.Equal(rows.Length > 0, changed.Buckets.Contains(bucket));
            if (rows.Length > 0)
                restored.RestoreBucket(rows);
        }
        Assert.True(restored.EndRestore());
        Assert.Equal(partition.Leader.Digest, restored.Digest);

        var before = Enumerable.Range(0, restored.Buckets).Select(b => BucketOf(partition.Leader, b)).ToList();
        changed.Buckets.Clear();
        partition.End(3);
        partition.Settle();
        for (int bucket = 0; bucket < before.Count; bucket++)
            Assert.True(
                changed.Buckets.Contains(bucket) || before[bucket].AsSpan().SequenceEqual(BucketOf(partition.Leader, bucket)),
                $"bucket {bucket} changed unsaid"
            );

        byte[] BucketOf(PartitionStateMachine machine, int bucket)
        {
            w.Clear();
            machine.WriteBucket(bucket, w);
            return w.Written.ToArray();
        }
    }

    private static Partition Filled()
    {
        var partition = new Partition();
        for (long i = 0; i < 60; i++)
            partition.Send(1 + i % 7, PrimitiveKind.Lock, "lock " + i % 11, (byte)WaitQueueOperation.Join, w => Ask.Join(w));
        partition.End(2);
        partition.Apply(int.MaxValue);
        return partition;
    }

    void IApplySink.Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }
}
