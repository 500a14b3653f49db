using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>The placement of a group's replicas, or the reason why there is none.</summary>
/// <param name="Partitions">The first configuration of each partition; empty on failure.</param>
/// <param name="Missing">The reason and the remedy, or an empty string. It is replicated in the catalog.</param>
internal readonly record struct PlacementPlan(ClusterConfiguration[] Partitions, string Missing);

/// <summary>
/// Chooses the members for a group's partitions (partitions.md §6), as a pure function that the root's leader calls. Replicas are spread
/// over zones, then racks, then hosts, and then evenly over the members. Finally, preferred leaders are balanced without weakening any of
/// that.
/// </summary>
internal sealed class Placement
{
    /// <summary>The maximum number of replicas at one member (partitions.md §1).</summary>
    public const int MaxReplicas = 256;

    /// <summary>Gets the maximum number of replicas at one member under a level of rules.</summary>
    public static int MaxReplicasAt(RulesLevel level) => level >= Since.LargeGroups ? MaxReplicas : 64;

    private int Capacity { get; init; }

    private readonly ConfiguredMember[] _members; // by id
    private readonly Site[] _sites; // of each
    private readonly int[] _load;
    private readonly int[] _leads;
    private readonly int[][] _assignments; // of each partition, in order
    private readonly int _first;

    /// <summary>The number of this group's partitions that each pair of members holds together.</summary>
    private readonly int[,] _together;

    private Placement(ConfiguredMember[] members, Sites sites, IReadOnlyList<GroupRow> others, int partitions, int first)
    {
        _members = members;
        _first = first;
        _assignments = new int[partitions][];
        _sites = [.. members.Select(sites.Of)];
        _load = new int[members.Length];
        _leads = new int[members.Length];
        _together = new int[members.Length, members.Length];
        Mutants.Swap(Mutant.PlacementForgetsOthers, ref others, []);
        foreach (var partition in others.SelectMany(g => g.Partitions))
        {
            foreach (var m in partition.Wanted.Members)
                if (IndexOf(m.Id) is >= 0 and var at)
                    _load[at]++;
            if (IndexOf(Preferred(partition)) is >= 0 and var leader)
                _leads[leader]++;
        }
    }

    /// <summary>Places a group.</summary>
    /// <param name="wanted">The group, which may have a stuck offer.</param>
    /// <param name="root">The root's present configuration: all members, with their directories.</param>
    /// <param name="isHere">Tests reachability. Every chosen member must confirm the offer, so only reachable ones are chosen.</param>
    /// <param name="next">The number that the first partition will have (<see cref="ICatalog.Next"/>).</param>
    /// <param name="sites">The members' locations, or <see langword="null"/> if no member has labels.</param>
    /// <param name="mayStartSmall">Whether a majority of the replicas is enough. <see cref="MovePlanner"/> adds the others later.</param>
    public static PlacementPlan Of(
        GroupRow wanted,
        ClusterConfiguration root,
        Func<ReplicaId, bool> isHere,
        IReadOnlyList<GroupRow> groups,
        int next,
        Sites? sites = null,
        bool mayStartSmall = false,
        RulesLevel level = RulesLevel.Initial
    )
    {
        int capacity = MaxReplicasAt(level);
        sites ??= new Sites();
        var all = root.Members.Where(m => m.Directory != 0).ToArray();
        int replicas = wanted.Replicas > 0 ? wanted.Replicas : Math.Min(GroupRow.DefaultReplicas, all.Length);
        if (replicas == 0)
            return new([], "no member has formed its cluster yet");
        if (replicas > all.Length)
        {
            return new(
                [],
                $"{replicas} replicas need {replicas} members, and the cluster has {all.Length}: add members, or create the "
                    + "group with fewer replicas"
            );
        }
        all = [.. all.Where(m => sites.Suits(wanted, m.Id))];
        if (replicas > all.Length)
        {
            return new(
                [],
                $"{replicas} replicas need {replicas} members with the label {Labels.Text(wanted.Labels)}, and {all.Length} "
                    + "that are there have it: start more with it, or create the group with fewer replicas"
            );
        }
        var here = all.Where(m => isHere(m.Id)).ToArray();
        Mutants.Swap(Mutant.PlacementChoosesWhoIsAway, ref here, all);
        if (mayStartSmall && here.Length > replicas / 2)
            replicas = Math.Min(replicas, here.Length);
        if (here.Length < replicas)
        {
            string away = string.Join(", ", all.Where(m => !isHere(m.Id)).Select(m => m.Id.Value));
            return new([], $"{replicas} replicas need {replicas} members that are there, and {here.Length} are: start member {away}");
        }
        var others = groups.Where(g => !g.Name.Equals(wanted.Name, StringComparison.OrdinalIgnoreCase)).ToList();
        for (int levels = 3; levels >= 0; levels--) // members that are nearly full may leave no choice of hosts, racks or zones
        {
            var placement = new Placement(here, sites, others, wanted.PartitionCount, next) { Capacity = capacity };
            if (!placement.Assign(replicas, levels))
                continue;
            placement.SpreadLeaders();
            return new([.. placement._assignments.Select(placement.Configuration)], "");
        }
        return new([], DescribeShortage($"{wanted.PartitionCount} partitions with {replicas} replicas", capacity, others));
    }

