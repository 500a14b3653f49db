using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Appends, replicates and commits entries at the primary (§3.2).</summary>
internal sealed partial class PrimaryBackupCore
{
    // ---- The local log

    protected override bool TryAppendCommand(in Proposal p)
    {
        if (!S.HandoverTarget.IsNone || MayPropose() < p.Payload.Length)
            return false;
        AppendEntry(new Entry(EntryKind.Command, p.Payload));
        return true;
    }

    // ---- Sending, in parallel with the local disk write

    private void Heartbeat()
    {
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        StartRound();
        foreach (var p in S.Peers)
            SendHeartbeat(p);
        ConfirmRounds(); // needed when no other replica could take over
    }

    protected override void Broadcast()
    {
        foreach (var p in S.Peers)
        {
            SendEntries(p);
            if (p.RoundSent < S.Round)
                SendHeartbeat(p);
        }
    }

    private void SendEntries(PeerProgress p)
    {
        if (p.IsBlocked)
            return;
        if (RequiresSnapshot(p))
        {
            if (HasRecentContact(p) && S.Snapshot.Index > p.RefusedSnapshot)
                SendSnapshot(p); // a silent peer gets only heartbeats
            return;
        }
        if (p.State == ProgressState.Probe)
        {
            SendAppend(p, p.Next, p.StartProbe(S.Log, _options.Window));
            return;
        }
        while (p.TryReserve(S.Log, S.Log.Last, _options.Window, out long first, out long last))
            SendAppend(p, first, last);
    }

    /// <summary>Sends an empty Append with the commit index and the round. It also detects lost messages when the window is full.</summary>
    private void SendHeartbeat(PeerProgress p)
    {
        long prev = p.HeartbeatPrev(S.Log);
        SendAppend(p, prev + 1, prev);
    }

    private void SendAppend(PeerProgress p, long first, long last) => SendAppend(p, p.Identity.Run, first, last);

    /// <summary>Handles an undelivered message or a link reset. The next heartbeat probes the peer.</summary>
    protected override void OnUndelivered(ReplicaId peer)
    {
        if (S.IsPrimary && S.Peer(peer) is { } p)
            p.ProbeAfterLoss(S.Log);
    }

    protected override void OnDelayed(Delayed m)
    {
        if (!S.IsPrimary || S.Peer(m.To) is not { } p || p.Delayed == m.Waits)
            return;
        p.Delayed = m.Waits;
        if (p.Delayed)
            SendHeartbeat(p);
        else
            SendEntries(p);
    }

    protected override void OnLinkUp(LinkUp m)
    {
        if (!S.IsPrimary || S.Peer(m.Peer) is not { } p)
            return;
        OnUndelivered(m.Peer);
        SendView(m.Peer);
        SendHeartbeat(p);
    }

    protected override void OnLinkDown(ReplicaId peer)
    {
        OnUndelivered(peer);
        if (S.Role != ReplicaRole.Backup || peer != S.View.Primary.Id)
            return;
        S.PrimaryContactAt = S.CountedNow - _options.SilenceMicros; // only a hint: the root needs more than one report
        S.ReportDeadline = S.CountedNow;
    }

    // ---- Replies

    private void OnAppendReply(Sender from, AppendReply m)
    {
        if (!S.IsPrimary || AcceptSender(from, m) is not { } p)
            return;
        if (m.Result == AppendResult.OtherTerm && m.Term < S.Term)
            SendView(p.Id);
        if (m.Term != S.Term)
            return;
        if (!from.Old)
            TakeEcho(p, m.Round);
        switch (m.Result)
        {
            case AppendResult.Holds:
                TakeMatch(p, m.Match);
                break;
            case AppendResult.Differs:
                TakeRejection(p, m);
                break;
            case AppendResult.NeedsState when p.State != ProgressState.Snapshot && m.RejectedPrev >= p.Match:
                p.NeedsSnapshot = true;
                p.BecomeProbe(p.Next);
                break;
            case AppendResult.NotStored or AppendResult.TooOld when p.State == ProgressState.Snapshot:
                if (m.Result == AppendResult.TooOld)
                    p.RefusedSnapshot = p.SnapshotIndex;
                p.BecomeProbe(p.Match + 1);
                return; // the next heartbeat retries
            default:
                break;
        }
        ConfirmRounds();
        AdvanceCommit();
        if (S.IsPrimary)
            SendEntries(p);
    }

