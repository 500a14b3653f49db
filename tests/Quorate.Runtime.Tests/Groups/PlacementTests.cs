using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Groups;

/// <summary>Tests the placement of the replicas of groups (partitions.md §6).</summary>
public class PlacementTests
{
    private static ConfiguredMember Member(int id, string host) =>
        new(new ReplicaId((byte)id), (ulong)(1000 + id), true, $"{host}:{2000 + id}");

    private static ClusterConfiguration Cluster(int members) => new(Enumerable.Range(1, members).Select(id => Member(id, "h" + id)));

    private static GroupRow Wanted(string name, int partitions, int replicas) =>
        new()
        {
            Name = name,
            State = GroupState.Wanted,
            Protocol = "raft",
            PartitionCount = partitions,
            Replicas = replicas,
            Epoch = 1,
        };

    private static GroupRow Begun(GroupRow wanted, IEnumerable<ClusterConfiguration> partitions, int first = 1) =>
        wanted with
        {
            State = GroupState.Listed,
            Partitions = [.. partitions.Select((p, i) => new GroupPartition(first + i, p, []))],
        };

    /// <summary>Creates groups one after another in clusters of 1 to 9 members, some of which share a host or are unreachable.</summary>
    [Fact]
    public void Random_clusters_have_their_replicas_and_leaders_spread()
    {
        ulong planned = 0;
        ulong clusters = Amounts.Of(1_000, 10_000);
        for (ulong seed = 1; seed <= clusters; seed++)
        {
            var random = new Prng(seed);
            int members = (int)random.Between(1, 10),
                hosts = random.Chance(0.5) ? members : (int)random.Between(1, members + 1);
            var root = new ClusterConfiguration(Enumerable.Range(1, members).Select(id => Member(id * 3, "h" + id % hosts)));
            ulong away = random.Chance(0.7) ? 0 : random.Next();
            bool IsHere(ReplicaId id) => (away >> id.Value & 1) == 0;
            var here = root.Members.Where(m => IsHere(m.Id)).ToList();
            var groups = new List<GroupRow>();
            for (int next = 1, left = (int)random.Between(1, 4); left > 0; left--)
            {
                var wanted = Wanted("g" + left, (int)random.Between(1, 9), (int)random.Between(0, members + 1));
                int replicas = wanted.Replicas > 0 ? wanted.Replicas : Math.Min(3, members);
                var plan = Placement.Of(wanted, root, IsHere, groups, next);
                Assert.Equal(replicas > here.Count, plan.Missing.Length > 0);
                Assert.Equal(plan.Missing.Length > 0 ? 0 : wanted.PartitionCount, plan.Partitions.Length);
                foreach (var p in plan.Partitions)
                    CheckPartition(p, here, replicas);
                if (plan.Missing.Length > 0)
                    continue;
                groups.Add(Begun(wanted, plan.Partitions, next));
                next += wanted.PartitionCount;
                planned++;
            }
            CheckSpread(seed, groups, here, hosts == members);
        }
        Assert.True(planned > clusters);
    }

    [Fact]
    public void The_partitions_of_a_group_share_few_replica_sets_and_lead_evenly()
    {
        var wanted = Wanted("g", 36, 3);

        var plan = Placement.Of(wanted, Cluster(9), static _ => true, [], 1);

        Assert.Equal(3, plan.Partitions.DistinctBy(static p => string.Join(',', p.Members.Select(static m => m.Id.Value))).Count());
        Assert.All(Begun(wanted, plan.Partitions).Partitions.CountBy(Placement.Preferred), static leads => Assert.Equal(4, leads.Value));
    }

    private static void CheckPartition(ClusterConfiguration partition, List<ConfiguredMember> here, int replicas)
    {
        Assert.Equal(replicas, partition.VoterCount);
        Assert.All(partition.Members, m => Assert.Contains(m, here));
        int hosts = here.Select(HostOf).Distinct().Count();
        Assert.Equal(Math.Min(hosts, replicas), partition.Members.Select(HostOf).Distinct().Count());
    }

