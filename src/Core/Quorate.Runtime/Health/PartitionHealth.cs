namespace Quorate.Runtime.Health;

/// <summary>The condition of a member's replica in a partition in which it should vote.</summary>
internal enum ReplicaCondition : byte
{
    /// <summary>It has its vote and serves clients.</summary>
    Current,

    /// <summary>It has its vote and its data, but it or its disk is behind, or there is no leader.</summary>
    Behind,

    /// <summary>It came back without its data, or fell out of sync, and has not regained its vote.</summary>
    WithoutVote,

    /// <summary>Its replica is closed after a failure (partitions.md §5.1).</summary>
    Closed,

    /// <summary>Its history conflicts with that of other replicas, and has not prevailed (history.md §4).</summary>
    Conflicting,

    /// <summary>There is no link to the member.</summary>
    Unreachable,
}

/// <summary>The redundancy of one partition, as one member sees it (partitions.md §9.2).</summary>
/// <param name="Number">The number of the partition; 0 for the root.</param>
/// <param name="Configuration">The newest known configuration.</param>
/// <param name="HasLeader">A reachable member leads the partition and serves its clients.</param>
/// <param name="Replicas">The members that should have a vote. Learners are not included.</param>
internal sealed record PartitionHealth(
    int Number,
    ClusterConfiguration Configuration,
    bool HasLeader,
    IReadOnlyList<(ReplicaId Id, ReplicaCondition Condition)> Replicas
)
{
    /// <summary>Gets a value indicating whether any one voter can continue alone, as in primary-backup.</summary>
    public bool OneIsEnough { get; init; }

    /// <summary>Gets a value indicating whether a replica reports that it serves, even if its leader is unreachable from here.</summary>
    public bool HasServingReplica { get; init; }

    /// <summary>Gets the members whose disks are stalled. If they are a majority, nothing commits, so none is behind.</summary>
    public ReplicaId[] StalledDisks { get; init; } = [];

    /// <summary>Gets a value indicating whether no reachable member serves the partition.</summary>
    public bool IsUnavailable => !HasLeader && !HasServingReplica;

    /// <summary>Gets the number of members that may fail while the partition keeps serving, or -1 if it does not serve.</summary>
    public int MayFail => HasLeader ? Tolerance(id => IsCurrent(id) && !StalledDisks.Contains(id)) : -1;

    /// <summary>Gets the number of voters that are reachable and have their data.</summary>
    public int AvailableVoters => Replicas.Count(r => Counts(r.Id));

    /// <summary>Gets a value indicating whether the reachable voters are enough to choose a leader.</summary>
    public bool CanElect => Tolerance(Counts) >= 0;

    /// <summary>Gets a value indicating whether too few voters have their data, even if all unreachable members return.</summary>
    public bool HasLostQuorum => !HasLeader && Tolerance(id => ConditionOf(id) != ReplicaCondition.WithoutVote) < 0;

    /// <summary>Gets the condition of a member's replica, or <see langword="null"/> if the member is not due a vote.</summary>
    public ReplicaCondition? ConditionOf(ReplicaId member)
    {
        foreach (var (id, condition) in Replicas)
            if (id == member)
                return condition;
        return null;
    }

    /// <summary>Determines whether stopping the member would interrupt the partition or put its data at risk.</summary>
    public bool Needs(ReplicaId member)
    {
        bool needs = Counts(member) && (!HasLeader || !HasQuorumWithout(member, []));
        needs |= !HasLeader && ConditionOf(member) == ReplicaCondition.Conflicting;
        Mutants.Swap(Mutant.SafeToStopCountsLinks, ref needs, Replicas.Count(static r => r.Condition != ReplicaCondition.Unreachable) < 3);
        return needs;
    }

    /// <summary>Determines whether the other current voters include a quorum whose members all reach each other.</summary>
    public bool IsConnectedWithout(ReplicaId member, Func<ReplicaId, ReplicaId, bool> areLinked)
    {
        if (OneIsEnough || !Counts(member))
            return true;
        ReplicaId[] others = [.. Replicas.Where(r => r.Id != member && r.Condition == ReplicaCondition.Current).Select(static r => r.Id)];
        // There are at most nine voters, so every subset is tried.
        for (int subset = (1 << others.Length) - 1; subset > 0; subset--)
        {
            ReplicaId[] chosen = [.. others.Where((_, i) => (subset >> i & 1) != 0)];
            if (chosen.All(a => chosen.All(b => a == b || areLinked(a, b))) && Tolerance(chosen.Contains) >= 0)
                return true;
        }
        return false;
    }

    /// <summary>Determines whether the other current voters include a quorum that needs none of the excluded members.</summary>
    public bool HasQuorumWithout(ReplicaId member, ReplicaId[] excluded) =>
        !Counts(member) || Tolerance(id => id != member && !excluded.Contains(id) && IsCurrent(id)) >= 0;

    private bool IsCurrent(ReplicaId member) => ConditionOf(member) == ReplicaCondition.Current;

    private bool Counts(ReplicaId member) => ConditionOf(member) is ReplicaCondition.Current or ReplicaCondition.Behind;

    private int Tolerance(Func<ReplicaId, bool> isAvailable) =>
        OneIsEnough ? Configuration.Members.Count(m => m.Voter && isAvailable(m.Id)) - 1 : FailureTolerance.Of(Configuration, isAvailable);
}
