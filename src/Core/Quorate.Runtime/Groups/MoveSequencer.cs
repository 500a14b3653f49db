using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>The next step of a partition's leader in moving a replica.</summary>
internal enum MoveStep : byte
{
    None,

    /// <summary>Send a barrier command, to bring the local catalog up to date.</summary>
    Ask,
    Add,
    Promote,
    HandOver,
    Remove,

    /// <summary>Write the current configuration again.</summary>
    Write,

    /// <summary>Report the configuration to the catalog.</summary>
    Tell,
}

/// <summary>
/// Decides a partition leader's next step in a move, within one term (partitions.md §4.3). The decision depends only on the catalog's row
/// and the committed configuration. The new replica is promoted before the old one is removed.
/// <code>
/// 1. A new leader may have an outdated catalog. Acting on it could undo its predecessor's change while that leader's report is in
///    flight, and the report would then end a replica that votes again. So it first sends a barrier command to the catalog. Once its member
///    has applied that, it knows everything that earlier leaders knew.
/// 2. A canceled move returns to the previous configuration, which proves nothing: a deposed leader may report it although the new
///    replica already votes. So the leader writes a configuration after it learns of the cancellation, even an identical one.
/// 3. With Multi-Paxos, each configuration starts a new term, so that entry is in the previous term. It proves the same, because every
///    later leader that has sent its barrier knows what this member knew before its term began.
/// </code>
/// </summary>
/// <param name="term">The term in which this member leads.</param>
/// <param name="last">The sequencer of its previous leadership, or <see langword="null"/> if it has not led since it started.</param>
internal sealed class MoveSequencer(ulong term, MoveSequencer? last = null)
{
    private int _move = last?._move ?? -1; // the latest known move
    private long _before = last?._before ?? 0; // the configuration index when that move became known

    public ulong Term => term;

    /// <summary>Gets or sets whether a barrier command of this term was answered, so that the catalog is current.</summary>
    public bool IsFresh { get; set; }

    /// <summary>Returns the next step, and the member that it concerns.</summary>
    /// <param name="present">The newest configuration.</param>
    /// <param name="presentAt">The log index of that configuration.</param>
    /// <param name="isCommitted">Whether it is committed. No step is taken before that.</param>
    /// <param name="isHere">Tests reachability. A reachable member that is regaining its vote is awaited, to keep enough voters.</param>
    public (MoveStep Step, ConfiguredMember? Member) Next(
        GroupPartition row,
        ClusterConfiguration present,
        long presentAt,
        bool isCommitted,
        ReplicaId self,
        Func<ReplicaId, bool> isHere
    )
    {
        Mutants.Swap(Mutant.MovedUncommitted, ref isCommitted, true);
        if (!isCommitted)
            return (MoveStep.None, null);
        var next = Next(row, present, self, isHere);
        if (next.Step == MoveStep.None)
            return next;
        bool isFresh = IsFresh;
        Mutants.Swap(Mutant.MoverTrustsOldCatalogue, ref isFresh, true);
        if (!isFresh)
            return (MoveStep.Ask, null);
        if (_move != row.Moves)
        {
            _move = row.Moves;
            _before = presentAt;
        }
        bool isProven = row is not { Incoming: null, Outgoing: not null } || presentAt > _before;
        Mutants.Swap(Mutant.CalledOffByOldProof, ref isProven, true);
        return next.Step == MoveStep.Tell && !isProven ? (MoveStep.Write, null) : next;
    }

    private static (MoveStep Step, ConfiguredMember? Member) Next(
        GroupPartition row,
        ClusterConfiguration present,
        ReplicaId self,
        Func<ReplicaId, bool> isHere
    )
    {
        if (!row.IsMoving)
            return (row.IsSettledBy(present) && row.IsChangedBy(present) ? MoveStep.Tell : MoveStep.None, null);
        var wanted = row.Wanted;
        var leaving = Array.Find(present.Members, m => wanted.Find(m.Id) is null);
#if MUTANTS
        if (Mutants.On(Mutant.OldLeavesFirst) && leaving is not null && leaving.Id != self)
            return (MoveStep.Remove, leaving);
#endif
        foreach (var m in wanted.Members)
        {
            if (present.Find(m.Id) is not { } known)
                return (MoveStep.Add, m);
            bool isOther = known.Directory != m.Directory; // it lost the one that was chosen
            if (known is { Voter: false, Returning: false })
                return (isOther ? MoveStep.None : MoveStep.Promote, known);
            if (leaving is not null && !known.Voter && isHere(m.Id))
                return (MoveStep.None, known);
        }
        if (leaving is null)
            return (row.IsSettledBy(present) ? MoveStep.Tell : MoveStep.None, null);
        return (leaving.Id == self ? MoveStep.HandOver : MoveStep.Remove, leaving);
    }
}
