namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Takes over as the primary (§3.5) and hands the role over to a backup (§8).</summary>
internal sealed partial class PrimaryBackupCore
{
    // ---- Taking over

    /// <summary>Becomes the primary. The whole log is kept, because any entry in it may have been acknowledged to a client.</summary>
    private void TakeOver()
    {
        if (S.IsPrimary)
            S.Reads.RefusePending(_out);
        S.Role = ReplicaRole.Primary;
        if (S.View.Released)
            S.GrantUntil = 0; // the previous primary waited out all older leases and released its own
        Mutants.Swap(Mutant.GrantForgottenInNewTerm, ref S.GrantUntil, 0);
        S.Reads.BeginLeadership();
        S.Peers = [];
        S.DiskMarkIndex = S.DurableIndex;
        S.DiskMarkAt = S.CountedNow;
        SyncPeers();
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        Mutants.Run(Mutant.PromotionCutsToDelivered, () => _out.PersistCut(S.Commit), when: S.Log.Last > S.Commit);
        Mutants.Run(Mutant.PromotionCutsToDelivered, () => TruncateFrom(S.Commit + 1), when: S.Log.Last > S.Commit);
        Rules.Reached(Rule.BackupTookOver);
        Rules.Reached(Rule.BackupWaitedForLease, S.GrantUntil > S.LastNow);
        _out.Report(Severity.Info, CoreEvent.TookOver, (long)S.Term, S.Log.Last, Math.Max(0, S.GrantUntil - S.LastNow));
        OpenTerm();
    }

    /// <summary>
    /// Appends the term's first entry. Nothing is delivered and no read is answered until it is committed. It raises the epoch unless this
    /// is the only replica and there is no loss to report (sessions.md §3.3).
    /// </summary>
    private void OpenTerm()
    {
        bool tellsLoss = S.Log.LastTerm < S.View.LossTerm; // otherwise the log already records the loss
        S.TermStart = S.Log.Last + 1;
        byte raises = tellsLoss || S.Peers.Length > 0 ? (byte)1 : (byte)0;
        AppendEntry(new Entry(EntryKind.TermOpened, tellsLoss ? LossTold() : Payload.Of([raises])));
        PersistBatch(S.TermStart, S.Term);
        StartRound();
        foreach (var p in S.Peers)
            SendView(p.Id);
        Broadcast();
    }

    /// <summary>
    /// Builds a first entry that reports a possible loss, because what a session holds may now belong to another (sessions.md §3.3).
    /// </summary>
    private Payload LossTold()
    {
        var w = new ByteWriter(10);
        w.Byte(1);
        w.UInt64(S.Term);
        w.Byte((byte)(S.View.Mode == ReplicationMode.Async ? HistoryLoss.Possible : HistoryLoss.Accepted));
        return Payload.Of(w.Written.ToArray());
    }

    private void SendView(ReplicaId peer)
    {
        Rules.Reached(Rule.BackupRowTold);
        _out.Send(peer, new ViewNews(S.View.Encode()));
    }

    /// <summary>
    /// Rebuilds the peer list from the view, including replicas that never started, because commits wait for all in-sync replicas. A new
    /// incarnation starts with nothing acknowledged (§6.1).
    /// </summary>
    private void SyncPeers()
    {
        var replicas = S.View.InSync.Concat(S.View.Eligible).Concat(S.View.Learners).Where(s => s != S.Self).ToArray();
        S.Peers = Array.ConvertAll(replicas, incarnation => Array.Find(S.Peers, p => p.Identity == incarnation) ?? Begin(incarnation));
        CountPeers();
    }

