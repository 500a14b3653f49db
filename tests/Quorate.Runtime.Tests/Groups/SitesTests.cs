using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Runtime.Tests.Groups;

/// <summary>Tests that replicas are spread over zones, racks and hosts as far as possible (partitions.md §6).</summary>
public class SitesTests
{
    private static GroupRow Wanted(int partitions, int replicas, string labels = "") =>
        new()
        {
            Name = "orders",
            State = GroupState.Wanted,
            Protocol = "raft",
            PartitionCount = partitions,
            Replicas = replicas,
            Epoch = 1,
            Labels = Labels.Parse(labels, isChoice: true, out _)!,
        };

    private static GroupRow Listed(GroupRow wanted, IEnumerable<ClusterConfiguration> partitions) =>
        wanted with
        {
            State = GroupState.Listed,
            Partitions = [.. partitions.Select((p, i) => new GroupPartition(i + 1, p, []))],
        };

    /// <summary>Creates members whose zones, racks and hosts are letters: "ars" is host s in rack r of zone a.</summary>
    private static (ClusterConfiguration Root, Sites Sites) Cluster(params string[] places) =>
        (
            new(places.Select((place, i) => new ConfiguredMember(new ReplicaId((byte)(i + 1)), (ulong)i + 1, true, $"{place}:{i + 1}"))),
            new Sites(id => [new Label("rack", places[id.Value - 1][1..2]), new Label("zone", places[id.Value - 1][..1])])
        );

    private static string[] Places(Prng random, int members) =>
        [
            .. Enumerable
                .Range(0, members)
                .Select(_ => $"{"abc"[(int)random.Below(3)]}{"rs"[(int)random.Below(2)]}{"hij"[(int)random.Below(3)]}"),
        ];

    /// <summary>Scores the pairs of members that share a zone, then those that share a rack, and then those that share a host.</summary>
    private static int Closeness(IReadOnlyList<string> places)
    {
        int sum = 0;
        for (int i = 0; i < places.Count; i++)
        for (int j = 0; j < i; j++)
            if (places[i][0] == places[j][0])
                sum +=
                    places[i][1] != places[j][1] ? 10_000
                    : places[i] != places[j] ? 10_100
                    : 10_101;
        return sum;
    }

    private static int Closeness(ClusterConfiguration partition) => Closeness([.. partition.Members.Select(m => m.Address[..3])]);

    /// <summary>Finds the lowest score by trying every choice of members.</summary>
    private static int LeastCloseness(string[] places, int replicas)
    {
        int least = int.MaxValue;
        for (int choice = 0; choice < 1 << places.Length; choice++)
            if (int.PopCount(choice) == replicas)
                least = Math.Min(least, Closeness([.. places.Where((_, i) => (choice >> i & 1) == 1)]));
        return least;
    }

    [Fact]
    public void In_two_thousand_clusters_no_other_placement_is_spread_further()
    {
        for (ulong seed = 1; seed <= 2_000; seed++)
        {
            var random = new Prng(seed);
            string[] places = Places(random, (int)random.Between(1, 8));
            var (root, sites) = Cluster(places);
            int replicas = (int)random.Between(1, places.Length + 1),
                least = LeastCloseness(places, replicas);
            var plan = Placement.Of(Wanted((int)random.Between(1, 9), replicas), root, _ => true, [], 1, sites);
            Assert.All(plan.Partitions, p => Assert.True(Closeness(p) == least, $"cluster {seed}: {string.Join(' ', places)}: {p}"));
        }
    }

    /// <summary>Members without a zone may all be in the same one, so each partition uses at most one of them.</summary>
    [Fact]
    public void Members_without_labels_count_as_one_zone()
    {
        var root = new ClusterConfiguration(
            Enumerable.Range(1, 4).Select(i => new ConfiguredMember(new ReplicaId((byte)i), 1, true, $"h{i}:1"))
        );
        var sites = new Sites(id => id.Value > 2 ? [] : [new Label("zone", id.Value == 1 ? "a" : "b")]);
        var plan = Placement.Of(Wanted(4, 3), root, _ => true, [], 1, sites);
        Assert.Equal(["123", "123", "124", "124"], plan.Partitions.Select(p => string.Concat(p.Members.Select(m => m.Id.Value))).Order());
    }

