namespace Quorate.Protocols.Pbft;

/// <summary>
/// Supports fast reads, which bypass ordering (C99 §5.1; pbft.md §7.4 and §7.5). A direct client accepts a quorum of matching replies, for
/// ordered operations too. Any two quorums share a correct member, so reads see earlier writes, provided that no member answers from a
/// state older than one it has already exposed.
/// </summary>
internal sealed partial class PbftCore
{
    /// <summary>The configuration in which this member's answer counts that comes from the state behind a slot; null: it gives none.</summary>
    public uint? AnswersIn(Membership membership, long applied)
    {
        if (membership.ElectorateAt(applied) is not { } ruling) return null;
        // What it answers now a later start must know to have been possible: that there was a view here, and how far it could have come.
        if (_options.FastReads && (S.FirstViewTicket is not { } spoken || S.Durable < spoken || applied > S.Low + _options.Window)) return null;
        return ruling.Number;
    }

    /// <summary>
    /// The same for a read that has no place in the order. After a restart this member may have answered from any state up to the window's end, and stands behind it until it has come so far again.
    /// Between two electorates it says nothing: a quorum of the old one could know nothing of what the new one does already.
    /// </summary>
    public uint? ReadsIn(Membership membership, long applied)
    {
        if (!_options.FastReads || S.InactiveReason is not null || S.StateLost) return null;
#if MUTANTS
        if (!Mutants.On(Mutant.PbftReadsBehindItsAnswers))
#endif
        if (applied < S.ReadsFrom) return null;
        return membership.ElectorateAt(applied) is { } ruling && ruling == membership.ElectorateAt(applied + 1) && ruling.IndexOf(S.Self) >= 0 ? AnswersIn(membership, applied) : null;
    }
}
