using Quorate.Protocols.Leading;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Log compaction and snapshot installation (paxos.md §4.5; storage.md §4). Slots covered by a stored snapshot are chosen and may be
/// discarded. A snapshot never removes votes in later slots.
/// </summary>
internal sealed partial class MultiPaxosCore
{
    // ---- Compaction

    protected override void OnSnapshotStored(SnapshotStored m)
    {
        var snapshot = m.Snapshot;
        if (S.IsSuperseded(snapshot) || S.BaseLost)
            return;
        Invariant.That(
            snapshot.Index <= S.Chosen && S.Log.Matches(snapshot.Index, snapshot.Term),
            "SnapshotSound",
            $"snapshot ({snapshot.Index}, {snapshot.Term}) is not of this log"
        );
        Rules.Reached(Rule.LogBeginsLater);
        S.Compact(m, _options.TrailingBytes, S.Peers, HasRecentContact, _out);
        S.ForgetConfigurations();
    }

    // ---- Leader

    /// <summary>Sends the stored snapshot while heartbeats continue. The host reports Undelivered if its transfer fails.</summary>
    private void SendSnapshot(PeerProgress p)
    {
        Rules.Reached(Rule.StateSent);
        StopStreaming(p);
        p.State = PeerMode.Snapshot;
        p.OnSnapshotSent(S.Snapshot.Index);
        _out.Send(p.Id, new Install(S.Promised, S.ConfigurationAsOf(S.Snapshot.Index), new BodyHandle(S.Snapshot, 0, 0)));
        _out.Log("snapshot to, at", p.Id.Value, S.Snapshot.Index);
    }

    private void OnInstalled(Sender from, Installed m)
    {
        S.SeenRound = Math.Max(S.SeenRound, m.Ballot.Round);
        if (S.Role != Role.Leader || m.Ballot > S.Promised || AcceptSender(from, m.Run, m.SentMicros) is not { } p)
            return;
        if (m.TooOld && p.State == PeerMode.Snapshot)
            p.RefusedSnapshot = p.SnapshotIndex;
        if (p.State != PeerMode.Snapshot)
            return;
        // Request the peer's promise to learn the state of its log. If the installation failed, leave that to the next heartbeat.
        if (m.UpTo < p.SnapshotIndex)
            StopStreaming(p);
        else
            RequestLog(p);
    }

    private bool RequiresSnapshot(PeerProgress p) => p.Next - 1 < S.Log.BeginIndex || p.NeedsSnapshot;

    /// <summary>
    /// Returns whether a peer that lost its base needs a new snapshot, because none is stored or the peer refused it. The peer cannot serve
    /// clients until one is created (storage.md §4.5).
    /// </summary>
    private bool WantsSnapshot()
    {
        foreach (var p in S.Peers)
            if (p.State != PeerMode.Asked && RequiresSnapshot(p) && p.RefusedSnapshot >= S.Snapshot.Index && HasRecentContact(p))
                return true;
        return false;
    }

    // ---- Receiver

    /// <summary>
    /// Installs a snapshot from any sender, because its content is chosen. As with any chosen values, the receiver first adopts the
    /// sender's promise.
    /// </summary>
    private void OnInstall(Sender from, Install m)
    {
        var snapshot = m.Body.Snapshot;
        bool needed = S.BaseLost ? snapshot.Index >= S.Log.BeginIndex : snapshot.Index > S.Chosen;
        if (needed && S.Role != Role.Leader) // a leader gets its missing slots chosen itself
        {
            if (m.Ballot > S.Promised)
                PromiseTo(m.Ballot);
            TakeSnapshot(m);
            if (S.Role is Role.Candidate or Role.PreCandidate)
                CampaignAgain();
        }
        AnswerInstall(from.Id, S.Chosen, tooOld: S.BaseLost);
    }

    /// <summary>Reports a failed installation. Otherwise the leader would keep waiting, and this replica would stay behind.</summary>
    protected override void OnReceiveFailed(ReceiveFailed m)
    {
        _out.Log("snapshot not stored: from, at", m.From.Value, m.Snapshot.Index);
        if (S.Fetching.From == m.From)
            S.Fetching = default;
        if (S.Role == Role.Follower && S.Leader == m.From)
            AnswerInstall(m.From, S.Chosen, tooOld: false);
    }

    /// <summary>Answers once all earlier writes are durable. A replica that lost its base reports slot 0 (storage.md §4.5).</summary>
    private void AnswerInstall(ReplicaId to, long upTo, bool tooOld)
    {
        var gate = _out.LastTicket;
        Mutants.Swap(Mutant.SlotsInstallUngated, ref gate, Ticket.None);
        _out.Send(to, new Installed(S.Promised, S.BaseLost ? 0 : upTo, S.Run, S.ClaimedMicros, tooOld), gate);
    }

    private void TakeSnapshot(Install m)
    {
        var snapshot = m.Body.Snapshot;
        bool keepTail = S.Log.Last > snapshot.Index;
        Mutants.Swap(Mutant.SlotsTailLostWithSnapshot, ref keepTail, false);
        Rules.Reached(Rule.StateTaken);
        Rules.Reached(Rule.VotesKeptAboveIt, keepTail);
        S.Spans.Add(new WriteSpan(1, Math.Max(S.Log.Last, snapshot.Index), _out.PersistSwitch(m.Body, keepTail)));
        _out.DeliverInstall(m.Body);
        if (keepTail)
            S.Log.BeginAt(snapshot.Index, snapshot.Term);
        else
            S.Log.Reset(snapshot.Index, snapshot.Term);
        S.Configurations.RemoveAll(c => c.Index <= snapshot.Index || !keepTail);
        S.Configurations.Insert(0, m.Configuration);
        S.Damaged.RemoveAll(d => d.Index <= snapshot.Index || !keepTail);
        S.Snapshot = snapshot;
        S.BaseLost = false;
        S.Chosen = S.Applied = snapshot.Index;
        S.AckedUpTo = 0;
        if (m.Configuration.Index > S.ActiveConfigSlot)
        {
            S.ActiveConfigSlot = m.Configuration.Index;
            PersistPromise();
        }
        OnConfigurationChanged();
        DeliverKnown();
        _out.Log("snapshot installed at, votes kept up to", snapshot.Index, S.Log.Last);
    }
}
