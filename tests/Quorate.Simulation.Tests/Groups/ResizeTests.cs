using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Groups and clusters that grow and shrink while clients write (partitions.md §4.3, §6).</summary>
[Trait("Tier", "Slow")]
public class ResizeTests
{
    private const string Shop = "shop";

    public static TheoryData<string> Protocols => ["raft", "multi-paxos", "zab", GroupRow.PrimaryBackup];

    [Theory, MemberData(nameof(Protocols))]
    public void A_group_with_the_default_count_grows_with_its_cluster(string protocol)
    {
        var world = Formed(1, 2, protocol);
        world.Add();
        AwaitReplicas(world, 2);
        world.Add();
        world.Add();
        AwaitReplicas(world, 3);
        var applied = world.Members[0].Member.Groups!.All.Select(static p => (p.Number, p.Sessions.AppliedIndex)).ToList();
        world.Members[0].Kill();
        world.Until(
            () =>
                applied.TrueForAll(was =>
                    world.Members.Any(m =>
                        m.Alive
                        && m.Member.Groups!.Find(was.Number) is { Sessions: { Leading: true, Serving: true } now }
                        && now.AppliedIndex >= was.AppliedIndex
                    )
                ),
            "the added members lead"
        );
    }

    [Fact]
    public void A_group_with_one_requested_replica_does_not_grow()
    {
        var world = Formed(3, 1, replicas: 1);
        world.Run(3_000_000);
        Assert.Equal((1, 0, ""), (world.Group!.Partitions[0].Present.Members.Length, world.Group.Partitions[0].Moves, world.Group.Trouble));
    }

    /// <summary>Members take the partition back, twice. Then the power fails, and only two that took it back start again.</summary>
    [Theory, MemberData(nameof(Protocols))]
    public void Members_take_back_what_they_gave_up_and_recover_only_that(string protocol)
    {
        var world = Formed(3, 1, protocol);
        foreach (int replicas in (int[])[1, 3, 1, 3])
        {
            world.Clients[0].ValueBytes = replicas == 1 ? 100 : 4_000; // so that the earlier replicas have snapshots, too
            world.Operator.SetReplicas(Shop, replicas);
            AwaitReplicas(world, replicas);
        }
        var returned = world.Members.Where(static m => m.Member.Groups!.FindAssignment(1)!.Incarnation > 0).ToList();
        Assert.InRange(returned.Count, 2, 3);
        foreach (var member in world.Members)
        {
            member.Kill();
            member.Disk.Crash();
        }
        foreach (var member in returned.Take(2))
            member.Start();
        AssertServes(world);
    }

    /// <summary>
    /// 1 One replica is down, and keeps the first configuration. 2 Another member gives the partition up, and starts to take it back.
    /// 3 Only these two run. They are a majority of the first configuration, and both lack acknowledged writes.
    /// </summary>
    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab")]
    public void A_replica_that_was_taken_back_has_no_vote_in_an_old_configuration(string protocol)
    {
        var world = Formed(4, 1, protocol);
        var founders = world.Members.Where(static m => m.Member.Groups!.All.Count > 0).ToList();
        var (returning, stale) = (founders[0], founders[1]);
        stale.Kill();
        world.Ask(MembershipChange.Remove, returning);
        world.Until(() => returning.Member.Groups!.All.Count == 0, "it gives the partition up");
        AssertServes(world);
        Assert.Null(world.Ask(MembershipChange.Keep, returning));
        world.Operator.SetReplicas(Shop, 4);
        world.Until(() => returning.Member.Groups!.All.Count == 1, "it takes the partition back", stepMicros: 20);
        foreach (var other in world.Members.Except([returning, stale]))
            other.Kill();
        Assert.Equal(0, returning.Store!.Journal.Find(1)!.Map.Last);
        stale.Start();
        world.Run(3_000_000);
        Assert.False(stale.Member.Groups!.All[0].Sessions.Leading || returning.Member.Groups!.All[0].Sessions.Leading);
    }

    [Theory, InlineData(GroupRow.Disk), InlineData(GroupRow.Mapped), InlineData(GroupRow.Memory)]
    public void A_cluster_goes_from_three_members_to_five_and_back_without_wiping(string storage)
    {
        var world = Formed(3, 3, storage: storage);
        SimMember[] added = [world.Add(), world.Add()];
        world.Members[0].Member.Groups!.Balance();
        world.Until(() => Array.TrueForAll(added, static m => m.Member.Groups!.All.Count > 0), "the new members hold replicas");
        world.Until(() => !world.Group!.Balances, "the group is balanced");
        foreach (var member in added)
        {
            world.Remove(member);
            member.Kill();
        }
        AwaitReplicas(world, 3);
        Assert.Contains(world.Members, static m => m.Alive && m.Member.Groups!.Assignments.Any(static s => s.Incarnation > 0));
        world.Members[0].Kill();
        AssertServes(world);
    }