    /// <summary>The labels differ from those by which the group was placed.</summary>
    [Fact]
    public void Balancing_spreads_replicas_after_labels_have_changed()
    {
        int moved = 0;
        for (ulong seed = 1; seed <= 500; seed++)
        {
            var random = new Prng(seed);
            string[] places = Places(random, (int)random.Between(3, 8));
            var (root, sites) = Cluster(places);
            int replicas = (int)random.Between(1, places.Length);
            var wanted = Wanted((int)random.Between(1, 5), replicas);
            var group = Listed(wanted, Placement.Of(wanted, root, _ => true, [], 1).Partitions) with { Balances = true };
            moved += Balance(ref group, new MemberAvailability(root, _ => 0) { Sites = sites });
            int least = LeastCloseness(places, replicas);
            Assert.All(group.Partitions, p => Assert.True(Closeness(p.Present) == least, $"cluster {seed}: {string.Join(' ', places)}"));
        }
        Assert.True(moved > 200, $"{moved} moved");
    }

    private static int Balance(ref GroupRow group, MemberAvailability members)
    {
        int moves = 0;
        for (; new MovePlanner([group], members).Next() is { } move; moves++)
        {
            Assert.True(moves < 200, "the planner never stops moving replicas");
            var moved = move.Partition with { Present = move.Partition.Present.Without(move.Source).With(move.Target!) };
            group = group with { Partitions = [.. group.Partitions.Select(p => p == move.Partition ? moved : p)] };
        }
        return moves;
    }

    [Fact]
    public void A_group_is_placed_only_on_members_with_its_labels()
    {
        var (root, sites) = Cluster("arh", "brh", "ari", "crh", "asj", "bsh");
        var wanted = Wanted(5, 2, "zone=b,c");
        var plan = Placement.Of(wanted, root, _ => true, [], 1, sites);
        Assert.All(plan.Partitions, p => Assert.All(p.Members, m => Assert.Contains(m.Id.Value, new byte[] { 2, 4, 6 })));
        Assert.Contains(
            "need 4 members with the label zone=b,c, and 3",
            Placement.Of(Wanted(5, 4, "zone=c,b"), root, _ => true, [], 1, sites).Missing,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "are: start member 4",
            Placement.Of(Wanted(5, 3, "zone=b,c"), root, id => id.Value != 4, [], 1, sites).Missing,
            StringComparison.Ordinal
        );
    }

    /// <summary>Member 4 is drained, and only member 6 also has the labels. Then member 6 is drained too.</summary>
    [Fact]
    public void The_target_of_a_move_has_the_labels_of_the_group()
    {
        var (root, sites) = Cluster("arh", "brh", "ari", "crh", "asj", "bsh");
        var two = new ClusterConfiguration([root.Members[1], root.Members[3]]);
        var group = Listed(Wanted(1, 2, "zone=b,c"), [two]) with { Drained = [4] };
        var members = new MemberAvailability(root, _ => 0) { Sites = sites };
        Assert.Equal(6, new MovePlanner([group], members).Next()!.Target!.Id.Value);
        group = group with { Drained = [4, 6] };
        Assert.Null(new MovePlanner([group], members).Next());
        Assert.Contains(
            "2 replicas need 2 other members with the label zone=b,c, and there are 1",
            new MovePlanner([group], members).TroubleOf(group),
            StringComparison.Ordinal
        );
    }

    /// <summary>Member 1 had the labels when the group was created.</summary>
    [Fact]
    public void Balancing_moves_replicas_from_a_member_that_has_lost_the_labels()
    {
        var (root, sites) = Cluster("arh", "brh", "ari", "crh");
        var group = Listed(Wanted(1, 1, "zone=b,c"), [new ClusterConfiguration([root.Members[0]])]);
        Assert.Null(new MovePlanner([group], new MemberAvailability(root, _ => 0) { Sites = sites }).Next());
        group = group with { Balances = true };
        Assert.Equal(1, Balance(ref group, new MemberAvailability(root, _ => 0) { Sites = sites }));
        Assert.Equal(2, group.Partitions[0].Present.Members[0].Id.Value);
    }
}