    private PeerProgress Begin(ReplicaIncarnation incarnation)
    {
        var p = new PeerProgress(incarnation)
        {
            Next = S.Log.Last + 1,
            Contact = S.CountedNow,
            CaughtUpAt = S.CountedNow,
            NearSince = S.CountedNow,
            MarkIndex = S.Log.Last,
            MarkAt = S.CountedNow,
        };
        Mutants.Swap(Mutant.AckByNamesake, ref p.Match, S.Peer(incarnation.Id)?.Match ?? p.Match);
        Mutants.Swap(Mutant.AckByNamesake, ref p.Next, (S.Peer(incarnation.Id)?.Match + 1) ?? p.Next);
        return p;
    }

    private void OnReplicasChanged()
    {
        SyncPeers();
        AdvanceCommit();
        Broadcast();
    }

    // ---- Leadership transfer

    protected override void ProposeTransfer(in Proposal p)
    {
        if (!S.IsPrimary)
            _out.Answer(p.Id, AnswerKind.Redirect);
        else if (!S.HandoverTarget.IsNone)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "a handover is under way");
        else if (p.Target == S.Self.Id)
            _out.Answer(p.Id, AnswerKind.Done);
        else if (ChooseTarget(p.Target) is not { } target)
        {
            string reason = p.Target.IsNone ? "no other replica is in sync" : $"{p.Target} is not in sync";
            _out.Answer(p.Id, AnswerKind.Refused, reason: reason);
        }
        else
        {
            S.HandoverProposal = p.Id;
            BeginHandover(target);
        }
    }

    protected override void OnRetire()
    {
        S.Retiring = true;
        if (S.IsPrimary && S.HandoverTarget.IsNone && ChooseTarget(ReplicaId.None) is { } target)
            BeginHandover(target);
    }

    /// <summary>Returns the named in-sync peer or, if none is named, the most up-to-date one that replied recently.</summary>
    private PeerProgress? ChooseTarget(ReplicaId named)
    {
        PeerProgress? best = null;
        foreach (var p in S.Peers)
        {
            if (!S.View.IsInSync(p.Identity))
                continue;
            if (p.Id == named)
                return p;
            if (named.IsNone && HasRecentContact(p) && (best is null || p.Match > best.Match))
                best = p;
        }
        return best;
    }

    private void BeginHandover(PeerProgress target)
    {
        S.HandoverTarget = target.Id;
        S.HandoverDeadline = S.CountedNow + _options.HandoverMicros;
        Rules.Reached(Rule.BackupHandoverBegan);
        _out.Log("hands over to", target.Id.Value);
        HandOverWhenAllIsCommitted();
    }

    /// <summary>
    /// Asks to resign once the target has every entry. The term must be open: until then older leases may be valid, and the successor would
    /// not wait for them (§5.2).
    /// </summary>
    private void HandOverWhenAllIsCommitted()
    {
        if (S.HandoverTarget.IsNone || S.PendingRequest is not null || !S.TermIsOpen || S.Commit != S.Log.Last)
            return;
        if (S.Peer(S.HandoverTarget) is not { } p || !S.View.IsInSync(p.Identity) || p.Match != S.Log.Last)
            return;
        // From now on the primary answers no requests, unless a newer view confirms that it is still the primary.
        S.HandoverDeadline = Instant.Never;
        Rules.Reached(Rule.BackupResigned);
        S.Reads.RefusePending(_out);
        BeginRequest(new ViewRequest(ViewRequestKind.Resign, S.Self, p.Identity) { Term = S.View.Term, Version = S.View.Version });
    }

    private void AbortHandover(string reason)
    {
        Rules.Reached(Rule.BackupHandoverGivenUp);
        _out.Log("handover given up: " + reason);
        EndHandover(AnswerKind.Busy, reason);
        if (S.Retiring)
            OnRetire();
    }

    private void EndHandover(AnswerKind answer, string? why = null)
    {
        if (S.HandoverProposal != 0)
            _out.Answer(S.HandoverProposal, answer, reason: why);
        S.HandoverProposal = 0;
        S.HandoverTarget = ReplicaId.None;
        S.HandoverDeadline = Instant.Never;
    }
}
