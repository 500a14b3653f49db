using Quorate.Runtime.Health;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Transport;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Tests an in-memory primary-backup partition with a backup that runs but is out of sync (docs/build/groups.md).</summary>
[Trait("Tier", "Slow")]
public class StaleBackupTests
{
    private const int First = 1;
    private bool _dropsFrames;

    [Theory, InlineData(2, 0), InlineData(3, 1)]
    public void A_backup_that_is_out_of_sync_is_missing_redundancy_until_it_has_caught_up(int replicas, int mayFail)
    {
        var (cluster, backup) = Formed(replicas);
        FallBehind(cluster, backup);
        var primary = cluster.LeaderOf(First);
        Assert.All(cluster.Members, m =>
            Assert.Equal(
                ($"member {backup.Number} has no vote in partition 1", mayFail, mayFail > 0 || m != primary),
                (GroupAt(m).Trouble, GroupAt(m).MayFail, ClusterHealth.Of(m.Member).IsSafeToStop)
            )
        );

        _dropsFrames = false;
        cluster.Until(
            () => cluster.Members.All(m => GroupAt(m).Trouble.Length == 0 && GroupAt(m).MayFail == replicas - 1),
            "the backup is in sync"
        );
    }

    [Fact]
    public void A_backup_that_is_in_sync_keeps_the_partition_when_the_others_restart()
    {
        var (cluster, backup) = Formed(3);
        long applied = AppliedAt(cluster.LeaderOf(First));
        RestartOthers(cluster, backup);
        AssertContinues(cluster, applied);
    }

    [Fact]
    public void The_partition_is_emptied_with_a_warning_when_only_a_backup_that_is_out_of_sync_is_left()
    {
        var (cluster, backup) = Formed(3);
        FallBehind(cluster, backup);
        RestartOthers(cluster, backup);
        cluster.Until(
            () =>
            {
                Assert.False(backup.Member.Groups!.Find(First) is { Sessions.Serving: true }, "the stale copy serves");
                return cluster.Members.All(static m => m.Member.Groups!.All is [{ Number: > First, Sessions.Serving: true }]);
            },
            "a new partition serves"
        );
        cluster.Run(1_000_000);
        Assert.All(cluster.Members, static m =>
            Assert.Equal("partition 1 was emptied, because too many members restarted", GroupAt(m).Trouble)
        );
        Assert.Equal(GroupProblems.Emptied, GroupAt(cluster.Members[0]).Problems);
    }

    [Fact]
    public void An_operator_can_promote_the_stale_backup_while_the_last_replica_in_sync_is_down()
    {
        var (cluster, backup) = Formed(2);
        FallBehind(cluster, backup);
        long applied = AppliedAt(backup);
        var primary = cluster.LeaderOf(First);
        primary.Kill();
        _dropsFrames = false;
        cluster.Run(30_000_000);
        Assert.Contains($"groups promote shop --partition 1 --member {backup.Number}", cluster.Group!.Trouble, StringComparison.Ordinal);

        cluster.DigestsOf(First).Reset(); // the promotion replaces the entries that only the primary had
        cluster.Operator.Promote("shop", First, backup.Number);
        cluster.Until(() => cluster.Operator.Open == 0, "the operator has an answer");
        Assert.Equal("", cluster.Operator.Refusal);
        primary.Start();
        AssertContinues(cluster, applied);
    }

    private static void AssertContinues(GroupCluster cluster, long applied)
    {
        cluster.AwaitWrites(3);
        cluster.Until(() => cluster.Members.All(MaintenanceSimulation.IsHealthy), "the cluster is healthy");
        Assert.Equal(First, cluster.Group!.Partitions[0].Number);
        Assert.True(AppliedAt(cluster.LeaderOf(First)) > applied);
    }

    private static GroupHealth GroupAt(SimMember member) => ClusterHealth.Of(member.Member).Groups[0];

    private static long AppliedAt(SimMember member) => member.Member.Groups!.Find(First)!.Sessions.AppliedIndex;

    private (GroupCluster World, SimMember Backup) Formed(int replicas)
    {
        var cluster = ReadinessTests.Formed(3, GroupRow.PrimaryBackup, GroupRow.Memory, replicas);
        var backup = cluster.Members.First(m => m.Member.Groups!.All.Count > 0 && m != cluster.LeaderOf(First));
        backup.Kill(); // a filter takes effect at the next start
        backup.FrameFilter = Filter;
        backup.Start();
        cluster.AwaitWrites(10);
        cluster.Until(() => cluster.Members.All(MaintenanceSimulation.IsHealthy), "the backup is in sync");
        Assert.NotSame(backup, cluster.LeaderOf(First));
        return (cluster, backup);
    }

    /// <summary>Readdresses the partition's frames to one that does not exist. The links and the root keep working.</summary>
    private byte[]? Filter(string from, FrameKind kind, ReadOnlySpan<byte> body) =>
        _dropsFrames && kind == FrameKind.Partition ? [0, 1, 1, 0, .. body[sizeof(int)..]] : null;

    private void FallBehind(GroupCluster cluster, SimMember backup)
    {
        _dropsFrames = true;
        cluster.AwaitWrites(5);
        Assert.True(AppliedAt(backup) < AppliedAt(cluster.LeaderOf(First)));
    }

    private void RestartOthers(GroupCluster cluster, SimMember backup)
    {
        var others = cluster.Members.Where(m => m != backup).ToList();
        others.ForEach(static m => m.Kill());
        _dropsFrames = false;
        others.ForEach(static m => m.Start());
    }
}
