using Quorate.Wire;
using static Quorate.Simulation.Tests.Links.LinkCluster;

namespace Quorate.Simulation.Tests.Links;

/// <summary>Tests a member that cannot store the snapshot that it has received.</summary>
[Trait("Tier", "Slow")]
public class FailedSnapshotTests
{
    [Theory]
    [InlineData("raft"), InlineData("zab"), InlineData("multi-paxos"), InlineData(GroupRow.PrimaryBackup)]
    [InlineData("totem"), InlineData("pbft")]
    public void The_member_receives_the_snapshot_again_after_a_short_pause(string protocol)
    {
        var cluster = new LinkCluster(protocol, entryBytes: 56 * 1024, snapshotBytes: 64 * 1024);
        var (leader, away) = (cluster.Leader, cluster.Follower);
        away.Kill();
        var client = cluster.Connect(leader);
        for (int write = 0; write < 3 * Limits.PbftCheckpointEvery; write++)
            cluster.Await(cluster.Put(client, write % 40, 10_000));
        away.Disk.FailOnce(SimDiskOp.Write, 0, DiskFailure.Full, ".snapshot.part");
        away.Start();
        cluster.Until(() => cluster.Count("Write failed") > 0);

        cluster.Until(() => cluster.ReplicaOf(away)!.Sessions.Serving, 3 * Limits.ReceiveRetryMicros);

        Assert.Equal(1, away.Member.Store.Snapshots.Totals.Received);
    }
}
