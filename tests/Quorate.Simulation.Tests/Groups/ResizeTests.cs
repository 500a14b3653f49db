using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests groups and clusters that grow and shrink while clients write (partitions.md §4.3, §6).</summary>
[Trait("Tier", "Slow")]
public class ResizeTests
{
    private const string Shop = "shop";

    public static TheoryData<string> Protocols => ["raft", "multi-paxos", "zab", GroupRow.PrimaryBackup];

    [Theory, MemberData(nameof(Protocols))]
    public void A_group_with_the_default_count_grows_with_its_cluster(string protocol)
    {
        var cluster = Formed(1, 2, protocol);
        cluster.Add();
        AwaitReplicas(cluster, 2);
        cluster.Add();
        cluster.Add();
        AwaitReplicas(cluster, 3);
        var applied = cluster.Members[0].Member.Groups!.All.Select(static p => (p.Number, p.Sessions.AppliedIndex)).ToList();
        cluster.Members[0].Kill();
        cluster.Until(
            () =>
                applied.TrueForAll(was =>
                    cluster.Members.Any(m =>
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
        var cluster = Formed(3, 1, replicas: 1);
        cluster.Run(3_000_000);
        Assert.Equal(
            (1, 0, ""),
            (cluster.Group!.Partitions[0].Present.Members.Length, cluster.Group.Partitions[0].Moves, cluster.Group.Trouble)
        );
    }

    /// <summary>
    /// Members give up the partition and get it back, twice. Then the power fails, and only two of those members restart.
    /// </summary>
    [Theory, MemberData(nameof(Protocols))]
    public void Members_that_get_a_partition_back_recover_only_its_new_replica(string protocol)
    {
        var cluster = Formed(3, 1, protocol);
        foreach (int replicas in (int[])[1, 3, 1, 3])
        {
            cluster.Clients[0].ValueBytes = replicas == 1 ? 100 : 4_000; // so that the earlier replicas have snapshots, too
            cluster.Operator.SetReplicas(Shop, replicas);
            AwaitReplicas(cluster, replicas);
        }
        var returned = cluster.Members.Where(static m => m.Member.Groups!.FindAssignment(1)!.Incarnation > 0).ToList();
        Assert.InRange(returned.Count, 2, 3);
        foreach (var member in cluster.Members)
        {
            member.Kill();
            member.Disk.Crash();
        }
        foreach (var member in returned.Take(2))
            member.Start();
        AssertServes(cluster);
    }

    /// <summary>
    /// 1. One replica is down, and keeps the first configuration. 2. Another member gives up the partition, and starts to get it back. 3.
    /// Only these two run. They are a majority of the first configuration, and both lack acknowledged writes.
    /// </summary>
    [Theory, InlineData("raft"), InlineData("multi-paxos"), InlineData("zab")]
    public void A_replica_that_was_taken_back_has_no_vote_in_an_old_configuration(string protocol)
    {
        var cluster = Formed(4, 1, protocol);
        var founders = cluster.Members.Where(static m => m.Member.Groups!.All.Count > 0).ToList();
        var (returning, stale) = (founders[0], founders[1]);
        stale.Kill();
        cluster.ChangeMembership(MembershipChange.Remove, returning);
        cluster.Until(() => returning.Member.Groups!.All.Count == 0, "the member has given up the partition");
        AssertServes(cluster);
        Assert.Null(cluster.ChangeMembership(MembershipChange.Keep, returning));
        cluster.Operator.SetReplicas(Shop, 4);
        cluster.Until(() => returning.Member.Groups!.All.Count == 1, "the member has the partition again", stepMicros: 20);
        foreach (var other in cluster.Members.Except([returning, stale]))
            other.Kill();
        Assert.Equal(0, returning.Store!.Journal.Find(1)!.Map.Last);
        stale.Start();
        cluster.Run(3_000_000);
        Assert.False(stale.Member.Groups!.All[0].Sessions.Leading || returning.Member.Groups!.All[0].Sessions.Leading);
    }

    [Theory, InlineData(GroupRow.Disk), FullData(GroupRow.Mapped), InlineData(GroupRow.Memory)]
    public void A_cluster_goes_from_three_members_to_five_and_back_without_wiping(string storage)
    {
        var cluster = Formed(3, 3, storage: storage);
        SimMember[] added = [cluster.Add(), cluster.Add()];
        cluster.Members[0].Member.Groups!.Balance();
        cluster.Until(() => Array.TrueForAll(added, static m => m.Member.Groups!.All.Count > 0), "the new members hold replicas");
        cluster.Until(() => !cluster.Group!.Balances, "the group is balanced");
        foreach (var member in added)
        {
            cluster.Remove(member);
            member.Kill();
        }
        AwaitReplicas(cluster, 3);
        Assert.Contains(cluster.Members, static m => m.Alive && m.Member.Groups!.Assignments.Any(static s => s.Incarnation > 0));
        cluster.Members[0].Kill();
        AssertServes(cluster);
    }

    [Fact]
    public void A_refused_removal_changes_nothing()
    {
        var cluster = Formed(3, 2);
        long version = cluster.Group!.Version;
        string? refusal = cluster.ChangeMembership(MembershipChange.Remove, cluster.Members[2]);
        Assert.Contains("quorate groups set shop --replicas 2", refusal, StringComparison.Ordinal);
        cluster.Run(2_000_000);
        Assert.Equal(version, cluster.Group!.Version);
    }

    [Fact]
    public void A_drain_can_be_canceled()
    {
        var cluster = Formed(4, 2);
        var member = cluster.Members.First(static m => m.Member.Groups!.All.Count > 0);
        Assert.Contains("is being drained", cluster.ChangeMembership(MembershipChange.Remove, member), StringComparison.Ordinal);
        cluster.Until(() => member.Member.Groups!.All.Count == 0, "the member is drained");
        Assert.Null(cluster.ChangeMembership(MembershipChange.Keep, member));
        Assert.Empty(cluster.Group!.Drained);
        cluster.Operator.SetReplicas(Shop, 4);
        AwaitReplicas(cluster, 4);
    }

    [Theory, InlineData("raft", 0), InlineData(GroupRow.PrimaryBackup, 0), InlineData("raft", 3)]
    public void A_dead_member_of_three_can_be_removed_and_replaced(string protocol, int replicas)
    {
        var cluster = Formed(3, 2, protocol, replicas);
        var dead = cluster.Members[2];
        dead.Kill();
        cluster.Run(1_000_000);
        if (replicas > 0)
        {
            Assert.Contains("--replicas 2", cluster.ChangeMembership(MembershipChange.Remove, dead), StringComparison.Ordinal);
            cluster.Operator.SetReplicas(Shop, 2);
        }
        cluster.Remove(dead);
        AwaitReplicas(cluster, 2);
        cluster.Add();
        AwaitReplicas(cluster, replicas > 0 ? 2 : 3);
    }

    [Fact]
    public void A_group_is_created_while_one_of_three_is_down_and_grows_when_it_returns()
    {
        var cluster = Formed(3, 1);
        cluster.Members[2].Kill();
        cluster.Operator.Create("bank", "raft", 2, replicas: 3);
        cluster.Until(
            () => cluster.Group is { Name: "bank", State: GroupState.Listed, Trouble.Length: > 0 },
            "the group reports the missing member"
        );
        Assert.EndsWith("start member 3", cluster.Group!.Trouble, StringComparison.Ordinal);
        cluster.Members[2].Start();
        AwaitReplicas(cluster, 3);
    }

    [Fact]
    public void Requests_that_cannot_succeed_are_refused_at_once()
    {
        var cluster = Formed(3, 2);
        long version = cluster.Members[0].Member.Groups!.Catalog.Version;
        AssertRefused("do not fit", f => f.Create("bank", "raft", Placement.MaxReplicas - 1));
        AssertRefused("4 replicas need 4 members", f => f.Create("bank", "raft", 1, replicas: 4));
        AssertRefused("there is no other member", f => f.SetReplicas(Shop, 4));
        Assert.Equal(version, cluster.Members[0].Member.Groups!.Catalog.Version);
        cluster.Operator.Create("bank", "raft", Placement.MaxReplicas - 2);
        cluster.Until(() => cluster.Group!.Name == "bank", "the largest group that fits is accepted");

        void AssertRefused(string reason, Action<GroupOperator> ask)
        {
            ask(cluster.Operator);
            cluster.Until(() => cluster.Operator.Open == 0, "the request is answered");
            Assert.Contains(reason, cluster.Operator.Refusal, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void Of_two_concurrent_groups_that_do_not_fit_together_the_second_is_refused()
    {
        var cluster = Formed(3, 2);
        cluster.Operator.Create("bank", "raft", 1);
        cluster.Operator.Create("depot", "raft", Placement.MaxReplicas - 2);
        cluster.Until(() => cluster.Operator.Open == 0, "both requests are answered");
        Assert.Matches("cannot create group \"depot\".*do not fit", cluster.Operator.Refusal);
        Assert.DoesNotContain(cluster.Members[0].Member.Groups!.Catalog.Groups, static g => g.Name == "depot");
    }

    private static GroupCluster Formed(
        int members,
        int partitions,
        string protocol = "raft",
        int replicas = 0,
        string storage = GroupRow.Disk
    )
    {
        var cluster = new GroupCluster(members);
        cluster.Form(partitions, protocol, replicas, storage);
        foreach (var client in cluster.Clients)
            client.PauseMicros = 50_000;
        return cluster;
    }

    private static void AwaitReplicas(GroupCluster cluster, int replicas)
    {
        cluster.Until(
            () =>
                cluster.Group!.Partitions.All(p =>
                    !p.IsMoving
                    && p.Present.Members.Length == replicas
                    && cluster.Members.Count(m => m.Alive && m.Member.Groups!.Find(p.Number) is { Sessions.Serving: true }) == replicas
                ),
            $"every partition has {replicas} replicas that serve"
        );
        AssertServes(cluster);
    }

    /// <summary>The simulation compares all replicas at every position, so a successful write also shows that nothing was lost.</summary>
    private static void AssertServes(GroupCluster cluster) => cluster.AwaitWrites(20);
}
