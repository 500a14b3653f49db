using Quorate.Runtime.Membership;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>Tests clusters whose learners hold partitions. Simulated segments have space for five full windows.</summary>
public class LargeClusterTests
{
    [Theory, InlineData("raft"), FullData("zab"), FullData("multi-paxos"), Trait("Tier", "Slow")]
    public void Large_requests_of_all_members_pass_through_small_windows(string protocol)
    {
        var cluster = Grow(3, 11, protocol);
        var clients = cluster.Members.Select(m => Connect(cluster, 0, m)).ToList();
        foreach (var client in clients)
            (client.ValueBytes, client.Keys, client.Concurrency) = (SimMember.MaxEntryBytes - 2048, 1, 2);
        cluster.Until(
            () =>
            {
                Assert.All(cluster.Members, static m => Assert.InRange(m.Member.Sessions.WindowBytes, 0, SimMember.MaxEntryBytes));
                return clients.TrueForAll(static c => c.Written >= 3);
            },
            "all clients have written",
            500
        );
    }

    [Fact, Trait("Tier", "Full")]
    public void A_member_of_the_largest_cluster_remembers_the_directories_of_all_peers()
    {
        var cluster = Grow(3, Limits.MaxMembers);
        var last = cluster.Members[^1];
        var client = Connect(cluster, 0, last);
        client.ValueBytes = SimMember.MaxEntryBytes - 2048;
        cluster.Until(() => client.Written > 0, "the last member writes");
        client.Concurrency = 0;
        cluster.Run(600_000);
        last.Kill();
        last.Start();
        Assert.All(cluster.Members.SkipLast(1), m => Assert.NotNull(last.Store!.Identity.Seen.Of(m.Member.Options.Self)));
    }

    [Fact, Trait("Tier", "Slow")]
    public void A_client_is_referred_to_the_learners_that_hold_its_partition()
    {
        var cluster = Grow(1, 7);
        var (number, replicas) = PartitionOfLearners(cluster);
        var client = Connect(cluster, number, cluster.Members[0]);
        cluster.Until(() => client.Written > 0, "the client writes");
        replicas.Find(m => m.ClientAddress == client.Server)!.Kill();
        long before = client.Written;
        cluster.Until(() => client.Written > before + 5, "the client writes through another replica");
    }

    /// <summary>
    /// 1. The root's only voter stops. 2. A learner's directory is copied, and the learner continues. 3. The copy is restored. Only the
    /// other running replica can detect this, and it starts last.
    /// </summary>
    [Fact, Trait("Tier", "Slow")]
    public void A_learner_stops_a_peer_that_runs_on_an_older_copy()
    {
        var cluster = Grow(1, 7);
        var (number, replicas) = PartitionOfLearners(cluster);
        var (stale, witness) = (replicas[0], replicas[1]);
        foreach (var member in cluster.Members.Where(m => m != witness))
            member.Kill();
        var copy = stale.Disk.Copy(7);
        stale.Start();
        var client = Connect(cluster, number, witness);
        cluster.Until(() => client.Written > 5, "two replicas acknowledge writes");
        cluster.Run(1_500_000);
        stale.Kill();
        witness.Kill();
        stale.Disk = copy;
        foreach (var member in new[] { cluster.Members[0], replicas[2], stale })
            member.Start();
        cluster.Run(100_000);
        witness.Start();
        cluster.Until(
            () =>
            {
                Assert.False(stale.Alive && stale.Member.Groups!.Find(number)!.Host!.Begun);
                return !stale.Alive;
            },
            "the copy is discarded"
        );
    }

    private static GroupCluster Grow(int voters, int members, string protocol = "raft")
    {
        var cluster = new GroupCluster(voters) { Protocol = protocol };
        cluster.Start();
        while (cluster.Members.Count < members)
            cluster.AddLearner();
        cluster.Until(() => cluster.Members.All(static m => m.Member.Serving), "all members serve");
        Assert.All(cluster.Members.Skip(1), m =>
            Assert.True(cluster.Members[0].Member.Facts.Has(m.Member.Options.Self, MemberFeatures.Typed))
        );
        return cluster;
    }

    private static (int Number, List<SimMember> Replicas) PartitionOfLearners(GroupCluster cluster)
    {
        cluster.Operator.Create("shop", "raft", 2, 3);
        cluster.Until(
            () => cluster.Members.All(static m => m.Member.Groups!.Catalog.Groups is [{ State: GroupState.Listed }]),
            "the group is listed"
        );
        cluster.Run(1_000_000);
        var row = cluster.Group!.Partitions.First(static p => p.Present.Find(new ReplicaId(1)) is null);
        return (row.Number, [.. row.Present.Members.Select(m => cluster.Members[m.Id.Value - 1])]);
    }

    private static PartitionWriter Connect(GroupCluster cluster, int partition, SimMember member) =>
        new(cluster.Fabric, [member.ClientAddress], new SimClock(0, 0, 1_700_000_000_000), partition) { Concurrency = 1 };
}
