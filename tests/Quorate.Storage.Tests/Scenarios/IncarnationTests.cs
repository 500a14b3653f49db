namespace Quorate.Storage.Tests;

/// <summary>A store takes back a partition that it gave up (partitions.md §4.3).</summary>
public class IncarnationTests
{
    private const int Partition = 5;

    /// <summary>The journal still holds the earlier replica's entries and vote, and one of its snapshots was never deleted.</summary>
    [Fact]
    public void Recovery_reads_only_the_records_of_the_current_incarnation()
    {
        var member = new TestMember(StorageLevel.Disk, simulated: true);
        member.Open();
        var assignment = new ReplicaAssignment(Partition, AssignmentState.Begun, "orders", "raft", 1, ClusterConfiguration.None);
        Save(member, assignment);
        member.Vote(7, 2, Partition);
        for (int i = 1; i <= 5; i++)
            member.AppendTo(Partition, i, 7, new Entry(EntryKind.Command, Payload.Of("old"u8.ToArray())));
        member.Settle();
        Save(member, assignment with { State = AssignmentState.Over });
        member.Store.Forget(Partition);
        string leftOver = StorePaths.Snapshot(member.Folder, Partition, new SnapshotIdentity(3, 7, 0), installed: false);
        member.Disk.Open(leftOver, create: true).Dispose();

        ulong firstBatch;
        while (!member.Store.TryClear(Partition, out firstBatch))
            member.Advance(1_000);
        Assert.False(member.Disk.Exists(leftOver));
        Save(member, assignment with { Incarnation = 1, FirstBatch = firstBatch });
        member.KillAndOpen();
        var recovered = member.Store.Journal.Partition(Partition).Recover(new ReplicaId(1), 1);
        Assert.Equal((0L, 0UL, member.Store.Identity.Directory + 1), (recovered.Log.Last, recovered.Promise.Term, recovered.Directory));

        member.AppendTo(Partition, 1, 9, new Entry(EntryKind.Command, Payload.Of("new"u8.ToArray())));
        member.Settle();
        member.KillAndOpen();
        Assert.Equal((1L, "new"), (member.Store.Journal.Partition(Partition).Map.Last, member.Read(1, Partition)));
        Assert.Empty(member.Store.Damage);
    }

    private static void Save(TestMember member, ReplicaAssignment assignment)
    {
        long version = member.Store.Assignments.Set(assignment);
        while (member.Store.Assignments.Saved < version)
            member.Advance(1_000);
    }
}
