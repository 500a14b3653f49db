namespace Quorate.Protocols.Zab;

/// <summary>
/// Log compaction and SNAP (zab.md §1.6; storage.md §4). The host creates, stores and streams snapshots. The core decides which entries to
/// discard and which learners need a snapshot.
/// </summary>
internal sealed partial class ZabCore
{
    // ---- Compaction

    protected override void OnSnapshotStored(SnapshotStored m)
    {
        var snapshot = m.Snapshot;
        if (S.IsSuperseded(snapshot) || S.BaseLost)
            return;
        Invariant.That(
            snapshot.Index <= S.Commit && S.Log.Matches(snapshot.Index, snapshot.Term),
            "Z-SNAPSHOT",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is not of this log"
        ); // ZOOKEEPER-1558
        Rules.Reached(Rule.ZabLogCompacted);
        S.Compact(m, _options.TrailingBytes, S.Learners, HasRecentContact, _out);
        S.ForgetConfigurations();
    }

    // ---- Sender

    /// <summary>Sends the stored snapshot while heartbeats continue. The host reports Undelivered if its transfer fails.</summary>
    private void SendSnapshot(LearnerProgress p)
    {
        Rules.Reached(Rule.ZabSyncedBySnap);
        p.State = LearnerState.Snapshot;
        p.ClearFlights();
        p.OnSnapshotSent(S.Snapshot.Index);
        _out.Send(p.Id, new Snap(S.Accepted, S.ConfigurationAsOf(S.Snapshot.Index), new BodyHandle(S.Snapshot, 0, 0)));
        _out.Log("snapshot to, at", p.Id.Value, S.Snapshot.Index);
    }

    private bool RequiresSnapshot(LearnerProgress p) => p.Next - 1 < S.Log.BeginIndex || p.LostBase > 0;

    /// <summary>
    /// Returns whether a learner that lost its base needs a newer snapshot than the stored one. The learner cannot serve clients until one
    /// is created, however short the log is (storage.md §4.5).
    /// </summary>
    private bool WantsSnapshot()
    {
        foreach (var p in S.Learners)
            if (
                p.State == LearnerState.Streaming
                && RequiresSnapshot(p)
                && S.Snapshot.Index < Math.Max(p.LostBase, 1)
                && HasRecentContact(p)
            )
                return true;
        return false;
    }

    // ---- Receiver

    /// <summary>
    /// Installs a useful snapshot from any sender and epoch, because its content is committed. Requesting a new stream then tells the
    /// leader the outcome. One record replaces the log, base and accepted epoch, so new state never has an old log (ZOOKEEPER-3642).
    /// </summary>
    private void OnSnap(Sender from, Snap m)
    {
        var snapshot = m.Body.Snapshot;
        if (
            (S.Role == Role.Follower || S.Phase == ZabPhase.Looking)
            && (S.BaseLost ? snapshot.Index >= S.Log.BeginIndex : snapshot.Index > S.Commit)
        )
            Install(m);
        if (S.Role == Role.Follower && S.Leader == from.Id && S.Phase >= ZabPhase.Synchronisation)
            RequestStream();
    }

    protected override void OnReceiveFailed(ReceiveFailed m)
    {
        Rules.Reached(Rule.ZabSnapshotNotStored);
        _out.Log("snapshot not stored: from, at", m.From.Value, m.Snapshot.Index);
        if (S.Role == Role.Follower && S.Leader == m.From && S.Phase >= ZabPhase.Synchronisation)
            RequestStream();
    }

    private void Install(Snap m)
    {
        var snapshot = m.Body.Snapshot;
        bool keepTail = S.Log.Matches(snapshot.Index, snapshot.Term);
        Rules.Reached(Rule.ZabInstalled);
        S.Activated = Math.Max(S.Activated, m.Configuration.Index);
        bool later = snapshot.Term > S.Accepted;
        if (later)
        {
            S.Accepted = snapshot.Term;
            S.PromisedTo = ZabState.NoCandidate;
            S.PromisedToDirectory = 0;
        }
        var ticket = _out.PersistSwitch(
            m.Body,
            keepTail,
            new Promise(S.Accepted, S.PromisedTo.Value, S.PromisedToDirectory, (ulong)S.Activated)
        );
        _out.DeliverInstall(m.Body);
        S.SwitchTo(snapshot, m.Configuration, keepTail, ticket);
        S.PromiseTicket = S.ActivatedTicket = ticket;
        S.Commit = S.Applied = snapshot.Index;
        S.AckedMatch = 0;
        ClearRepaired(snapshot.Index);
        OnConfigurationChanged();
        _out.Log("snapshot installed at, tail kept", snapshot.Index, keepTail ? 1 : 0);
        if (later && S.Phase >= ZabPhase.Synchronisation)
            StartLooking("its leader's epoch is over");
    }
}
