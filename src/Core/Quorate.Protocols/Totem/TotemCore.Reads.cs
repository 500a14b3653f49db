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
        long due = ring.Visits + (ring.Holding ? 1 : 2); // a token in flight may have passed some members before the read arrived
        Mutants.Swap(Mutant.ReadAfterHalfARotation, ref due, ring.Visits + 1);
        bool joins = S.Reads.Count > 0 && S.Reads[^1].Visit == due;
        S.Reads.Add(new WaitingRead(proposal, due));
        if (!joins)
            Ring.HurryToken();
    }

    /// <summary>
    /// Completes the reads whose rotation has finished. Every member wrote its durable position after the read arrived, which covers all
    /// earlier decisions. All members were still on this ring, so no other ring decided anything.
    /// </summary>
    private void AnswerReads()
    {
        int answered = 0;
        while (answered < S.Reads.Count && S.Reads[answered].Visit <= Ring.State.Settled.Visits)
            _out.Answer(S.Reads[answered++].Proposal, AnswerKind.ReadAt, S.Decided);
        if (answered > 0)
            S.Reads.RemoveRange(0, answered);
    }
}
