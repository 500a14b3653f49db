namespace Quorate.Protocols.Totem;

/// <summary>
/// Provides linearizable read positions without a log entry, by waiting for a full token rotation that starts after the request
/// (totem.md §10 P10).
/// </summary>
internal sealed partial class TotemCore
{
    private void ProposeRead(long proposal)
    {
        if (!IsOpen || S.Reads.Count >= _options.MaxPendingReads)
        {
            _out.Answer(proposal, AnswerKind.Busy);
            return;
        }
#if MUTANTS
        if (Mutants.On(Mutant.ReadAnsweredLocally))
        {
            _out.Answer(proposal, AnswerKind.ReadAt, S.Commit);
            return;
        }
#endif
        var ring = Ring.State.Settled;
        if (ring.Alone)
        {
            _out.Answer(proposal, AnswerKind.ReadAt, S.Decided);
            return;
        }
        long due = ring.Visits + (ring.Holding ? 1 : 2); // a token that is on its way may have passed somebody before the question
        Mutants.Swap(Mutant.ReadAfterHalfARotation, ref due, ring.Visits + 1);
        bool joins = S.Reads.Count > 0 && S.Reads[^1].Visit == due;
        S.Reads.Add(new WaitingRead(proposal, due));
        if (!joins) Ring.HurryToken();
    }

    /// <summary>
    /// Each member wrote on the token how far its log is durable after the question was asked, so whatever was decided before it is covered by what a quorum holds now; and all of them were still on this ring, so nothing was decided elsewhere.
    /// </summary>
    private void AnswerReads()
    {
        int answered = 0;
        while (answered < S.Reads.Count && S.Reads[answered].Visit <= Ring.State.Settled.Visits) _out.Answer(S.Reads[answered++].Proposal, AnswerKind.ReadAt, S.Decided);
        if (answered > 0) S.Reads.RemoveRange(0, answered);
    }
}
