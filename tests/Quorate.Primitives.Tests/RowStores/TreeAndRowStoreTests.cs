using Quorate.Primitives.Tests.Tree;
using Quorate.Primitives.Tree;
using Quorate.Wire;

namespace Quorate.Primitives.Tests.RowStores;

/// <summary>
/// Checks the tree and the row store together. With an empty row store, all bytes equal those of the tree alone, so members and directories
/// of the first release stay compatible.
/// </summary>
public sealed class TreeAndRowStoreTests : IApplySink
{
    private static void Do(IStateMachine machine, long zxid, byte[] request, ByteWriter transaction, IApplySink sink)
    {
        transaction.Clear();
        machine.Prepare(new PrepareContext(zxid, TreeDriver.Session, 1000 + zxid, 1 << 20, Zxid: zxid), request, transaction);
        machine.Apply(new ApplyContext(zxid, zxid, 1000 + zxid, TreeDriver.Session, false), transaction.Written, sink, new ByteWriter());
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
    public void With_an_empty_row_store_all_bytes_equal_those_of_the_tree()
    {
        var (tree, combined) = (new DataTree(), new PartitionStateMachine());
        var generator = new RequestGenerator(11);
        ByteWriter treeBytes = new(),
            combinedBytes = new();
        for (int i = 1; i <= 1500; i++)
        {
            byte[] request = Tree.TreeText.Encode(generator.Next(TreeDriver.Session), generator.Ids());
            Do(tree, i, request, treeBytes, this);
            Do(combined, i, request, combinedBytes, this);
            Assert.Equal(treeBytes.Written.ToArray(), combinedBytes.Written.ToArray());
            Assert.Equal(tree.Digest, combined.Digest);
        }
        Assert.Equal(
            (tree.RowCount, tree.EncodedBytes, tree.BucketBytes),
            (combined.RowCount, combined.EncodedBytes, combined.BucketBytes)
        );
        Assert.Equal(tree.Settings, combined.Settings);
        var slices = Snapshot(tree, 500);
        Assert.Equal(slices, Snapshot(combined, 500));
        Assert.Equal(tree.Digest, Restored(slices).Digest);
    }

    [Fact]
    public void A_snapshot_restores_the_row_store_together_with_the_tree()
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
    /// Buckets have the same bytes whatever a replica's history, and every change of a bucket is reported (pbft.md §17 H5).
    /// </summary>
    [Fact]
    public void Buckets_are_equal_at_every_replica_and_can_be_restored()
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
                $"bucket {bucket} changed without a notification"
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
            partition.Send(1 + i % 7, PrimitiveKind.Lock, "lock " + i % 11, (byte)WaitQueueOperation.Join, w => WaitQueueArguments.Join(w));
        partition.End(2);
        partition.Apply(int.MaxValue);
        return partition;
    }

    void IApplySink.Event(int type, ReadOnlySpan<byte> path, long zxid, int access) { }
}
