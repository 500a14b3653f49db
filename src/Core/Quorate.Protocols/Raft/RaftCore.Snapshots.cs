using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Raft;

/// <summary>
/// Log compaction and snapshot installation (P §7, T §5; raft.md §11; storage.md §4). The host creates, stores and streams snapshots. The
/// core decides which entries to discard and which peers need a snapshot.
/// </summary>
internal sealed partial class RaftCore
{
    // ---- Compaction

    protected override void OnSnapshotStored(SnapshotStored m)
    {
        var snapshot = m.Snapshot;
        if (S.IsSuperseded(snapshot) || S.BaseLost)
            return;
        Invariant.That(
            snapshot.Index <= S.Commit && S.Log.Matches(snapshot.Index, snapshot.Term),
            "SnapshotSound",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is not of this log"
        );
        Rules.Reached(Rule.LogCompacted);
        Rules.Reached(Rule.LogHeldForAStream, Array.Exists(S.Peers, p => p.State == ProgressState.Snapshot));
        S.Compact(m, _options.TrailingBytes, S.Peers, HasRecentContact, _out);
        S.ForgetConfigurations();
    }

    // ---- Sender

    /// <summary>Sends the stored snapshot while heartbeats continue. The host reports Undelivered if its transfer fails.</summary>
    private void SendSnapshot(PeerProgress p)
    {
        p.State = ProgressState.Snapshot;
        p.ClearFlights();
        Rules.Reached(Rule.SnapshotSent);
        p.OnSnapshotSent(S.Snapshot.Index);
        _out.Send(p.Id, new InstallSnapshot(S.Term, S.ConfigurationAsOf(S.Snapshot.Index), new BodyHandle(S.Snapshot, 0, 0)));
        _out.Log("snapshot to, at", p.Id.Value, S.Snapshot.Index);
    }

    private void OnInstallReply(Sender from, InstallReply m)
    {
        if (AdoptIfHigher(m.Term))
            return;
        bool current = m.Term == S.Term;
        Mutants.Swap(Mutant.StaleAckTaken, ref current, true);
        if (S.Role != Role.Leader || !current || AcceptSender(from, m.Run, m.SentMicros) is not { } p)
            return;
        Rules.Reached(Rule.SnapshotRefusedAsTooOld, m.TooOld);
        if (m.TooOld && p.State == ProgressState.Snapshot)
            p.RefusedSnapshot = p.SnapshotIndex;
        TakeMatch(p, m.Match);
        AdvanceCommitIndex();
        if (S.Role != Role.Leader)
            return;
        if (p.State == ProgressState.Snapshot && m.Match < p.SnapshotIndex)
        {
            Rules.Reached(Rule.SnapshotCameToNothing);
            // The peer did not install the snapshot. As after Undelivered, the next heartbeat retries.
            p.BecomeProbe(p.Match + 1);
            return;
        }
        SendEntries(p);
    }

    private bool RequiresSnapshot(PeerProgress p) => p.Next - 1 < S.Log.BeginIndex || p.NeedsSnapshot;

    /// <summary>
    /// Returns whether a peer that lost its base needs a new snapshot, because none is stored or the peer refused it. The peer cannot serve
    /// clients until one is created, however short the log is (storage.md §4.5).
    /// </summary>
    private bool WantsSnapshot()
    {
#if MUTANTS
        if (Mutants.On(Mutant.LostBaseUnfed))
            return false;
#endif
        foreach (var p in S.Peers)
            if (RequiresSnapshot(p) && p.RefusedSnapshot >= S.Snapshot.Index && HasRecentContact(p))
                return true;
        return false;
    }

    // ---- Receiver

    private void OnInstallSnapshot(Sender from, InstallSnapshot m)
    {
        if (m.Term < S.Term)
        {
            _out.Send(from.Id, new InstallReply(S.Term, 0, S.Run, S.ClaimedMicros));
            return;
        }
        if (!FollowLeader(from, m.Term))
            return;
        Rules.Reached(Rule.SnapshotNotNeeded, !S.BaseLost && m.Body.Snapshot.Index <= S.Commit);
        var snapshot = m.Body.Snapshot;
        if (S.BaseLost ? snapshot.Index >= S.Log.BeginIndex : snapshot.Index > S.Commit)
            Install(m);
        AnswerInstall(from.Id, Math.Max(snapshot.Index, S.Commit), tooOld: S.BaseLost);
    }

    /// <summary>Reports a failed installation as a match index below the snapshot's, so the leader stops waiting (raft.md §11.7).</summary>
    protected override void OnReceiveFailed(ReceiveFailed m)
    {
        Rules.Reached(Rule.SnapshotNotStored);
        _out.Log("snapshot not stored: from, at", m.From.Value, m.Snapshot.Index);
        // Every leader has the committed entries.
        if (S.Role == Role.Follower && S.Leader == m.From)
            AnswerInstall(m.From, S.Commit, tooOld: false);
    }

    /// <summary>
    /// Answers once the reported index is durable, even if nothing was installed, because an earlier write may be pending (raft.md §11.6).
    /// A replica that lost its base reports index 0 (storage.md §4.5).
    /// </summary>
    private void AnswerInstall(ReplicaId leader, long match, bool tooOld)
    {
        if (S.BaseLost)
            match = 0;
        var gate = S.GateFor(match);
        Mutants.Swap(Mutant.InstallAckUngated, ref gate, Ticket.None);
        _out.Send(leader, new InstallReply(S.Term, match, S.Run, S.ClaimedMicros, tooOld), gate);
    }

    private void Install(InstallSnapshot m)
    {
        var snapshot = m.Body.Snapshot;
        bool keepTail = S.Log.Matches(snapshot.Index, snapshot.Term);
        Mutants.Swap(Mutant.KeepTailOnInstall, ref keepTail, keepTail || S.Log.Last > snapshot.Index);
        Rules.Reached(Rule.LostBaseFed, S.BaseLost);
        Rules.Reached(Rule.InstalledKeepingTheTail, keepTail);
        Rules.Reached(Rule.InstalledAnew, !keepTail);
        var ticket = _out.PersistSwitch(m.Body, keepTail);
        _out.DeliverInstall(m.Body);
        S.SwitchTo(snapshot, m.Configuration, keepTail, ticket);
        S.Commit = S.Applied = snapshot.Index;
        S.AckedMatch = 0;
        ClearRepaired(snapshot.Index);
        OnConfigurationChanged();
        _out.Log("snapshot installed at, tail kept", snapshot.Index, keepTail ? 1 : 0);
    }
}