    private static string DescribeShortage(string wanted, int capacity, List<GroupRow> others) =>
        others.Exists(static g => g is { State: GroupState.Leaving, Partitions.Count: > 0 })
            ? $"{wanted} do not fit yet: a member holds at most {capacity} replicas, "
                + "and those of a deleted group count until its name is free"
            : $"{wanted} do not fit: a member holds at most {capacity} replicas. "
                + "Use fewer partitions, add members, or delete groups that nobody needs";

    /// <summary>
    /// Returns the preferred leader. Consecutive partition numbers rotate through the voters. A departing replica is excluded immediately,
    /// and a new one counts once it votes.
    /// </summary>
    public static ReplicaId Preferred(GroupPartition partition) => Preferred(partition, static _ => true);

    /// <summary>Returns the preferred leader among the reachable members.</summary>
    public static ReplicaId Preferred(GroupPartition partition, Func<ReplicaId, bool> isThere)
    {
        int count = 0;
        int turn = partition.Number;
        Mutants.Swap(Mutant.PlacementLeadsFromOne, ref turn, 0);
        foreach (var m in partition.Present.Members)
            if (MayLead(m))
                count++;
        if (count == 0)
            return ReplicaId.None;
        turn %= count;
        foreach (var m in partition.Present.Members)
            if (MayLead(m) && turn-- == 0)
                return m.Id;
        return ReplicaId.None;
        bool MayLead(ConfiguredMember m) => m.Voter && m.Id != partition.Outgoing?.Id && isThere(m.Id);
    }

    private int IndexOf(ReplicaId id) => Array.FindIndex(_members, m => m.Id == id);

    private ClusterConfiguration Configuration(int[] assignments) =>
        new(assignments.Select(at => _members[at]).Select(m => new ConfiguredMember(m.Id, m.Directory, Voter: true, m.Address)));

    /// <summary>Assigns the replicas of all partitions. Returns false if the members lack capacity.</summary>
    private bool Assign(int replicas, int levels)
    {
        for (int p = 0; p < _assignments.Length; p++)
        {
            int[] assignments = [];
            while (assignments.Length < replicas)
            {
                int next = Next(assignments, levels);
                if (next < 0)
                    return false;
                assignments = [.. assignments, next];
            }
            Array.Sort(assignments);
            _assignments[p] = assignments;
            foreach (int m in assignments)
            {
                _load[m]++;
                foreach (int other in assignments)
                    _together[m, other]++;
            }
            _leads[LeaderOf(p)]++;
        }
        return true;
    }

