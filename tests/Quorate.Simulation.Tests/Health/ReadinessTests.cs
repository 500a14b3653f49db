using Quorate.Runtime.Health;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Wire;
using static Quorate.Simulation.Tests.Health.MaintenanceWorld;

namespace Quorate.Simulation.Tests.Health;

/// <summary>What readiness waits for, and what must not block it (partitions.md §9.3).</summary>
[Trait("Tier", "Slow")]
public class ReadinessTests
{
    [Fact]
    public void A_member_with_an_empty_disk_is_ready_when_it_has_its_vote_back()
    {
        var world = new NeighborWorld(3);
        foreach (var member in world.Members)
            member.Start();
        world.Until(() => world.Members.All(IsReady), "all are ready");
        var wiped = world.Members[2];
        wiped.Kill();
        wiped.Disk = new SimDisk(7);
        wiped.Start();
        world.Until(() => IsReady(wiped), "it is ready", stepMicros: 200);
        Assert.True(wiped.Member.Sessions.Configuration.IsVoter(wiped.Member.Options.Self, wiped.Directory));
    }

    [Theory, InlineData("raft", GroupRow.Memory), InlineData(GroupRow.PrimaryBackup, GroupRow.Memory), InlineData("zab", GroupRow.Disk)]
    public void A_cold_start_is_not_blocked(string protocol, string storage)
    {
        var world = Formed(3, protocol, storage);
        foreach (var member in world.Members)
            member.Kill();
        foreach (var member in world.Members)
            member.Start();
        Assert.InRange(TimeToReady(world, world.Members[0]), 0, Readiness.LinkMicros);
        world.Until(() => world.Members.All(IsReady), "all are ready");
    }

    [Fact]
    public void A_partition_without_a_quorum_does_not_block()
    {
        var world = Formed(3, "raft", GroupRow.Disk, replicas: 2);
        var holders = world.Group!.Partitions[0].Present.Members.Select(m => world.Members[m.Id.Value - 1]).ToArray();
        holders[0].Kill();
        holders[0].Disk = new SimDisk(7);
        holders[0].Start();
        Assert.InRange(TimeToReady(world, holders[0]), 0, Readiness.ElectionMicros / 2);
        world.Until(() => !holders[1].Member.Groups!.All[0].Sessions.Serving, "the partition has no quorum");
    }

    [Fact]
    public void A_member_that_is_down_does_not_block_and_readiness_is_not_taken_back()
    {
        var world = Formed(5, "raft", GroupRow.Disk);
        var (down, restarted) = (world.Members[0], world.Members[1]);
        down.Kill();
        restarted.Kill();
        restarted.Start();
        Assert.InRange(TimeToReady(world, restarted), 0, Readiness.ElectionMicros / 2);
        foreach (var other in world.Members.Skip(2))
            other.Kill();
        world.Until(() => !restarted.Member.Serving, "it has no quorum");
        Assert.True(restarted.Member.HasCaughtUp);
    }

    [Fact]
    public void A_learner_is_ready_without_a_vote_and_does_not_block_while_it_is_down()
    {
        var world = Formed(3, "raft", GroupRow.Memory);
        var learner = world.AddLearner();
        Assert.InRange(TimeToReady(world, learner), 0, Readiness.LinkMicros);
        learner.Kill();
        world.Members[0].Kill();
        world.Members[0].Start();
        Assert.InRange(TimeToReady(world, world.Members[0]), 0, Readiness.ElectionMicros / 2);
    }

    internal static NeighborWorld Formed(int members, string protocol, string storage, int replicas = 0)
    {
        var world = new NeighborWorld(members);
        world.Form(1, protocol, replicas, storage);
        world.Clients[0].PauseMicros = 500_000;
        world.Until(() => world.Members.All(IsHealthy), "the cluster is healthy");
        return world;
    }

    /// <summary>Measures the simulated time by which readiness follows serving.</summary>
    private static long TimeToReady(NeighborWorld world, SimMember member)
    {
        world.Until(() => member.Member.Serving, "it serves");
        long since = world.Schedule.NowMicros;
        world.Until(() => IsReady(member), "it is ready");
        return world.Schedule.NowMicros - since;
    }
}
