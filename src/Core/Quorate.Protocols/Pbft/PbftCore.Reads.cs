namespace Quorate.Protocols.Pbft;

/// <summary>
/// Supports fast reads, which bypass ordering (C99 §5.1; pbft.md §7.4 and §7.5). A direct client accepts a quorum of matching replies, for
/// ordered operations too. Any two quorums share a correct member, so reads see earlier writes, provided that no member answers from a
/// state older than one it has already exposed.
/// </summary>
internal sealed partial class PbftCore
{
    /// <summary>Returns the number of the electorate for a reply from the state at a slot, or null if this member must not reply.</summary>
    public uint? AnswersIn(Membership membership, long applied)
    {
        if (membership.ElectorateAt(applied) is not { } ruling)
            return null;
        // After a restart, the replica must be able to bound what it exposed: a view record must be durable, and the slot must be within
        // the window.
        if (_options.FastReads && (S.FirstViewTicket is not { } spoken || S.Durable < spoken || applied > S.Low + _options.Window))
            return null;
        return ruling.Number;
    }

    /// <summary>
    /// Returns the number of the electorate for a fast read, or null if this member must not reply. A restarted member may have exposed any
    /// state up to the end of its window, so it first catches up that far. It also declines at a handover, because a quorum of the old
    /// electorate could miss writes of the new one.
    /// </summary>
    public uint? ReadsIn(Membership membership, long applied)
    {
        if (!_options.FastReads || S.InactiveReason is not null || S.StateLost)
            return null;
        bool isBehind = applied < S.ReadsFrom;
        Mutants.Swap(Mutant.PbftReadsBehindItsAnswers, ref isBehind, false);
        if (isBehind)
            return null;
        return
            membership.ElectorateAt(applied) is { } ruling && ruling == membership.ElectorateAt(applied + 1) && ruling.IndexOf(S.Self) >= 0
            ? AnswersIn(membership, applied)
            : null;
    }
}
