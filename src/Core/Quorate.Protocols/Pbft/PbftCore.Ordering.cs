namespace Quorate.Protocols.Pbft;

/// <summary>
/// Runs the three ordering phases (C99 §4.2; pbft.md §5, N3 to N10). Each message is stored in its slot, and <see cref="Consider"/> then
/// advances the slot as far as possible, so arrival order does not matter.
/// </summary>
internal sealed partial class PbftCore
{
    /// <summary>
    /// H, the last slot that may be voted on. It stays at or below the handover to the next electorate until that checkpoint is stable
    /// (pbft.md §17 H7).
    /// </summary>
    private long High
    {
        get
        {
            long boundary = S.Boundary;
            Mutants.Swap(Mutant.PbftOverBoundary, ref boundary, long.MaxValue);
            return Math.Min(S.Low + _options.Window, boundary);
        }
    }

    /// <summary>
    /// Gets or creates a slot's state, or returns null if it is out of range. The buffer holds one extra window, because the primary's
    /// checkpoint may become stable first (pbft.md §14.9).
    /// </summary>
    private PbftSlot? InRing(long number)
    {
        if (number <= S.Low || number > S.Low + 2 * _options.Window)
            return null;
        ref var slot = ref S.Slots[(int)(number % S.Slots.Length)];
        if (slot is null || slot.Number != number)
            slot = new PbftSlot(number, S.Electorate.Voters.Length) { Since = S.CountedNow };
        return slot;
    }

    /// <summary>Gets or creates the state of an undecided slot. A decided slot is not voted on again; peers fetch the decision.</summary>
    private PbftSlot? At(long number) => number <= S.Log.Last ? null : InRing(number);

    // ---- N3: the primary assigns slots

    private void TryPropose()
    {
        if (!S.IsPrimary || !S.Active)
            return;
        long fillTo = FillTo;
        while (S.Next <= Math.Min(High, S.TurnEnds) && S.Next - Math.Max(S.Log.Last, S.Low) is var next && next <= _options.MaxInFlight)
        {
            if (S.Queues.Unassigned == 0 && S.Next > fillTo)
                return;
            if (S.Queues.Unassigned == 0)
                AssignSlot(Batch.Null);
            else if (S.Queues.UnassignedBytes >= _options.MaxBatchBytes || next <= _options.MaxPartlyFull)
                AssignSlot(new Batch(S.LastWall, [.. S.Queues.Take(_options.MaxBatchBytes)]));
            else
                return;
        }
    }

    /// <summary>
    /// The slot after which a scheduled electorate takes over. The boundary from the checkpoint also counts, because a restart loses the
    /// host's notification and the change would then wait for writes to fill the remaining slots.
    /// </summary>
    private long FillTo => Math.Max(S.Scheduled?.Latest.Above ?? 0, S.Boundary is < long.MaxValue and var boundary ? boundary : 0);

    private void AssignSlot(Batch batch)
    {
        var slot = InRing(S.Next)!;
        Rules.Reached(Rule.PbftProposed);
        Rules.Reached(Rule.PbftFilledForMembership, batch.IsNull);
        S.Next++;
        var order = Unsigned(new PrePrepare(S.View, slot.Number, batch.Digest));
        var ticket = S.ViewTicket; // D2': a restarted primary leaves its view, so it never reassigns this slot
        Mutants.Swap(Mutant.PbftProposesBeforeDisk, ref ticket, Ticket.None);
        SendToVoters(new Assignment(order, batch), ticket);
        if (_options.Abstaining)
            return;
        // The backups verify and persist in parallel. The prepared certificate will depend on this record (D4).
        slot.Batch = batch;
        slot.OrderRecorded = true;
        RecordBatch(slot, order, batch);
    }

    // ---- Incoming messages

    /// <summary>Applies the checks of N4 that need no waiting. Only the signer matters, not the member that relayed the message.</summary>
    private void OnAssignment(Assignment m)
    {
        var order = m.Order.Statement;
        if (order.View != S.View || m.Order.By != S.Primary || order.Digest != m.Batch.Digest || At(order.Slot) is not { } slot)
            return;
        bool conflicts = (slot.Order ?? slot.Early?.Order) is { } first && first.Statement.Digest != order.Digest;
        Mutants.Swap(Mutant.PbftTakesSecondOrder, ref slot.Order, null, when: conflicts);
        Mutants.Swap(Mutant.PbftTakesSecondOrder, ref conflicts, false);
        if (conflicts)
        {
            Blame("two batches for one slot", slot.Number);
            return;
        }
        if (!IsWellFormed(m.Batch))
        {
            Blame("a malformed batch", slot.Number);
            return;
        }
        if (slot.Order is null && slot.Early is null && MayHold(slot, m.Batch))
            slot.Early = m;
        else if (slot.Order is not null)
            slot.Batch ??= m.Batch;
        Consider(slot);
    }

