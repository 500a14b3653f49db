using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>Where a group's replicas stand, or what is missing.</summary>
/// <param name="Partitions">The first configuration of each; none when something is missing.</param>
/// <param name="Missing">One line that says what to do; else empty.</param>
internal readonly record struct Plan(ClusterConfiguration[] Partitions, string Missing);

/// <summary>
/// Chooses members for the partitions of a group (partitions.md §6). It is pure: whoever leads the root plans, and offers that. Replicas
/// stand in different zones as far as there are so many, there in different racks, and there on different hosts; then they are spread
/// evenly over the members. Then it sees to it that the members which should lead are spread evenly, too, without changing any of that.
/// </summary>
internal sealed class Placement
{
    /// <summary>Replicas of one member (partitions.md §1).</summary>
    public const int MostReplicas = 64;

    private readonly ConfiguredMember[] _members; // by id
    private readonly Site[] _sites; // of each
    private readonly int[] _load, _leads;
    private readonly int[][] _seats; // of each partition, in order
    private readonly int _first;

    private Placement(ConfiguredMember[] members, Sites sites, IReadOnlyList<GroupRow> others, int partitions, int first)
    {
        (_members, _first, _seats) = (members, first, new int[partitions][]);
        _sites = [.. members.Select(sites.Of)];
        (_load, _leads) = (new int[members.Length], new int[members.Length]);
        Mutants.Swap(Mutant.PlacementForgetsOthers, ref others, []);
        foreach (var partition in others.SelectMany(g => g.Partitions))
        {
            foreach (var m in partition.Wanted.Members)
                if (IndexOf(m.Id) is >= 0 and var at) _load[at]++;
            if (IndexOf(Preferred(partition)) is >= 0 and var leader) _leads[leader]++;
        }
    }

    /// <param name="wanted">The group, which may have an offer that did not get on.</param>
    /// <param name="root">The root's present configuration: all members, with their directories.</param>
    /// <param name="isHere">A founding needs the word of each member that it names, so only those are chosen that can give it.</param>
    /// <param name="groups">All groups that there are.</param>
    /// <param name="next">The number that the first partition will have (<see cref="ICatalogue.Next"/>).</param>
    /// <param name="sites">Where the members stand; null: nobody has labels.</param>
    /// <param name="mayStartSmall">Whether a majority of the replicas is enough. <see cref="Moves"/> adds the others later.</param>
    public static Plan Of(GroupRow wanted, ClusterConfiguration root, Func<ReplicaId, bool> isHere, IReadOnlyList<GroupRow> groups,
        int next, Sites? sites = null, bool mayStartSmall = false)
    {
        sites ??= new Sites();
        var all = root.Members.Where(m => m.Directory != 0).ToArray();
        int replicas = wanted.Replicas > 0 ? wanted.Replicas : Math.Min(GroupRow.DefaultReplicas, all.Length);
        if (replicas == 0) return new([], "no member has formed its cluster yet");
        if (replicas > all.Length)
        {
            return new([], $"{replicas} replicas need {replicas} members, and the cluster has {all.Length}: add members, or create the " +
                "group with fewer replicas");
        }
        all = [.. all.Where(m => sites.Suits(wanted, m.Id))];
        if (replicas > all.Length)
        {
            return new([], $"{replicas} replicas need {replicas} members with the label {Labels.Text(wanted.Labels)}, and {all.Length} " +
                "that are there have it: start more with it, or create the group with fewer replicas");
        }
        var here = all.Where(m => isHere(m.Id)).ToArray();
        Mutants.Swap(Mutant.PlacementChoosesWhoIsAway, ref here, all);
        if (mayStartSmall && here.Length > replicas / 2) replicas = Math.Min(replicas, here.Length);
        if (here.Length < replicas)
        {
            string away = string.Join(", ", all.Where(m => !isHere(m.Id)).Select(m => m.Id.Value));
            return new([], $"{replicas} replicas need {replicas} members that are there, and {here.Length} are: start member {away}");
        }
        var others = groups.Where(g => !g.Name.Equals(wanted.Name, StringComparison.OrdinalIgnoreCase)).ToList();
        for (int levels = 3; levels >= 0; levels--) // members that are nearly full may leave no choice of hosts, racks or zones
        {
            var placement = new Placement(here, sites, others, wanted.PartitionCount, next);
            if (!placement.Seat(replicas, levels)) continue;
            placement.SpreadLeaders();
            return new([.. placement._seats.Select(placement.Configuration)], "");
        }
        return new([], $"{wanted.PartitionCount} partitions with {replicas} replicas do not fit: a member holds at most {MostReplicas} " +
            "replicas. Use fewer partitions, add members, or delete groups that nobody needs");
    }

    /// <summary>
    /// The member that should lead the partition. Numbers follow one another, so that the partitions of three members have each of them in
    /// turn. One that is to go is left out at once, and one that comes counts when it is there.
    /// </summary>
    public static ReplicaId Preferred(GroupPartition partition) => Preferred(partition, static _ => true);