    private static void CheckSpread(ulong seed, List<GroupRow> groups, List<ConfiguredMember> here, bool allApart)
    {
        var partitions = groups.SelectMany(g => g.Partitions).ToList();
        if (partitions.Count == 0)
            return;
        var replicas = here.Select(m => partitions.Count(p => p.Formed.Find(m.Id) is not null)).ToList();
        var leads = here.Select(m => partitions.Count(p => Placement.Preferred(p) == m.Id)).ToList();
        Assert.Equal(partitions.Count, leads.Sum());
        if (!allApart)
            return; // a member that is alone on its host holds more replicas than one that shares it
        Assert.True(replicas.Max() - replicas.Min() <= 1, $"cluster {seed}: replicas {string.Join(" ", replicas)}");
        Assert.True(leads.Max() - leads.Min() <= 3, $"cluster {seed}: leaders {string.Join(" ", leads)}");
    }

    private static string HostOf(ConfiguredMember member) => member.Address[..member.Address.LastIndexOf(':')];

    [Fact]
    public void Three_members_lead_the_partitions_of_a_group_in_turn()
    {
        var plan = Placement.Of(Wanted("orders", 6, 0), Cluster(3), _ => true, [], 5);
        var leaders = Begun(Wanted("orders", 6, 0), plan.Partitions, 5).Partitions.Select(Placement.Preferred);
        Assert.Equal([3, 1, 2, 3, 1, 2], leaders.Select(id => (int)id.Value));
        Assert.Equal(1003ul, plan.Partitions[0].Members[2].Directory);
        Assert.Equal("h3:2003", plan.Partitions[0].Members[2].Address);
    }

    [Fact]
    public void A_failed_placement_reports_what_is_missing()
    {
        Assert.Contains("need 5 members, and the cluster has 3", Missing(Wanted("a", 1, 5), 3, _ => true), StringComparison.Ordinal);
        Assert.Contains("and 2 are: start member 2", Missing(Wanted("a", 1, 0), 3, id => id.Value != 2), StringComparison.Ordinal);
        var full = Begun(Wanted("full", 60, 2), Enumerable.Repeat(Cluster(2), 60));
        Assert.Equal("", Missing(Wanted("a", 4, 2), 2, _ => true, full));
        Assert.Contains("at most 64 replicas", Missing(Wanted("a", 5, 2), 2, _ => true, full), StringComparison.Ordinal);
        Assert.Equal("", Missing(Wanted("FULL", 64, 2), 2, _ => true, full)); // the group's own earlier offer is replaced
    }

    [Fact]
    public void A_placement_that_waits_for_a_deleted_group_does_not_advise_deleting_more()
    {
        var deleted = Begun(Wanted("full", 60, 2), Enumerable.Repeat(Cluster(2), 60)) with { State = GroupState.Leaving };
        Assert.Equal(
            "5 partitions with 2 replicas do not fit yet: a member holds at most 64 replicas, and those of a deleted group count until "
                + "its name is free",
            Missing(Wanted("a", 5, 2), 2, _ => true, deleted)
        );
    }

    /// <summary>Members 3 and 4 have capacity for one replica each. Using three hosts for the first partition would fill both.</summary>
    [Fact]
    public void Members_that_are_nearly_full_leave_no_choice_of_hosts()
    {
        var root = new ClusterConfiguration([Member(1, "a"), Member(2, "a"), Member(3, "b"), Member(4, "c")]);
        var all = Enumerable.Repeat(root, 62).Append(new ClusterConfiguration([Member(3, "b"), Member(4, "c")]));
        var plan = Placement.Of(Wanted("orders", 2, 3), root, _ => true, [Begun(Wanted("full", 63, 4), all)], 64);
        Assert.Equal(["123", "124"], plan.Partitions.Select(p => string.Concat(p.Members.Select(m => m.Id.Value))).Order());
    }

    private static string Missing(GroupRow wanted, int members, Func<ReplicaId, bool> isHere, params GroupRow[] groups) =>
        Placement.Of(wanted, Cluster(members), isHere, groups, 1).Missing;
}
