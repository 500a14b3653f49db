using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>
/// The immutable set of voters of all active configurations. A quorum of each configuration is required (zab.md §4.2, §4.3).
/// </summary>
internal sealed class Electorate
{
    private readonly ClusterConfiguration[] _inForce;

    public Electorate(ReplicaId self, ulong directory, params ClusterConfiguration[] inForce)
    {
        Self = self;
        Directory = directory;
        _inForce = inForce;
        var voters = new List<ReplicaId>();
        foreach (var c in inForce)
        foreach (var m in c.Members)
            if (m.Voter && !voters.Contains(m.Id))
                voters.Add(m.Id);
        voters.Sort();
        Voters = [.. voters];
    }

    public ReplicaId Self { get; }
    public ulong Directory { get; }

    /// <summary>Gets the voters in ascending order, including this member if it votes.</summary>
    public ReplicaId[] Voters { get; }

    public bool Asks(ReplicaId id) => id != Self && Array.IndexOf(Voters, id) >= 0;

    /// <summary>Returns whether this member and directory is a configured voter (storage.md §6.3). Others only get replies.</summary>
    public bool Counts(ReplicaId id, ulong directory)
    {
        foreach (var c in _inForce)
            if (c.IsVoter(id, directory))
                return true;
        return false;
    }

    /// <summary>Returns whether a member may be proposed as leader. A voter of weight 0 may not (zab.md §4.3).</summary>
    public bool MayLead(ReplicaId id)
    {
        foreach (var c in _inForce)
            if (c.Find(id) is { Voter: true } m && (m.Weight > 0 || c.Rule.Kind is QuorumKind.Majority or QuorumKind.Flexible))
                return true;
        return false;
    }

    public bool IsQuorum<T>(in T values)
        where T : struct, IVoterValues
    {
        foreach (var c in _inForce)
            if (ReachedIn(c, values) < 1)
                return false;
        return _inForce.Length > 0;
    }

    /// <summary>
    /// Returns the highest value that an election quorum has reached. A ZAB epoch has no owner, so election quorums must intersect each
    /// other as well as every write quorum. Flexible quorums do not guarantee that, so they also require a majority.
    /// </summary>
    public static long ReachedIn<T>(ClusterConfiguration configuration, in T values)
        where T : struct, IVoterValues
    {
        long reached = QuorumSystem.Reached(configuration, QuorumPhase.Election, values);
        return configuration.Rule.Kind == QuorumKind.Flexible ? Math.Min(reached, Majorities.Reached(configuration, values)) : reached;
    }
}
