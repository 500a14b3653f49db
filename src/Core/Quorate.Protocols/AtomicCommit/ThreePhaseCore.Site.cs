namespace Quorate.Protocols.AtomicCommit;

/// <summary>The participant role: votes, changes state, and keeps the outcome until all participants know it (§4.2).</summary>
internal sealed partial class ThreePhaseCore
{
    private void OnPrepare(Site? t, Prepare m)
    {
        if (t is not null)
            return;
        S.Sites.Add(m.Id, new Site { Id = m.Id, Participants = m.Participants });
        SendToResource(ResourceCommand.Prepare, m.Id);
    }

    private protected override void OnResource(ResourceMessage message)
    {
        if (!S.Sites.TryGetValue(message.Id, out var t))
        {
            if (message.Reply == ResourceReply.Holds)
                SendToResource(ResourceCommand.Abort, message.Id); // no Yes vote was sent
            return;
        }
        if (t.IsDecided)
        {
            bool ends =
                message.Reply is ResourceReply.Done or ResourceReply.Undone
                || (message.Reply == ResourceReply.NothingHere && t.Ticket <= S.Durable);
            if (!ends)
                return;
            t.Done = true;
            ForgetIfKnown(t);
        }
        else if (t.State == SiteState.Asked)
            OnVote(t, message.Reply);
    }

    private void OnVote(Site t, ResourceReply reply)
    {
        switch (reply)
        {
            case ResourceReply.Yes or ResourceReply.ReadOnly:
                t.IsReadOnly = reply == ResourceReply.ReadOnly;
                t.State = SiteState.Waiting;
                t.Ticket = Write(t);
                ArmTakeover(t);
                Send(t.Id.Coordinator, new Voted(t.Id, Vote.Yes), t.Ticket);
                break;
            case ResourceReply.No:
                t.Done = true;
                Send(t.Id.Coordinator, new Voted(t.Id, Vote.No));
                Decide(t, false, S.Self);
                break;
            case ResourceReply.NothingHere when t.Lead is not null:
                t.Done = true;
                Decide(t, false, S.Self);
                break;
            case ResourceReply.NothingHere: // this does not prove an abort: the request may be a late duplicate for a finished transaction
                Arm(t, Instant.Never);
                S.Sites.Remove(t.Id);
                Send(t.Id.Coordinator, new Voted(t.Id, Vote.No));
                break;
        }
    }

    /// <summary>Ignores a PreCommit of an earlier attempt, which may be a late message from a crashed leader.</summary>
    private void OnPreCommit(ReplicaId from, Site t, PreCommit m)
    {
        bool accepts = m.Attempt >= t.Attempt && !t.Restarted;
        Mutants.Swap(Mutant.ThreePhaseHearsTheDead, ref accepts, !t.Restarted);
        if (!accepts || t.State is not (SiteState.Waiting or SiteState.Committable))
            return;
        if (t.State == SiteState.Waiting)
        {
            t.State = SiteState.Committable;
            t.Ticket = Write(t);
        }
        ArmTakeover(t);
        Send(from, new PreAcknowledged(t.Id, m.Attempt), t.Ticket);
    }

    /// <summary>
    /// Drops a transaction on which this participant has not voted, so that the caller rolls it back. No outcome is recorded, because the
    /// Prepare may have been a late duplicate.
    /// </summary>
    private Site? DropIfUnvoted(Site? t)
    {
        if (t is not { State: SiteState.Asked, Lead: null })
            return t;
        S.Sites.Remove(t.Id);
        return null;
    }

    private void OnStateRequest(ReplicaId from, Site? t, StateRequest m)
    {
        t = DropIfUnvoted(t);
        if (t is null)
        {
            SendToResource(ResourceCommand.Abort, m.Id); // roll back before any late Prepare can arrive
            Send(from, new StateReport(m.Id, m.Attempt, SiteState.Aborted));
            return;
        }
        if (!t.IsDecided)
        {
            bool silent = t.Restarted && !m.OfAll;
            Mutants.Swap(Mutant.ThreePhaseRestartedTakesPart, ref silent, false);
            if (silent || m.Attempt < t.Attempt)
                return;
            t.Restarted = false;
            if (from != S.Self)
                t.Lead = null;
            if (t.State == SiteState.Asked)
                Decide(t, false, S.Self);
            else if (m.Attempt > t.Attempt)
            {
                t.Attempt = m.Attempt;
                t.Ticket = Write(t);
            }
            if (!t.IsDecided)
                ArmTakeover(t);
        }
        Send(from, new StateReport(m.Id, m.Attempt, t.State), t.Ticket);
    }

    // ---- The outcome

    private void OnDecision(ReplicaId from, Site? t, Decision m)
    {
        t = DropIfUnvoted(t);
        if (t is null)
        {
            if (!m.Commits)
                SendToResource(ResourceCommand.Abort, m.Id);
            Send(from, new Acknowledged(m.Id));
            return;
        }
        if (!t.IsDecided)
            Decide(t, m.Commits, from);
        Invariant.That(!m.Commits || t.State == SiteState.Committed, "Agreement", $"{m.Id} aborted here, and committed at {from}"); // AC1
        // A member that has forgotten a commit answers a late inquiry with an abort.
        if (m.Commits != (t.State == SiteState.Committed))
            return;
        Send(from, new Acknowledged(m.Id), t.Ticket);
        OnAcknowledged(t, from);
    }

