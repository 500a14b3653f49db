using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// Log compaction and snapshot installation (§6.1; storage.md §4). The host creates, stores and streams snapshots. The core decides which
/// entries to discard and which peers need a snapshot.
/// </summary>
internal sealed partial class PrimaryBackupCore
{
    // ---- Compaction

    private void OnSnapshotStored(in SnapshotIdentity snapshot, long keepFrom)
    {
        // Overtaken by an installed one, told again though the log begins there already, or of a state that is read by nobody.
        if (snapshot.Index < S.Snapshot.Index || snapshot.Index <= S.Log.BeginIndex || S.NeedsState) return;
        bool sound = snapshot.Index <= S.Commit && S.Log.Matches(snapshot.Index, snapshot.Term);
        Invariant.That(sound, "SnapshotSound", $"snapshot ({snapshot.Index}, {snapshot.Term}) is not of this log");
        S.Snapshot = snapshot;
        Compact(keepFrom);
    }

    /// <summary>
    /// The log begins TrailingBytes behind the snapshot, for peers that lag; and not above what a peer that is being sent a snapshot
    /// needs next, or the loop never ends.
    /// </summary>
    private void Compact(long keepFrom)
    {
        long begin = Math.Max(S.Log.TrailingBegin(S.Snapshot.Index, _options.TrailingBytes), Math.Min(keepFrom - 1, S.Snapshot.Index));
        long bound = S.Log.TrailingBegin(S.Snapshot.Index, 4 * _options.TrailingBytes);
        foreach (var p in S.Peers)
            if (p.State == ProgressState.Snapshot && HasRecentContact(p)) begin = Math.Max(bound, Math.Min(begin, p.SnapshotIndex));
        if (begin > S.Log.BeginIndex) S.Log.BeginAt(begin);
        _out.PersistLogBegin(S.Log.BeginIndex, S.Log.BeginTerm, S.Snapshot);
        _out.Log("log begins behind, snapshot", S.Log.BeginIndex, S.Snapshot.Index);
    }

    // ---- At the primary

    private bool RequiresSnapshot(PeerProgress p) => p.Next - 1 < S.Log.BeginIndex || p.NeedsSnapshot;

    /// <summary>Somebody's state is lost or not the group's, and none is stored that helps it: one is made, due or not.</summary>
    private bool WantsSnapshot()
    {
        if (!S.TermIsOpen) return false;
        foreach (var p in S.Peers)
            if (RequiresSnapshot(p) && p.RefusedSnapshot >= S.Snapshot.Index && HasRecentContact(p)) return true;
        return false;
    }

    /// <summary>
    /// One at a time to a peer; beacons go on meanwhile. The host streams the body that it holds under this identity, and tells
    /// Undelivered when that fails.
    /// </summary>
    private void SendSnapshot(PeerProgress p)
    {
        p.State = ProgressState.Snapshot;
        p.ClearFlights();
        p.SnapshotIndex = S.Snapshot.Index;
        _out.Send(p.Id, new InstallSnapshot(S.Term, new BodyHandle(S.Snapshot, 0, 0)));
        Rules.Reached(Rule.BackupSnapshotSent);
        _out.Log("snapshot to, at", p.Id.Value, S.Snapshot.Index);
    }

    // ---- At who gets it

    private void OnInstallSnapshot(Sender from, InstallSnapshot m)
    {
        if (!AcceptPrimary(from, m.Term, 0)) return;
        var snapshot = m.Body.Snapshot;
        if (S.NeedsState && snapshot.Index < S.Log.BeginIndex)
        {
            _out.Send(from.Id, NewReply(AppendResult.TooOld, 0)); // the begin of a log never falls
            return;
        }
        if (S.NeedsState || snapshot.Index > S.Commit) Install(m);
        // What it claims must be durable, an older pending write included.
        long match = S.MayLose ? snapshot.Index : Math.Max(snapshot.Index, S.Commit);
        var gate = S.Spans.Covering(match);
        if (S.PromisePending && S.PromiseTicket > gate) gate = S.PromiseTicket;
        Mutants.Swap(Mutant.InstalledUngated, ref gate, Ticket.None);
        _out.Send(from.Id, NewReply(AppendResult.Holds, 0, match), gate);
    }

    private void OnReceiveFailed(ReceiveFailed m)
    {
        _out.Log("snapshot not stored: from, at", m.From.Value, m.Snapshot.Index);
        if (S.Role is ReplicaRole.Learner or ReplicaRole.Backup && S.View.Primary.Id == m.From)
            _out.Send(m.From, NewReply(AppendResult.NotStored, 0));
    }

    /// <summary>
    /// The snapshot in the place of the state. The log above it stays only where it agrees with the snapshot, and nothing delivered was
    /// lost.
    /// </summary>
    private void Install(InstallSnapshot m)
    {
        var snapshot = m.Body.Snapshot;
        bool keepTail = !S.NeedsState && S.Log.Matches(snapshot.Index, snapshot.Term);
        var ticket = _out.PersistSwitch(m.Body, keepTail);
        _out.DeliverInstall(m.Body);
        if (keepTail) S.Log.BeginAt(snapshot.Index);
        else S.Log.Reset(snapshot.Index, snapshot.Term);
        S.Spans.Clear();
        S.Spans.Add(new WriteSpan(1, S.Log.Last, ticket)); // until the switch is durable nothing here is: a crash leaves the old log
        S.Snapshot = snapshot;
        S.NeedsState = false;
        S.Commit = S.Applied = snapshot.Index;
        S.AckedMatch = 0;
        Rules.Reached(Rule.BackupSnapshotInstalled);
        _out.Log("snapshot installed at, tail kept", snapshot.Index, keepTail ? 1 : 0);
    }
}