    [Fact]
    public void A_refused_removal_changes_nothing()
    {
        var world = Formed(3, 2);
        long version = world.Group!.Version;
        string? refusal = world.Ask(MembershipChange.Remove, world.Members[2]);
        Assert.Contains("quorate groups set shop --replicas 2", refusal, StringComparison.Ordinal);
        world.Run(2_000_000);
        Assert.Equal(version, world.Group!.Version);
    }

    [Fact]
    public void A_drain_can_be_cancelled()
    {
        var world = Formed(4, 2);
        var member = world.Members.First(static m => m.Member.Groups!.All.Count > 0);
        Assert.Contains(MemberDrains.InProgress, world.Ask(MembershipChange.Remove, member), StringComparison.Ordinal);
        world.Until(() => member.Member.Groups!.All.Count == 0, "it is drained");
        Assert.Null(world.Ask(MembershipChange.Keep, member));
        Assert.Empty(world.Group!.Drained);
        world.Operator.SetReplicas(Shop, 4);
        AwaitReplicas(world, 4);
    }

    [Theory, InlineData("raft", 0), InlineData(GroupRow.PrimaryBackup, 0), InlineData("raft", 3)]
    public void A_dead_member_of_three_can_be_removed_and_replaced(string protocol, int replicas)
    {
        var world = Formed(3, 2, protocol, replicas);
        var dead = world.Members[2];
        dead.Kill();
        world.Run(1_000_000);
        if (replicas > 0)
        {
            Assert.Contains("--replicas 2", world.Ask(MembershipChange.Remove, dead), StringComparison.Ordinal);
            world.Operator.SetReplicas(Shop, 2);
        }
        world.Remove(dead);
        AwaitReplicas(world, 2);
        world.Add();
        AwaitReplicas(world, replicas > 0 ? 2 : 3);
    }

    [Fact]
    public void A_group_is_created_while_one_of_three_is_down_and_grows_when_it_returns()
    {
        var world = Formed(3, 1);
        world.Members[2].Kill();
        world.Operator.Create("bank", "raft", 2, replicas: 3);
        world.Until(() => world.Group is { Name: "bank", State: GroupState.Listed, Trouble.Length: > 0 }, "it says what it lacks");
        Assert.EndsWith("start member 3", world.Group!.Trouble, StringComparison.Ordinal);
        world.Members[2].Start();
        AwaitReplicas(world, 3);
    }

    [Fact]
    public void Requests_that_cannot_succeed_are_refused_at_once()
    {
        var world = Formed(3, 2);
        long version = world.Members[0].Member.Groups!.Catalog.Version;
        AssertRefused("do not fit", f => f.Create("bank", "raft", Placement.MaxReplicas - 1));
        AssertRefused("4 replicas need 4 members", f => f.Create("bank", "raft", 1, replicas: 4));
        AssertRefused("there is no other member", f => f.SetReplicas(Shop, 4));
        Assert.Equal(version, world.Members[0].Member.Groups!.Catalog.Version);
        world.Operator.Create("bank", "raft", Placement.MaxReplicas - 2);
        world.Until(() => world.Group!.Name == "bank", "the largest group that fits is accepted");

        void AssertRefused(string reason, Action<GroupOperator> ask)
        {
            ask(world.Operator);
            world.Until(() => world.Operator.Open == 0, "it is answered");
            Assert.Contains(reason, world.Operator.Refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Of_two_concurrent_groups_that_do_not_fit_together_the_second_is_refused()
    {
        var world = Formed(3, 2);
        world.Operator.Create("bank", "raft", 1);
        world.Operator.Create("depot", "raft", Placement.MaxReplicas - 2);
        world.Until(() => world.Operator.Open == 0, "both are answered");
        Assert.Matches("cannot create group \"depot\".*do not fit", world.Operator.Refusal);
        Assert.DoesNotContain(world.Members[0].Member.Groups!.Catalog.Groups, static g => g.Name == "depot");
    }

    private static NeighborWorld Formed(
        int members,
        int partitions,
        string protocol = "raft",
        int replicas = 0,
        string storage = GroupRow.Disk
    )
    {
        var world = new NeighborWorld(members);
        world.Form(partitions, protocol, replicas, storage);
        foreach (var client in world.Clients)
            client.PauseMicros = 50_000;
        return world;
    }

    private static void AwaitReplicas(NeighborWorld world, int replicas)
    {
        world.Until(
            () =>
                world.Group!.Partitions.All(p =>
                    !p.IsMoving
                    && p.Present.Members.Length == replicas
                    && world.Members.Count(m => m.Alive && m.Member.Groups!.Find(p.Number) is { Sessions.Serving: true }) == replicas
                ),
            $"every partition has {replicas} replicas that serve"
        );
        AssertServes(world);
    }

    /// <summary>The world compares the states of all replicas at every position, so a write also proves that nothing was lost.</summary>
    private static void AssertServes(NeighborWorld world) => world.OthersWrite(20);
}