    /// <summary>Records an outcome. Even an abort takes effect only once it is durable, because all members may fail at once.</summary>
    private void Decide(Site t, bool commits, ReplicaId by)
    {
        if (t.IsDecided)
            return;
        t.State = commits ? SiteState.Committed : SiteState.Aborted;
        t.Unacknowledged = [.. t.Participants.Where(p => p != S.Self && p != by)];
        t.Restarted = false;
        t.Ticket = Write(t);
        Arm(t, Instant.Never);
        S.Deciding.Enqueue(t.Id);
    }

    private void ApplyDecision(Site t)
    {
        bool commits = t.State == SiteState.Committed;
        if (t.Proposal is { } asked && commits)
            _out.Answer(asked, AnswerKind.Done);
        else if (t.Proposal is { } refused)
            _out.Answer(refused, AnswerKind.Refused, reason: "it was aborted");
        if (t.IsReadOnly)
            t.Done = true;
        else if (!t.Done)
            SendToResource(commits ? ResourceCommand.Commit : ResourceCommand.Abort, t.Id);
        if (t.Lead is not null)
            SendDecision(t);
        else
            Arm(t, _now + _options.RepeatMicros);
        t.Lead = null;
        ForgetIfKnown(t);
    }

    private void SendDecision(Site t)
    {
        foreach (var p in t.Unacknowledged)
            Send(p, new Decision(t.Id, t.State == SiteState.Committed));
        Arm(t, _now + _options.RepeatMicros);
    }

    private void OnAcknowledged(Site t, ReplicaId who)
    {
        t.Unacknowledged = [.. t.Unacknowledged.Where(p => p != who)];
        ForgetIfKnown(t);
    }

    private void ForgetIfKnown(Site t)
    {
        if (t.Unacknowledged.Length > 0 || !t.Done || t.Ticket > S.Durable)
            return;
        Arm(t, Instant.Never);
        S.Sites.Remove(t.Id);
        Close(t);
    }

    // ---- After a restart in doubt

    private void Inquire(Site t)
    {
        foreach (var p in t.Participants)
            if (p != S.Self)
                Send(p, new Inquiry(t.Id, S.Run));
        Arm(t, _now + _options.RepeatMicros);
        TakeOverWithAll(t);
    }

    /// <summary>Answers an inquiry. An unknown transaction was never voted on here, so it is rolled back and reported as aborted.</summary>
    private void OnInquiry(ReplicaId from, Site? t, Inquiry m)
    {
        var id = m.Id;
        if (t is null)
        {
            SendToResource(ResourceCommand.Abort, id);
            Send(from, new Decision(id, false));
        }
        else if (t.IsDecided)
            Send(from, new Decision(id, t.State == SiteState.Committed), t.Ticket);
        else if (t.Restarted)
            Send(from, new AlsoRestarted(id, m.Run));
    }

    private void OnAlsoRestarted(ReplicaId from, Site t)
    {
        if (!t.AlsoRestarted.Contains(from))
            t.AlsoRestarted = [.. t.AlsoRestarted, from];
        TakeOverWithAll(t);
    }

    /// <summary>Handles a total failure: if all participants restarted in doubt, none had decided, and the first takes over.</summary>
    private void TakeOverWithAll(Site t)
    {
        if (t.AlsoRestarted.Length == t.Participants.Length - 1 && t.Participants[0] == S.Self && t.Lead is null)
            TakeOver(t, ofAll: true);
    }

    // ---- Records

    private Ticket Write(Site t)
    {
        t.Record = S.Records.Put(new RecordOwner(false, t.Id), t.Record);
        return _out.PersistRecord(t.Record, new ThreePhaseRecord(t.Id, t.State, t.Attempt, t.IsReadOnly, false, t.Participants).Encode());
    }

    private void Close(Site t)
    {
        _out.PersistRecord(S.Records.Close(t.Record), new ThreePhaseRecord(t.Id, t.State, t.Attempt, t.IsReadOnly, true, []).Encode());
        if (S.Records.FindStale(_options.DeadRecords) is { } owner)
            Write(S.Sites[owner.Id]);
        if (S.Records.Truncate(_options.DeadRecords) is > 0 and var first)
            _out.PersistRecordsFrom(first);
    }

    private void Replay(ThreePhaseRecord record)
    {
        long former = S.Sites.Remove(record.Id, out var older) ? older.Record : 0;
        if (record.Closed)
        {
            S.Records.Close(former);
            return;
        }
        var t = new Site
        {
            Id = record.Id,
            Participants = record.Participants,
            State = record.State,
            Attempt = record.Attempt,
            IsReadOnly = record.OnlyRead,
            Record = S.Records.Put(new RecordOwner(false, record.Id), former),
        };
        t.Restarted = !t.IsDecided;
        if (t.IsDecided)
            t.Unacknowledged = [.. t.Participants.Where(p => p != S.Self)];
        S.Sites.Add(t.Id, t);
    }
}
