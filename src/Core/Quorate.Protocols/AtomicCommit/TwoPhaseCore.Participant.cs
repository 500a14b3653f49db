namespace Quorate.Protocols.AtomicCommit;

/// <summary>The participant role. After voting Yes, a participant can only wait and query for the outcome (§2.2 to §2.4).</summary>
internal sealed partial class TwoPhaseCore
{
    /// <summary>Rule 2: asks the resource to prepare, or repeats the earlier vote.</summary>
    private void OnPrepare(Prepare m)
    {
        if (S.Joined.TryGetValue(m.Id, out var t))
        {
            if (t.Phase == ParticipantPhase.Prepared)
                SendYes(t);
            return;
        }
        if (S.Outcomes.TryGetValue(m.Id, out var outcome))
        {
            if (outcome != Outcome.Committed)
                Send(m.Id.Coordinator, new Voted(m.Id, outcome == Outcome.ReadOnly ? Vote.ReadOnly : Vote.No));
            return;
        }
        S.Joined.Add(m.Id, new ParticipantTransaction { Id = m.Id, Participants = m.Participants });
        SendToResource(ResourceCommand.Prepare, m.Id);
    }

    private void SendYes(ParticipantTransaction t)
    {
        var after = t.Ticket;
        Mutants.Swap(Mutant.CommitYesBeforeDisk, ref after, Ticket.None);
        Send(t.Id.Coordinator, new Voted(t.Id, Vote.Yes), after);
    }

    // ---- The resource

    private protected override void OnResource(ResourceMessage message)
    {
        S.Joined.TryGetValue(message.Id, out var t);
        switch (message.Reply)
        {
            case ResourceReply.Yes when t is { Phase: ParticipantPhase.Asked }:
                RecordPrepared(t);
                SendYes(t);
                break;
            case ResourceReply.ReadOnly when t is { Phase: ParticipantPhase.Asked }:
                End(t, Outcome.ReadOnly);
                Send(t.Id.Coordinator, new Voted(t.Id, Vote.ReadOnly));
                break;
            case ResourceReply.No when t is { Phase: ParticipantPhase.Asked }:
                End(t, Outcome.Aborted);
                Send(t.Id.Coordinator, new Voted(t.Id, Vote.No));
                break;
            case ResourceReply.NothingHere when t is { Phase: ParticipantPhase.Asked }: // rule 12: this does not prove an abort
                End(t, Outcome.Unknown);
                Send(t.Id.Coordinator, new Voted(t.Id, Vote.No));
                break;
            case ResourceReply.Done when t is { Phase: ParticipantPhase.Committed }:
                End(t, Outcome.Committed);
                break;
            case ResourceReply.Done when t is null:
                Send(message.Id.Coordinator, new Acknowledged(message.Id));
                break;
            case ResourceReply.Undone when t is { Phase: ParticipantPhase.Undoing }:
                End(t, Outcome.Aborted);
                break;
            case ResourceReply.NothingHere when t is { Phase: ParticipantPhase.Undoing }:
                End(t, t.Record == 0 ? Outcome.Unknown : Outcome.Aborted); // rolled back before a crash, or never voted on
                break;
            case ResourceReply.Undone when t is null:
                Remember(message.Id, Outcome.Aborted);
                break;
            case ResourceReply.Holds when t is null: // rule 13: the resource's vote never arrived, or this member lost its records
#if MUTANTS
                if (Mutants.On(Mutant.CommitOrphanIgnored))
                    break;
#endif
                S.Joined.Add(message.Id, t = new ParticipantTransaction { Id = message.Id });
                RecordPrepared(t);
                Inquire(t);
                break;
        }
    }

    private void RecordPrepared(ParticipantTransaction t)
    {
        t.Phase = ParticipantPhase.Prepared;
        t.Ticket = Write(t);
        Arm(t, _now + _options.RepeatMicros);
    }

    // ---- The outcome