    /// <summary>Checks that a batch fits in a log entry. The host has already verified each envelope.</summary>
    private bool IsWellFormed(Batch batch)
    {
        if (batch.IsNull)
            return true;
        if (batch.Envelopes.Length == 0 || (batch.Envelopes.Length > 1 && batch.Bytes.Length > _options.MaxBatchBytes + Envelope.HeadBytes))
            return false;
        return batch.Bytes.Length <= _options.MaxEnvelopeBytes + Envelope.HeadBytes;
    }

    /// <summary>Bounds the memory that a primary can consume with large batches. The next slot to be decided is always accepted.</summary>
    private bool MayHold(PbftSlot slot, Batch batch)
    {
        if (slot.Number == S.Log.Last + 1)
            return true;
        long held = batch.Bytes.Length;
        foreach (var s in S.Slots)
            held += s?.HeldBytes ?? 0;
        return held <= _options.MaxUndecidedBytes;
    }

    /// <summary>N6: stores each voter's first PREPARE in this view, even before the PRE-PREPARE arrives or the view is active.</summary>
    private void OnPrepare(Signed<Prepare> m)
    {
        int place = S.Electorate.IndexOf(m.By);
        if (m.Statement.View != S.View || place < 0 || At(m.Statement.Slot) is not { } slot)
            return;
        bool isFromPrimary = m.By == S.Primary;
        Mutants.Swap(Mutant.PbftPrimaryPrepares, ref isFromPrimary, false);
        if (isFromPrimary)
            return; // its PRE-PREPARE is its vote (pbft.md §14.5)
        if (slot.Prepares[place] is { } first)
        {
            if (first.Statement.Digest != m.Statement.Digest)
                ReportByzantine(m.By, "two PREPAREs for one slot", slot.Number);
            return;
        }
        slot.Prepares[place] = m;
        Consider(slot);
    }

    /// <summary>N8: stores the first COMMIT of each voter, including the primary.</summary>
    private void OnCommit(Signed<Commit> m)
    {
        int place = S.Electorate.IndexOf(m.By);
        if (m.Statement.View != S.View || place < 0 || At(m.Statement.Slot) is not { } slot)
            return;
        if (slot.Commits[place] is { } first)
        {
            if (first.Statement.Digest != m.Statement.Digest)
                ReportByzantine(m.By, "two COMMITs for one slot", slot.Number);
            return;
        }
        slot.Commits[place] = m;
        Consider(slot);
    }

    // ---- Advancing slots

    private void ConsiderAll()
    {
        for (long n = S.Log.Last + 1; n <= S.Low + 2 * _options.Window; n++)
            if (S.Find(n) is { } slot)
                Consider(slot);
    }

    private void Consider(PbftSlot slot)
    {
        if (!S.Active || S.VoterIndex < 0 || slot.Number > High || slot.Number <= S.Log.Last)
            return;
        if (slot.Order is null && slot.Early is { } early && IsTimely(early.Batch))
            Accept(slot, early);
        if (slot.Order is { } order && slot.Batch is { } batch)
        {
#if MUTANTS
            if (Mutants.On(Mutant.PbftStampHasLowerBound) && !batch.IsNull && batch.StampMillis < S.LastWall - _options.ClockSkewMillis)
                return;
#endif
            if (!slot.Voted)
                Vote(slot, order, batch);
            if (!slot.Prepared)
                CountPrepares(slot, order, batch);
        }
        if (slot.Decision is null)
            CountCommits(slot);
    }

    /// <summary>
    /// Returns false while the timestamp is too far ahead. The replica then waits without blaming the primary. There is no lower bound
    /// (pbft.md §17 H10).
    /// </summary>
    private bool IsTimely(Batch batch)
    {
        bool timely = batch.IsNull || batch.StampMillis <= S.LastWall + _options.ClockSkewMillis;
        Rules.Reached(Rule.PbftStampWaitedFor, !timely);
        return timely;
    }

    private void Accept(PbftSlot slot, Assignment m)
    {
        slot.Order = m.Order;
        slot.Batch = m.Batch;
        slot.Early = null;
        S.Queues.Assign(m.Batch);
        Rules.Reached(Rule.PbftAccepted);
    }

    /// <summary>N5: records the batch and its PRE-PREPARE (D3). A backup sends PREPARE once the record is durable.</summary>
    private void Vote(PbftSlot slot, Signed<PrePrepare> order, Batch batch)
    {
        slot.Voted = true;
        var ticket = S.ViewTicket;
        if (!_options.Abstaining && !(slot.OrderRecorded && slot.IsRecorded(batch.Digest)))
            ticket = RecordBatch(slot, order, batch);
        slot.OrderRecorded = true;
        if (S.IsPrimary)
            return;
        if (S.View == S.AbstainsIn && slot.Number <= S.AbstainsUpTo)
        {
            Rules.Reached(Rule.PbftAbstained);
            return;
        }
        Mutants.Swap(Mutant.PbftPreparesBeforeDisk, ref ticket, Ticket.None);
        SendToVoters(Unsigned(new Prepare(S.View, slot.Number, batch.Digest)), ticket);
    }

