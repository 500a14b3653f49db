using Quorate.Wire;

namespace Quorate.Runtime.Groups;

internal enum MoveStep : byte
{
    None,

    /// <summary>Something is to be said to the catalogue, to know what it knows.</summary>
    Ask,
    Add,
    Promote,
    HandOver,
    Remove,

    /// <summary>The configuration is to be written once more.</summary>
    Write,

    /// <summary>The configuration is told to the catalogue.</summary>
    Tell,
}

/// <summary>
/// What the leader of a partition does next for a move, in one term (partitions.md §4.3). It is pure: the catalogue's row and the newest
/// configuration, which is committed, say it all. Who comes votes before anybody goes.
/// <code>
/// A new leader may have an old state of the catalogue. If it acted on that, it would undo what the leader before it has done, while the
/// word of that one is on its way and ends a replica that votes again. So it first says something to the catalogue. When its own member has
/// applied that, it knows all that any leader before it knew.
///
/// A move that was called off leads to the configuration that was there before. That one proves nothing: a leader that was deposed may tell
/// it while the newcomer votes already. So the leader writes a configuration after it has heard of that, be it the same again.
///
/// Where a leader begins a new term with each configuration, as by Multi-Paxos, that one stands in the term before. It proves the same:
/// what this member knew before its term began, everybody knows who leads later and has asked the catalogue.
/// </code>
/// </summary>
/// <param name="term">In which this member leads.</param>
/// <param name="last">Its office when it led last; null: it has not led since it started.</param>
internal sealed class MoveOffice(ulong term, MoveOffice? last = null)
{
    private int _move = last?._move ?? -1; // that is known
    private long _before = last?._before ?? 0; // the newest configuration when it became so

    public ulong Term => term;

    /// <summary>Something that was said in this term was answered: the catalogue is as new here as it must be.</summary>
    public bool IsFresh { get; set; }

    /// <param name="row">What the catalogue wants.</param>
    /// <param name="present">The newest configuration.</param>
    /// <param name="presentAt">Where it stands in the log.</param>
    /// <param name="isCommitted">Nothing is done before it is.</param>
    /// <param name="self">Who leads.</param>
    /// <param name="isHere">Who is here and on his way back to his vote is waited for: else few would vote.</param>
    public (MoveStep Step, ConfiguredMember? Member) Next(
        GroupPartition row, ClusterConfiguration present, long presentAt, bool isCommitted, ReplicaId self, Func<ReplicaId, bool> isHere)
    {
        Mutants.Swap(Mutant.MovedUncommitted, ref isCommitted, true);
        if (!isCommitted) return (MoveStep.None, null);
        var next = Next(row, present, self, isHere);
        if (next.Step == MoveStep.None) return next;
        bool isFresh = IsFresh;
        Mutants.Swap(Mutant.MoverTrustsOldCatalogue, ref isFresh, true);
        if (!isFresh) return (MoveStep.Ask, null);
        if (_move != row.Moves) (_move, _before) = (row.Moves, presentAt);
        bool isProven = row is not { Coming: null, Going: not null } || presentAt > _before;
        Mutants.Swap(Mutant.CalledOffByOldProof, ref isProven, true);
        return next.Step == MoveStep.Tell && !isProven ? (MoveStep.Write, null) : next;
    }

    private static (MoveStep Step, ConfiguredMember? Member) Next(
        GroupPartition row, ClusterConfiguration present, ReplicaId self, Func<ReplicaId, bool> isHere)
    {
        if (!row.IsMoving) return (row.IsSettledBy(present) && row.IsNews(present) ? MoveStep.Tell : MoveStep.None, null);
        var wanted = row.Wanted;
        var leaving = Array.Find(present.Members, m => wanted.Find(m.Id) is null);
#if MUTANTS
        if (Mutants.On(Mutant.OldLeavesFirst) && leaving is not null && leaving.Id != self) return (MoveStep.Remove, leaving);
#endif
        foreach (var m in wanted.Members)
        {
            if (present.Find(m.Id) is not { } known) return (MoveStep.Add, m);
            bool isOther = known.Directory != m.Directory; // it lost the one that was chosen
            if (known is { Voter: false, Returning: false }) return (isOther ? MoveStep.None : MoveStep.Promote, known);
            if (leaving is not null && !known.Voter && isHere(m.Id)) return (MoveStep.None, known);
        }
        if (leaving is null) return (row.IsSettledBy(present) ? MoveStep.Tell : MoveStep.None, null);
        return (leaving.Id == self ? MoveStep.HandOver : MoveStep.Remove, leaving);
    }
}