    /// <summary>Among those that are there.</summary>
    public static ReplicaId Preferred(GroupPartition partition, Func<ReplicaId, bool> isThere)
    {
        int count = 0, turn = partition.Number;
        Mutants.Swap(Mutant.PlacementLeadsFromOne, ref turn, 0);
        foreach (var m in partition.Present.Members)
            if (MayLead(m)) count++;
        if (count == 0) return ReplicaId.None;
        turn %= count;
        foreach (var m in partition.Present.Members)
            if (MayLead(m) && turn-- == 0) return m.Id;
        return ReplicaId.None;
        bool MayLead(ConfiguredMember m) => m.Voter && m.Id != partition.Going?.Id && isThere(m.Id);
    }

    private int IndexOf(ReplicaId id) => Array.FindIndex(_members, m => m.Id == id);

    private ClusterConfiguration Configuration(int[] seats) => new(seats.Select(at => _members[at]).Select(
        m => new ConfiguredMember(m.Id, m.Directory, Voter: true, m.Address)));

    /// <summary>False when there is not room enough.</summary>
    private bool Seat(int replicas, int levels)
    {
        for (int p = 0; p < _seats.Length; p++)
        {
            int[] seats = [];
            while (seats.Length < replicas)
            {
                int next = Next(seats, levels);
                if (next < 0) return false;
                seats = [.. seats, next];
            }
            Array.Sort(seats);
            _seats[p] = seats;
            foreach (int m in seats) _load[m]++;
            _leads[LeaderOf(p)]++;
        }
        return true;
    }

    /// <summary>The member with the fewest replicas, of those that stand furthest from this partition's others; -1: all are full.</summary>
    private int Next(int[] seats, int levels)
    {
        int best = -1;
        (int, int, int, int, int) least = default;
        for (int m = 0; m < _members.Length; m++)
        {
            if (_load[m] >= MostReplicas || seats.Contains(m)) continue;
            var (zone, rack, host) = Shared(m, seats);
            var cost = (levels > 0 ? zone : 0, levels > 1 ? rack : 0, levels > 2 ? host : 0, _load[m], _leads[m]);
            if (best < 0 || cost.CompareTo(least) < 0) (best, least) = (m, cost);
        }
        return best;
    }

    /// <summary>With how many of them it shares its zone, its rack and its host: the fewer the better, in this order.</summary>
    private (int Zone, int Rack, int Host) Shared(int member, int[] seats)
    {
        var shared = (Zone: 0, Rack: 0, Host: 0);
        foreach (int m in seats) _sites[member].CountIn(_sites[m], ref shared);
        Mutants.Swap(Mutant.PlacementSharesHost, ref shared.Host, 0);
        Mutants.Swap(Mutant.PlacementSharesZone, ref shared.Zone, 0);
        return shared;
    }

    // ---- Who leads

    private int LeaderOf(int partition) => LeaderOf(partition, _seats[partition]);

    /// <summary>As <see cref="Preferred(GroupPartition)"/> will say.</summary>
    private int LeaderOf(int partition, int[] seats) => seats[(_first + partition) % seats.Length];

    /// <summary>
    /// The numbers say who leads, so partitions change their seats for others until that does not help. Each change makes the sum of the
    /// squares smaller, so there is an end.
    /// </summary>
    private void SpreadLeaders()
    {
        bool helped;
        do
        {
            helped = false;
            for (int p = 0; p < _seats.Length; p++)
            {
                helped |= ChangeSeat(p);
                for (int other = 0; other < p; other++) helped |= SwapSeats(p, other);
            }
        }
        while (helped);
    }

    /// <summary>Both partitions get the other's seats.</summary>
    private bool SwapSeats(int p, int other)
    {
        var (here, there) = (_seats[p], _seats[other]);
        int a = LeaderOf(p), b = LeaderOf(other), nextA = LeaderOf(p, there), nextB = LeaderOf(other, here);
        if (MoveLead(a, nextA) + MoveLead(b, nextB) < 0)
        {
            (_seats[p], _seats[other]) = (there, here);
            return true;
        }
        MoveLead(nextB, b);
        MoveLead(nextA, a);
        return false;
    }

    /// <summary>A member takes another one's seat that has one replica more: so the replicas stay as even as they are.</summary>
    private bool ChangeSeat(int p)
    {
        foreach (int leaving in _seats[p])
        {
            int[] rest = [.. _seats[p].Where(m => m != leaving)];
            for (int coming = 0; coming < _members.Length; coming++)
            {
                if (_load[coming] != _load[leaving] - 1 || rest.Contains(coming)) continue;
                if (Shared(coming, rest).CompareTo(Shared(leaving, rest)) > 0) continue;
                int[] seats = [.. rest, coming];
                Array.Sort(seats);
                int leader = LeaderOf(p), next = LeaderOf(p, seats);
                if (MoveLead(leader, next) < 0)
                {
                    _seats[p] = seats;
                    _load[leaving]--;
                    _load[coming]++;
                    return true;
                }
                MoveLead(next, leader);
            }
        }
        return false;
    }

    /// <summary>By how much that changes the sum of the squares.</summary>
    private int MoveLead(int from, int to)
    {
        if (from == to) return 0;
        int change = 2 * (_leads[to] - _leads[from] + 1);
        _leads[from]--;
        _leads[to]++;
        return change;
    }
}