    private Ticket RecordBatch(PbftSlot slot, Signed<PrePrepare> order, Batch batch)
    {
        if (!slot.IsRecorded(batch.Digest))
            slot.Recorded = [.. slot.Recorded, batch.Digest];
        return Record(slot, new AssignedRecord(order, batch));
    }

    /// <summary>N7: forms a certificate from the PRE-PREPARE and quorum - 1 PREPAREs. COMMIT is sent once it is durable (D4).</summary>
    private void CountPrepares(PbftSlot slot, Signed<PrePrepare> order, Batch batch)
    {
        var backups = new List<Seal>();
        foreach (var p in slot.Prepares)
            if (p is not null && p.Statement.Digest == batch.Digest && backups.Count < S.Electorate.Quorum - 1)
                backups.Add(p.Seal);
        if (backups.Count < S.Electorate.Quorum - 1)
            return;
        slot.Prepared = true;
        slot.Certificate = new PreparedCertificate(S.View, slot.Number, batch.Digest, order.Seal, [.. backups]);
        slot.CertifiedBatch = batch;
        Rules.Reached(Rule.PbftPrepared);
        bool recorded = slot.IsRecorded(batch.Digest);
        if (!recorded)
            slot.Recorded = [.. slot.Recorded, batch.Digest];
        var ticket = Record(slot, new PreparedRecord(slot.Certificate, recorded ? null : batch));
        Mutants.Swap(Mutant.PbftCommitsBeforeDisk, ref ticket, Ticket.None);
        SendToVoters(Unsigned(new Commit(S.View, slot.Number, batch.Digest)), ticket);
    }

    /// <summary>
    /// N9: decides the slot given the batch and a quorum of COMMITs, regardless of what this replica accepted. The quorum proves that f + 1
    /// correct members hold a durable certificate.
    /// </summary>
    private void CountCommits(PbftSlot slot)
    {
        foreach (var candidate in slot.Commits)
        {
            if (candidate is null)
                continue;
            var seals = new List<Seal>();
            foreach (var c in slot.Commits)
                if (c is not null && c.Statement.Digest == candidate.Statement.Digest && seals.Count < S.Electorate.Quorum)
                    seals.Add(c.Seal);
            if (seals.Count < S.Electorate.Quorum)
                continue;
            if (slot.BatchOf(candidate.Statement.Digest) is not { } batch)
                return; // the decision will be fetched from a peer
            Rules.Reached(Rule.PbftCommitted);
            slot.Decision = new Decision(batch, new CommitCertificate(S.View, slot.Number, batch.Digest, [.. seals]));
            ExtendLog();
            return;
        }
    }

    // ---- N9, N10: append decisions to the log in order and deliver them to the host

    private void ExtendLog()
    {
        bool moved = false;
        while (S.Find(S.Log.Last + 1) is { Decision: { } decision })
        {
            Append(decision);
            moved = true;
        }
        if (!moved)
            return;
        DecayTimeout();
        Execute();
        TryPropose();
    }

    private void Append(Decision decision)
    {
        long slot = S.Log.Last + 1;
        Invariant.That(decision.Slot == slot, "DecidedInOrder", $"slot {decision.Slot} does not follow {S.Log.Last}");
        if (S.Find(slot) is { } held)
        {
            if (held.Certificate is { } c && c.View >= decision.Certificate.View)
                Invariant.That(
                    c.Digest == decision.Batch.Digest,
                    "DecisionsAgree",
                    $"slot {slot}: {decision.Batch.Digest} is decided in view {decision.Certificate.View}, {c.Digest} prepared in {c.View}"
                ); // pbft.md §6.4
            held.BecomeDecided();
        }
        var entry = decision.ToEntry();
        _out.PersistAppend(slot, LogTerm, [entry]);
        S.Log.Append(LogTerm, entry.Payload.Length);
        foreach (var e in decision.Batch.Envelopes)
        {
            S.Pace.Executed(S.CountedNow, S.Queues.Execute(e.Id, slot, S.CountedNow));
            AnswerOrdered(e.Id, slot);
        }
    }

    /// <summary>The term of every log entry. It is always 1, because views are not part of log positions (pbft.md §17 H1).</summary>
    private ulong LogTerm
    {
        get
        {
            ulong term = 1;
            Mutants.Swap(Mutant.PbftViewIsPosition, ref term, S.View.Packed + 1);
            return term;
        }
    }

    /// <summary>Delivers all readable decisions to the host, once and in order.</summary>
    private void Execute()
    {
        if (S.StateLost)
            return;
        long last = S.Mark.Count > 0 ? Math.Min(S.Log.Last, S.Mark[0].Index - 1) : S.Log.Last;
        if (last <= S.Executed)
            return;
        _out.Deliver(S.Executed + 1, last);
        S.Executed = last;
    }
}