    /// <summary>Rule 9: records the commit, commits the resource, and acknowledges once the record is durable.</summary>
    private void OnCommit(TransactionId id, ParticipantTransaction? t)
    {
        if (t is null)
        {
            bool known = S.Outcomes.TryGetValue(id, out var outcome);
            Invariant.That(outcome != Outcome.Aborted, "Agreement", $"{id} commits but was rolled back here"); // AC1
            if (known)
                Send(id.Coordinator, new Acknowledged(id), S.LastCommitted);
            else
                SendToResource(ResourceCommand.Commit, id); // finished and forgotten; the resource's reply triggers the acknowledgment
            return;
        }
        if (t.Phase == ParticipantPhase.Asked)
            return; // a late Prepare arrived first; the coordinator resends the commit if needed
        Invariant.That(t.Phase != ParticipantPhase.Undoing || t.Record == 0, "Agreement", $"{id} commits but is rolling back here"); // AC1
        if (t.Phase == ParticipantPhase.Undoing)
            return;
        if (t.Phase == ParticipantPhase.Prepared)
        {
            t.Phase = ParticipantPhase.Committed;
            t.Ticket = S.LastCommitted = Write(t);
            Arm(t, Instant.Never);
            SendToResource(ResourceCommand.Commit, id);
        }
        var after = t.Ticket;
        Mutants.Swap(Mutant.CommitAcknowledgedBeforeDisk, ref after, Ticket.None);
        Send(id.Coordinator, new Acknowledged(id), after);
    }

    /// <summary>
    /// Rule 10: handles an abort. A committed participant ignores it, because a coordinator that has forgotten the commit answers a late
    /// inquiry with an abort.
    /// </summary>
    private void OnAbort(TransactionId id, ParticipantTransaction? t)
    {
        if (t is null)
        {
            // The resource may hold work although no Prepare arrived.
            if (!S.Outcomes.ContainsKey(id))
                SendToResource(ResourceCommand.Abort, id);
            return;
        }
        bool takes = t.Phase is ParticipantPhase.Asked or ParticipantPhase.Prepared;
        Mutants.Swap(Mutant.CommitTakesLateAbort, ref takes, t.Phase != ParticipantPhase.Undoing);
        if (takes)
            Undo(t);
    }

    private void Undo(ParticipantTransaction t)
    {
        t.Phase = ParticipantPhase.Undoing;
        Arm(t, Instant.Never);
        SendToResource(ResourceCommand.Abort, t.Id);
    }

    private void End(ParticipantTransaction t, Outcome outcome)
    {
        Close(RecordKind.Closed, t.Id, t.Record);
        Arm(t, Instant.Never);
        S.Joined.Remove(t.Id);
        Remember(t.Id, outcome);
    }

    private void Remember(TransactionId id, Outcome outcome)
    {
        Mutants.Swap(Mutant.CommitNothingIsAborted, ref outcome, outcome == Outcome.Unknown ? Outcome.Aborted : outcome);
        if (outcome == Outcome.Unknown || !S.Outcomes.TryAdd(id, outcome))
            return;
        S.OutcomeOrder.Enqueue(id);
        if (S.OutcomeOrder.Count > _options.Outcomes)
            S.Outcomes.Remove(S.OutcomeOrder.Dequeue());
    }

    // ---- In doubt

    private void ParticipantDue(ParticipantTransaction t)
    {
#if MUTANTS
        if (Mutants.On(Mutant.CommitDoubtIsAbort) && t.Inquiries > 3)
        {
            Undo(t);
            return;
        }
#endif
        Inquire(t);
    }

    /// <summary>Rule 11: requests the outcome. Two-phase commit blocks here until a member that knows the outcome replies.</summary>
    private void Inquire(ParticipantTransaction t)
    {
        Send(t.Id.Coordinator, new Inquiry(t.Id, S.Run));
        if (++t.Inquiries > _options.CoordinatorOnlyInquiries)
        {
            foreach (var p in t.Participants)
                if (p != S.Self && p != t.Id.Coordinator)
                    Send(p, new Inquiry(t.Id, S.Run));
        }
        Arm(t, _now + _options.RepeatMicros);
    }

    /// <summary>
    /// Rule 12: answers a peer's inquiry. A participant that has not voted may roll back unilaterally, and reports the abort when asked
    /// again. For an unknown transaction it does not reply, because it may have committed and forgotten it. The resource's reply
    /// distinguishes the two cases.
    /// </summary>
    private void OnInquiryAsParticipant(ReplicaId from, TransactionId id)
    {
        if (S.Joined.TryGetValue(id, out var t))
        {
            if (t.Phase == ParticipantPhase.Committed)
                Send(from, new Decision(id, true));
            else if (t.Phase == ParticipantPhase.Undoing)
                Send(from, new Decision(id, false));
        }
        else if (!S.Outcomes.TryGetValue(id, out var outcome))
        {
            Mutants.Run(Mutant.CommitUnknownIsAborted, () => Send(from, new Decision(id, false)));
            SendToResource(ResourceCommand.Abort, id);
        }
        else if (outcome != Outcome.ReadOnly)
            Send(from, new Decision(id, outcome == Outcome.Committed));
    }
}
