using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// Log compaction and snapshot installation (§6.1; storage.md §4). The host creates, stores and streams snapshots. The core decides which
/// entries to discard and which peers need a snapshot.
/// </summary>
internal sealed partial class PrimaryBackupCore
{
    // ---- Compaction

    protected override void OnSnapshotStored(SnapshotStored m)
    {
        var snapshot = m.Snapshot;
        if (S.IsSuperseded(snapshot) || S.NeedsState)
            return;
        bool sound = snapshot.Index <= S.Commit && S.Log.Matches(snapshot.Index, snapshot.Term);
        Invariant.That(sound, "SnapshotSound", $"snapshot ({snapshot.Index}, {snapshot.Term}) is not of this log");
        S.Compact(m, _options.TrailingBytes, S.Peers, HasRecentContact, _out);
    }

    // ---- Sender

    private bool RequiresSnapshot(PeerProgress p) => p.Next - 1 < S.Log.BeginIndex || p.NeedsSnapshot;

    /// <summary>Returns whether a new snapshot is needed now, because no stored one can restore a peer's lost or diverged state.</summary>
    private bool WantsSnapshot()
    {
        if (!S.TermIsOpen)
            return false;
        foreach (var p in S.Peers)
            if (RequiresSnapshot(p) && p.RefusedSnapshot >= S.Snapshot.Index && HasRecentContact(p))
                return true;
        return false;
    }

    /// <summary>Sends the stored snapshot while heartbeats continue. The host reports Undelivered if its transfer fails.</summary>
    private void SendSnapshot(PeerProgress p)
    {
        p.State = ProgressState.Snapshot;
        p.ClearFlights();
        p.OnSnapshotSent(S.Snapshot.Index);
        _out.Send(p.Id, new InstallSnapshot(S.Term, new BodyHandle(S.Snapshot, 0, 0)));
        Rules.Reached(Rule.BackupSnapshotSent);
        _out.Log("snapshot to, at", p.Id.Value, S.Snapshot.Index);
    }

    // ---- Receiver

    private void OnInstallSnapshot(Sender from, InstallSnapshot m)
    {
        if (!AcceptPrimary(from, m.Term, 0))
            return;
        var snapshot = m.Body.Snapshot;
        if (S.NeedsState && snapshot.Index < S.Log.BeginIndex)
        {
            _out.Send(from.Id, NewReply(AppendResult.TooOld, 0)); // the start of a log never moves backward
            return;
        }
        if (S.NeedsState || snapshot.Index > S.Commit)
            Install(m);
        // The reported index must be durable, so also wait for earlier pending writes.
        long match = S.MayLose ? snapshot.Index : Math.Max(snapshot.Index, S.Commit);
        var gate = S.GateFor(match);
        Mutants.Swap(Mutant.InstalledUngated, ref gate, Ticket.None);
        _out.Send(from.Id, NewReply(AppendResult.Holds, 0, match), gate);
    }

    protected override void OnReceiveFailed(ReceiveFailed m)
    {
        _out.Log("snapshot not stored: from, at", m.From.Value, m.Snapshot.Index);
        if (S.Role is ReplicaRole.Learner or ReplicaRole.Backup && S.View.Primary.Id == m.From)
            _out.Send(m.From, NewReply(AppendResult.NotStored, 0));
    }

    /// <summary>Installs a snapshot. Later entries are kept only if the log matches it and no delivered entry was lost.</summary>
    private void Install(InstallSnapshot m)
    {
        var snapshot = m.Body.Snapshot;
        bool keepTail = !S.NeedsState && S.Log.Matches(snapshot.Index, snapshot.Term);
        var ticket = _out.PersistSwitch(m.Body, keepTail);
        _out.DeliverInstall(m.Body);
        S.SwitchTo(snapshot, keepTail, ticket);
        S.NeedsState = false;
        S.Commit = S.Applied = snapshot.Index;
        S.AckedMatch = 0;
        Rules.Reached(Rule.BackupSnapshotInstalled);
        _out.Log("snapshot installed at, tail kept", snapshot.Index, keepTail ? 1 : 0);
    }
}