    /// <summary>
    /// Records contact with the sender and returns its progress. Returns null unless the view lists this incarnation (§12, race 24).
    /// </summary>
    private PeerProgress? AcceptSender(Sender from, AppendReply m)
    {
        if (S.Peer(from.Id) is not { } p)
            return null;
        bool itself = p.Identity.Directory == from.Directory && p.Identity.Run == m.Run;
        Mutants.Swap(Mutant.AckByNamesake, ref itself, true);
        if (!itself)
            return null;
        p.RecordContact(from, S.CountedNow, m.SentMicros);
        return p;
    }

    private void TakeMatch(PeerProgress p, long match)
    {
        Invariant.That(match <= S.Log.Last, "MatchTruth", $"{p.Id} claims {match}, the primary's log ends at {S.Log.Last}");
        p.Advance(match, S.Log);
        p.NeedsSnapshot = false;
        MeasureLag(p);
        HandOverWhenAllIsCommitted();
    }

    private void TakeRejection(PeerProgress p, AppendReply m)
    {
        if (!p.IsStaleRejection(m.RejectedPrev, S.Log))
            p.BackUp(m.RejectedPrev, m.HintIndex, m.HintTerm, S.Log);
    }

    // ---- Committing

    /// <summary>
    /// Commits up to the index that all in-sync replicas hold durably, if that entry is from the current term. Nothing is committed while
    /// the confirmed view has too few in sync, or while an earlier primary's lease may be valid (§3.2, §5.2).
    /// </summary>
    private void AdvanceCommit()
    {
        if (!S.IsPrimary)
            return;
        bool waits = S.LastNow < S.GrantUntil;
        Mutants.Swap(Mutant.CommitsOverOldLease, ref waits, false);
        bool enough = S.View.MayCommit;
        Mutants.Swap(Mutant.MinInSyncIgnored, ref enough, true);
        Rules.Reached(Rule.BackupTooFew, !enough);
        if (waits || !enough)
            return;
        long index = HeldByAll();
        if (index <= S.Commit || !S.Log.TryTermOf(index, out ulong term))
            return;
        bool ownTerm = term == S.Term;
        Mutants.Swap(Mutant.CommitsOldTerm, ref ownTerm, true);
        Rules.Reached(Rule.BackupOldTermNotClosed, !ownTerm);
        if (!ownTerm)
            return;
        bool opens = S.Commit < S.TermStart && index >= S.TermStart;
        Rules.Reached(Rule.BackupCommitted);
        Rules.Reached(Rule.BackupTermOpened, opens);
        DeliverTo(index);
        if (opens && S.Reads.Open(S.Commit))
            StartReadRound();
        foreach (var p in S.Peers)
        {
            // Notify idle peers at once, because reads at a backup wait for the commit index.
            if (p.State == ProgressState.Replicate && p.Next > S.Log.Last && p.CommitSent < S.Commit)
                SendHeartbeat(p);
        }
        HandOverWhenAllIsCommitted();
    }

    private long HeldByAll()
    {
        long index = S.DurableIndex;
        Mutants.Swap(Mutant.PrimaryCountsUnsynced, ref index, S.Log.Last);
        long lag = S.View.Mode == ReplicationMode.Async ? _options.AsyncMaxLag : 0;
        foreach (var p in S.Peers)
            if (p.GatesCommits || p.IsJoining)
                index = Math.Min(index, p.Match + (p.IsJoining ? 0 : lag));
        if (lag == 0)
            return index;
        // In asynchronous mode, no acknowledgment proves that this replica is still the primary, so the lease must (race 5).
        bool leased = HoldsLease;
        Mutants.Swap(Mutant.AsyncWithoutLease, ref leased, true);
        return leased ? index : 0;
    }

    private void DeliverTo(long index)
    {
        if (index <= S.Commit)
            return;
        _out.Deliver(S.Commit + 1, index);
        S.Commit = index;
    }
}
