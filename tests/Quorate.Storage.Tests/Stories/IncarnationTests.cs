namespace Quorate.Storage.Tests.Stories;

/// <summary>A store takes back a partition that it gave up (partitions.md §4.3).</summary>
public class IncarnationTests
{
    private const int Partition = 5;

    /// <summary>The journal still holds the earlier replica's entries and vote, and the folder a snapshot that was never deleted.</summary>
    [Fact]
    public void Recovery_reads_only_the_records_of_the_present_incarnation()
    {
        var g = new Ground(StorageLevel.Disk, simulated: true);
        g.Open();
        var seat = new ReplicaAssignment(Partition, AssignmentState.Begun, "orders", "raft", 1, ClusterConfiguration.None);
        Save(g, seat);
        g.Vote(7, 2, Partition);
        for (int i = 1; i <= 5; i++)
            g.AppendTo(Partition, i, 7, new Entry(EntryKind.Command, Payload.Of("old"u8.ToArray())));
        g.Settle();
        Save(g, seat with { State = AssignmentState.Over });
        g.Store.Forget(Partition);
        string leftOver = StorePaths.Snapshot(g.Folder, Partition, new SnapshotIdentity(3, 7, 0), installed: false);
        g.Disk.Open(leftOver, create: true).Dispose();

        ulong firstBatch;
        while (!g.Store.TryClear(Partition, out firstBatch))
            g.Pump(1_000);
        Assert.False(g.Disk.Exists(leftOver));
        Save(g, seat with { Incarnation = 1, FirstBatch = firstBatch });
        g.KillAndOpen();
        var recovered = g.Store.Journal.Partition(Partition).Recover(new ReplicaId(1), 1);
        Assert.Equal((0L, 0UL, g.Store.Identity.Directory + 1), (recovered.Log.Last, recovered.Promise.Term, recovered.Directory));

        g.AppendTo(Partition, 1, 9, new Entry(EntryKind.Command, Payload.Of("new"u8.ToArray())));
        g.Settle();
        g.KillAndOpen();
        Assert.Equal((1L, "new"), (g.Store.Journal.Partition(Partition).Map.Last, g.Read(1, Partition)));
        Assert.Empty(g.Store.Damage);
    }

    private static void Save(Ground g, ReplicaAssignment seat)
    {
        long version = g.Store.Assignments.Set(seat);
        while (g.Store.Assignments.Saved < version)
            g.Pump(1_000);
    }
}
