using Quorate.Runtime.Health;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Health;

/// <summary>A restarted replica serves only after it has replayed its log (sessions.md §6.2). Every turn checks that.</summary>
[Trait("Tier", "Slow")]
public class ReplayTests
{
    [Theory]
    [InlineData("raft", 1), InlineData("zab", 1), InlineData("multi-paxos", 1), InlineData("totem", 1), InlineData("pbft", 1)]
    [InlineData("raft", 3), InlineData("zab", 3), InlineData("multi-paxos", 3), InlineData("totem", 3), InlineData("pbft", 4)]
    public void The_root_serves_after_its_replay(string protocol, int members)
    {
        for (ulong seed = 1; seed <= (ulong)Amounts.Of(1, 20); seed++)
        {
            var cluster = new OperatedCluster(members, protocol, seed);
            cluster.StartReady();
            cluster.Write();
            RestartOnSlowDisks(cluster);
        }
    }

    [Theory]
    [InlineData("raft", 1), InlineData("zab", 1), InlineData("multi-paxos", 1), InlineData(GroupRow.PrimaryBackup, 1)]
    [InlineData("raft", 3), InlineData(GroupRow.PrimaryBackup, 3), FullData("zab", 3), FullData("multi-paxos", 3)]
    public void A_partition_serves_after_its_replay(string protocol, int members)
    {
        for (ulong seed = 1; seed <= (ulong)Amounts.Of(1, 20); seed++)
        {
            var cluster = new OperatedCluster(members, seed: seed);
            cluster.StartReady();
            int partition = cluster.CreateGroup(protocol);
            cluster.Write(partition);
            RestartOnSlowDisks(cluster);
            Assert.All(cluster.Members, m => Assert.True(m.Member.Groups!.Find(partition)!.Sessions.Serving));
        }
    }

    [Fact]
    public void A_member_is_not_ready_while_a_partition_replays_for_longer_than_an_election()
    {
        var cluster = new OperatedCluster(1) { SnapshotBytes = 1 << 20, RecentBytes = 64 * 1024 };
        cluster.StartReady();
        int partition = cluster.CreateGroup("raft");
        cluster.Write(partition, 300);
        cluster.Kill();
        var member = cluster[1];
        member.Disk.ReadMicros = (2 * Readiness.ElectionMicros, 2 * Readiness.ElectionMicros + 1);

        cluster.Start();

        cluster.Until(() => MaintenanceSimulation.IsReady(member), "the member is ready", 100 * Readiness.ElectionMicros);
        Assert.True(member.Member.Groups!.Find(partition)!.Sessions.Serving);
    }

    [Theory, InlineData("raft"), InlineData("zab"), InlineData("multi-paxos"), InlineData("totem")]
    public void A_single_member_serves_although_a_sync_takes_longer_than_an_election(string protocol)
    {
        var cluster = new OperatedCluster(1, protocol);
        cluster.StartReady();
        cluster.Kill();
        cluster[1].Disk.JournalMicros = (6_000_000, 6_000_001);

        cluster.StartReady();
    }

    private static void RestartOnSlowDisks(OperatedCluster cluster)
    {
        cluster.Kill();
        foreach (var member in cluster.Members)
            member.Disk.JournalMicros = (20_000, 60_000);
        cluster.StartReady();
    }
}