    /// <summary>
    /// Chooses the member that is farthest from the partition's other replicas and holds the fewest, or -1 if all are full. Among equals,
    /// it prefers the member that already shares partitions with them, so that these partitions share packets.
    /// </summary>
    private int Next(int[] assignments, int levels)
    {
        int best = -1;
        (int, int, int, int, int, int) min = default;
        for (int m = 0; m < _members.Length; m++)
        {
            if (_load[m] >= Capacity || assignments.Contains(m))
                continue;
            var (zone, rack, host) = Shared(m, assignments);
            int together = 0;
            foreach (int other in assignments)
                together += _together[m, other];
            var cost = (levels > 0 ? zone : 0, levels > 1 ? rack : 0, levels > 2 ? host : 0, _load[m], -together, _leads[m]);
            if (best < 0 || cost.CompareTo(min) < 0)
            {
                best = m;
                min = cost;
            }
        }
        return best;
    }

    /// <summary>Counts the assigned members that share this member's zone, rack and host. Fewer is better, in that order.</summary>
    private (int Zone, int Rack, int Host) Shared(int member, int[] assignments)
    {
        var shared = (Zone: 0, Rack: 0, Host: 0);
        foreach (int m in assignments)
            _sites[member].CountIn(_sites[m], ref shared);
        Mutants.Swap(Mutant.PlacementSharesHost, ref shared.Host, 0);
        Mutants.Swap(Mutant.PlacementSharesZone, ref shared.Zone, 0);
        return shared;
    }

    // ---- Leaders

    private int LeaderOf(int partition) => LeaderOf(partition, _assignments[partition]);

    /// <summary>Predicts the result of <see cref="Preferred(GroupPartition)"/>.</summary>
    private int LeaderOf(int partition, int[] assignments) => assignments[(_first + partition) % assignments.Length];

    /// <summary>
    /// Reassigns replicas until the leaders are balanced, since partition numbers determine the leaders. Each change lowers the sum of the
    /// squared leader counts, so it terminates.
    /// </summary>
    private void SpreadLeaders()
    {
        bool helped;
        do
        {
            helped = false;
            for (int p = 0; p < _assignments.Length; p++)
            {
                helped |= ChangeAssignment(p);
                for (int other = 0; other < p; other++)
                    helped |= SwapAssignments(p, other);
            }
        } while (helped);
    }

    /// <summary>Swaps the members of two partitions if that balances the leaders better.</summary>
    private bool SwapAssignments(int p, int other)
    {
        var here = _assignments[p];
        var there = _assignments[other];
        int a = LeaderOf(p);
        int b = LeaderOf(other);
        int nextA = LeaderOf(p, there);
        int nextB = LeaderOf(other, here);
        if (MoveLead(a, nextA) + MoveLead(b, nextB) < 0)
        {
            _assignments[p] = there;
            _assignments[other] = here;
            return true;
        }
        MoveLead(nextB, b);
        MoveLead(nextA, a);
        return false;
    }

    /// <summary>Moves a replica to a member that holds one fewer, which keeps the replica counts balanced.</summary>
    private bool ChangeAssignment(int p)
    {
        foreach (int leaving in _assignments[p])
        {
            int[] rest = [.. _assignments[p].Where(m => m != leaving)];
            for (int coming = 0; coming < _members.Length; coming++)
            {
                if (_load[coming] != _load[leaving] - 1 || rest.Contains(coming))
                    continue;
                if (Shared(coming, rest).CompareTo(Shared(leaving, rest)) > 0)
                    continue;
                int[] assignments = [.. rest, coming];
                Array.Sort(assignments);
                int leader = LeaderOf(p);
                int next = LeaderOf(p, assignments);
                if (MoveLead(leader, next) < 0)
                {
                    _assignments[p] = assignments;
                    _load[leaving]--;
                    _load[coming]++;
                    return true;
                }
                MoveLead(next, leader);
            }
        }
        return false;
    }

    /// <summary>Moves one leadership, and returns the change in the sum of squares.</summary>
    private int MoveLead(int from, int to)
    {
        if (from == to)
            return 0;
        int change = 2 * (_leads[to] - _leads[from] + 1);
        _leads[from]--;
        _leads[to]++;
        return change;
    }
}
