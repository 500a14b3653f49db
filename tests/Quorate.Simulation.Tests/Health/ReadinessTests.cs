using Quorate.Runtime.Health;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Wire;
using static Quorate.Simulation.Tests.Health.MaintenanceSimulation;

namespace Quorate.Simulation.Tests.Health;

/// <summary>Tests what readiness waits for, and what must not block it (partitions.md §9.3).</summary>
[Trait("Tier", "Slow")]
public class ReadinessTests
{
    [Fact]
    public void A_member_with_an_empty_disk_is_ready_when_it_has_its_vote_back()
    {
        var cluster = new GroupCluster(3);
        foreach (var member in cluster.Members)
            member.Start();
        cluster.Until(() => cluster.Members.All(IsReady), "all members are ready");
        var wiped = cluster.Members[2];
        wiped.Kill();
        wiped.Disk = new SimDisk(7);
        wiped.Start();
        cluster.Until(() => IsReady(wiped), "the member is ready", stepMicros: 200);
        Assert.True(wiped.Member.Sessions.Configuration.IsVoter(wiped.Member.Options.Self, wiped.Directory));
    }

    [Theory, InlineData("raft", GroupRow.Memory), InlineData(GroupRow.PrimaryBackup, GroupRow.Memory), InlineData("zab", GroupRow.Disk)]
    public void A_cold_start_is_not_blocked(string protocol, string storage)
    {
        var cluster = Formed(3, protocol, storage);
        foreach (var member in cluster.Members)
            member.Kill();
        foreach (var member in cluster.Members)
            member.Start();
        Assert.InRange(TimeToReady(cluster, cluster.Members[0]), 0, Readiness.LinkMicros);
        cluster.Until(() => cluster.Members.All(IsReady), "all members are ready");
    }

    [Fact]
    public void A_partition_without_a_quorum_does_not_block()
    {
        var cluster = Formed(3, "raft", GroupRow.Disk, replicas: 2);
        var holders = cluster.Group!.Partitions[0].Present.Members.Select(m => cluster.Members[m.Id.Value - 1]).ToArray();
        holders[0].Kill();
        holders[0].Disk = new SimDisk(7);
        holders[0].Start();
        Assert.InRange(TimeToReady(cluster, holders[0]), 0, Readiness.ElectionMicros / 2);
        cluster.Until(() => !holders[1].Member.Groups!.All[0].Sessions.Serving, "the partition has no quorum");
    }

    [Fact]
    public void A_member_that_is_down_does_not_block_and_readiness_is_never_revoked()
    {
        var cluster = Formed(5, "raft", GroupRow.Disk);
        var (down, restarted) = (cluster.Members[0], cluster.Members[1]);
        down.Kill();
        restarted.Kill();
        restarted.Start();
        Assert.InRange(TimeToReady(cluster, restarted), 0, Readiness.ElectionMicros / 2);
        foreach (var other in cluster.Members.Skip(2))
            other.Kill();
        cluster.Until(() => !restarted.Member.Serving, "the member has no quorum");
        Assert.True(restarted.Member.HasCaughtUp);
    }

    [Fact]
    public void A_learner_is_ready_without_a_vote_and_does_not_block_while_it_is_down()
    {
        var cluster = Formed(3, "raft", GroupRow.Memory);
        var learner = cluster.AddLearner();
        Assert.InRange(TimeToReady(cluster, learner), 0, Readiness.LinkMicros);
        learner.Kill();
        cluster.Members[0].Kill();
        cluster.Members[0].Start();
        Assert.InRange(TimeToReady(cluster, cluster.Members[0]), 0, Readiness.ElectionMicros / 2);
    }

    internal static GroupCluster Formed(int members, string protocol, string storage, int replicas = 0)
    {
        var cluster = new GroupCluster(members);
        cluster.Form(1, protocol, replicas, storage);
        cluster.Clients[0].PauseMicros = 500_000;
        cluster.Until(() => cluster.Members.All(IsHealthy), "the cluster is healthy");
        return cluster;
    }

    /// <summary>Measures the simulated time by which readiness follows serving.</summary>
    private static long TimeToReady(GroupCluster cluster, SimMember member)
    {
        cluster.Until(() => member.Member.Serving, "the member serves");
        long since = cluster.Schedule.NowMicros;
        cluster.Until(() => IsReady(member), "the member is ready");
        return cluster.Schedule.NowMicros - since;
    }
}
