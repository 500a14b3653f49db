using Quorate.Protocols.Quorums;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Phase 2 at the leader: proposing, replicating to each peer from where its log differs, and counting votes (PMS §3; paxos.md §4.4).
/// </summary>
internal sealed partial class MultiPaxosCore
{
    // ---- Proposals

    protected override bool TryAppendCommand(in Proposal p)
    {
        if (_capacity < p.Payload.Length || _capacity == 0 || S.StopAt > 0)
            return false;
        _capacity -= p.Payload.Length;
        _batch.Add(new Entry(EntryKind.Command, p.Payload));
        S.LastProposed++;
        return true;
    }

    // ---- Leading

    private void BecomeLeader()
    {
        S.Role = Role.Leader;
        Rules.Reached(Rule.LedByPromises);
        S.Leader = S.Self;
        S.ElectionDeadline = Instant.Never;
        S.LeaderSuspected = S.LeaseGivenUp = false;
        S.HintedTries = S.LostBallots = S.TermsWithoutLeader = 0;
        S.Reads.BeginLeadership();
        S.QuorumDeadline = S.CountedNow + _options.ElectionTimeoutMicros;
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        S.LastProposed = S.StopAt > 0 ? S.StopAt : S.Log.Last;
        S.Connected = true;
        SyncPeers();
        _out.Log("leader in round", S.Promised.Round);
        if (S.StopAt == 0)
            OpenTerm();
        foreach (var r in S.Reports)
            if (IsComplete(r) && S.Peer(r.From) is { } p && p.Directory == r.Directory && TrackRun(p, r.Run))
                StartStreaming(p, r);
        foreach (var p in S.Peers)
        {
            if (p.State != PeerMode.Asked)
                continue;
            if (S.Configuration.IsVoter(p.Id, p.Directory))
                p.AskedRound = S.Round + 1; // its promise may be on the way
            else
                RequestLog(p);
        }
        StartRound();
        Broadcast();
        AdvanceChosen();
    }

    /// <summary>
    /// Proposes the ballot's first entry, after all inherited ones. It contains the ballot, because later leaders restamp the entry, and
    /// whether it raises the epoch, which it does not with a single voter (sessions.md §3.3).
    /// </summary>
    private void OpenTerm()
    {
        S.TermStart = ++S.LastProposed;
        var payload = new byte[TermOpenedBytes];
        payload[0] = S.Configuration.VoterCount > 1 ? (byte)1 : (byte)0;
        System.Buffers.Binary.BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1), S.Promised.Term);
        _batch.Add(new Entry(EntryKind.TermOpened, Payload.Of(payload)));
        PersistBatch(S.TermStart, S.Promised.Term);
    }

    // ---- Sending, in parallel with the local disk write

    private void Heartbeat()
    {
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        // Use the election timeout instead of counting heartbeats, because the host may skip some (partitions.md §2).
        S.Connected = QuorumContactAt >= S.CountedNow - 2 * _options.ElectionTimeoutMicros / 3;
        StartRound();
        foreach (var p in S.Peers)
        {
            if (p.State == PeerMode.Asked && p.AskedRound < 0)
                RequestLog(p);
            SendHeartbeat(p);
        }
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

    private bool HasRecentContact(PeerProgress p) => S.CountedNow - p.Contact < _options.ElectionTimeoutMicros;

    private void SendEntries(PeerProgress p)
    {
        if (p.Delayed || p.State != PeerMode.Fed)
            return;
        if (RequiresSnapshot(p))
        {
            if (HasRecentContact(p) && S.Snapshot.Index > p.RefusedSnapshot)
                SendSnapshot(p); // a silent peer gets only heartbeats
            return;
        }
        while (p.TryReserve(S.Log, S.LastProposed, _options.Window, out long first, out long last))
            SendAccept(p, first - 1, last);
    }

    /// <summary>Sends an empty Accept with the chosen slot and the round. It also detects lost messages when the window is full.</summary>
    private void SendHeartbeat(PeerProgress p)
    {
        // Do not name entries that have not left yet, or the peer would report them as missed.
        long behind = p.State == PeerMode.Fed && !p.Delayed && !RequiresSnapshot(p) ? p.Next - 1 : 0;
        SendAccept(p, behind, behind);
    }

    private void SendAccept(PeerProgress p, long behind, long last)
    {
        p.RoundSent = S.Round;
        p.CommitSent = S.Chosen;
        _out.Send(
            p.Id,
            new Accept
            {
                Ballot = S.Promised,
                Behind = behind,
                Last = last,
                Chosen = S.Chosen,
                Known = p.Known,
                Restamped = p.Restamped,
                Round = S.Round,
                Connected = S.Connected,
                ProvenMicros = p.Proven,
                ProvenLife = p.Incarnation,
            }
        );
        p.Known = default;
        p.Restamped = [];
    }

    // ---- Learning a peer's log

    /// <summary>
    /// Requests the peer's promise again to learn what its log holds, at first contact or after message loss (paxos.md §3.3.2).
    /// </summary>
    private void RequestLog(PeerProgress p)
    {
        Rules.Reached(Rule.PeerAskedForItsLog);
        StopStreaming(p);
        p.AskedRound = p.LastAsked = S.Round;
        _out.Send(p.Id, new Prepare(S.Promised, S.Chosen + 1, false, Ballot.None));
    }

    private static void StopStreaming(PeerProgress p)
    {
        p.State = PeerMode.Asked;
        p.AskedRound = -1;
        p.LogReport = null;
        p.Delayed = false;
        p.Known = default;
        p.Restamped = [];
        p.ClearFlights();
    }

    /// <summary>Handles an undelivered message or a link reset. The next heartbeat requests the peer's promise.</summary>
    private void RequestLogLater(ReplicaId peer)
    {
        if (S.Role == Role.Leader && S.Peer(peer) is { } p)
            StopStreaming(p);
    }

    protected override void OnUndelivered(ReplicaId to)
    {
        if (S.Fetching.From == to)
            S.Fetching = default;
        RequestLogLater(to);
    }

    private void ReceiveLogReport(Sender from, Promised m)
    {
        if (AcceptSender(from, m.Run, m.SentMicros) is not { State: PeerMode.Asked } p || Assemble(p.LogReport, from, m) is not { } told)
            return;
        p.LogReport = told;
        if (!IsComplete(p.LogReport))
        {
            RequestRestOfReport(p.LogReport);
            return;
        }
        StartStreaming(p, p.LogReport);
        SendEntries(p);
        if (p.Known.Index > 0 || p.Restamped.Length > 0)
            SendHeartbeat(p);
        AdvanceChosen();
    }

    /// <summary>
    /// Starts replicating at the first slot where the peer's log differs. Chosen slots match up to the highest one with an equal stamp.
    /// After that, a slot matches if the peer accepted it in the ballot in which phase 1 found its value.
    /// </summary>
    private void StartStreaming(PeerProgress p, Report r)
    {
        StopStreaming(p);
        p.State = PeerMode.Fed;
        p.NeedsSnapshot = !r.Feeds;
        long known = HighestEqual(r);
        if (known > r.Chosen.Index && S.Log.TryTermOf(known, out ulong stamp))
            p.Known = new KnownChosen(known, stamp);
        long next = Math.Max(known, r.Chosen.Index) + 1;
        var restamped = new List<AcceptedRun>();
        while (next <= S.LastProposed && r.TryRunAt(next, out var run, out long until) && !run.Lost)
        {
            long end = Math.Min(Math.Min(until, S.LastProposed), LastOfSource(next, out ulong source));
            if (run.Ballot != S.Promised.Term && run.Ballot != source)
                break;
            if (restamped.Count == _options.MaxPromiseRuns)
                break;
            restamped.Add(new AcceptedRun(next, end, run.Ballot));
            next = end + 1;
        }
        p.Restamped = [.. restamped];
        p.Match = Math.Max(p.Match, Math.Min(r.Chosen.Index, S.LastProposed));
        p.Next = Math.Max(next, p.Match + 1); // the report may predate an acknowledgment
    }

    /// <summary>Returns the highest chosen slot that the peer holds under the same stamp with no damage before it, or 0.</summary>
    private long HighestEqual(Report r)
    {
        long at = Math.Min(S.Chosen, r.Last);
        foreach (var run in r.Runs)
            if (run.Lost)
                at = Math.Min(at, run.First - 1);
        while (at > r.Chosen.Index && at >= S.Log.BeginIndex && r.TryRunAt(at, out var run, out _))
        {
            S.Log.TryTermOf(at, out ulong own);
            if (own == run.Ballot)
                return at;
            at = Math.Max(run.First, at == S.Log.BeginIndex ? at : S.Log.FirstOfTermAt(at)) - 1;
        }
        return 0;
    }

    /// <summary>Gets the ballot in which phase 1 found a slot's value, and returns the last slot of the range with that ballot.</summary>
    private long LastOfSource(long slot, out ulong source)
    {
        foreach (var c in S.Choices)
        {
            if (slot > c.Last)
                continue;
            if (slot < c.First)
                break;
            source = c.Ballot;
            return c.Last;
        }
        S.Log.TryTermOf(slot, out source);
        return S.Log.LastOfTermAt(slot);
    }

    protected override void OnDelayed(Delayed m)
    {
        if (S.Role != Role.Leader || S.Peer(m.To) is not { } p || p.Delayed == m.Waits)
            return;
        p.Delayed = m.Waits;
        if (p.Delayed)
            SendHeartbeat(p);
        else
            SendEntries(p);
    }

    protected override void OnLinkUp(LinkUp m)
    {
        if (S.Role != Role.Leader || S.Peer(m.Peer) is not { } p || p.Directory != m.Directory || !TrackRun(p, m.Run))
            return;
        RequestLog(p);
    }

    /// <summary>
    /// Discards a peer's acknowledgments when it has restarted, because its disk may have lost entries (storage.md §2.4). Returns false if
    /// the message is from an earlier run.
    /// </summary>
    private bool TrackRun(PeerProgress p, ulong run)
    {
        if (run < p.Run)
            return false;
        if (run == p.Run)
            return true;
        if (p.Run != 0)
        {
            Rules.Reached(Rule.PeersNewRunForgotten);
            p.Match = p.ActiveConfigSlot = 0;
            StopStreaming(p);
        }
        p.Run = run;
        p.NeedsSnapshot = false;
        p.RefusedSnapshot = 0;
        p.ForgetProof();
        return true;
    }

    // ---- Replies

    private void OnAccepted(Sender from, Accepted m)
    {
        bool current = m.Ballot == S.Promised;
        Mutants.Swap(Mutant.SlotsStaleVoteCounted, ref current, true);
        if (S.Role != Role.Leader || !current || AcceptSender(from, m.Run, m.SentMicros) is not { } p)
            return;
        if (!from.Old)
            TakeRound(p, m);
        p.ActiveConfigSlot = Math.Max(p.ActiveConfigSlot, m.Ruling);
        if (m.Missed > p.Match && p.State == PeerMode.Fed)
        {
            Rules.Reached(Rule.MissedHeardOf);
            if (p.LastAsked < S.Round)
                RequestLog(p);
            else
                StopStreaming(p); // request its promise at most once per round
        }
        else if (p.State == PeerMode.Asked && m.Round > p.AskedRound)
            RequestLog(p); // the peer is alive, so its promise was lost
        TakeUpTo(p, m.UpTo);
        ConfirmRounds();
        AdvanceChosen();
        if (S.Role == Role.Leader)
            SendEntries(p);
    }

    /// <summary>Records contact with the sender. Returns null unless it is the latest run of a configured member and directory.</summary>
    private PeerProgress? AcceptSender(Sender from, ulong run, long sentMicros)
    {
        if (S.Peer(from.Id) is not { } p || p.Directory != from.Directory || !TrackRun(p, run))
            return null;
        p.RecordContact(from, S.CountedNow, sentMicros);
        return p;
    }

    private void TakeUpTo(PeerProgress p, long upTo)
    {
        Invariant.That(
            upTo <= S.LastProposed || S.StopAt > 0,
            "AcceptedTruth",
            $"{p.Id} accepted up to {upTo}, {S.LastProposed} was proposed last"
        );
        p.Acknowledge(Math.Min(upTo, S.LastProposed)); // after a stop, a peer may know of later slots
        if (p.State == PeerMode.Snapshot && p.Match >= Math.Min(p.SnapshotIndex, S.Log.BeginIndex))
            RequestLog(p); // the reply was lost
        HandOverIfCaughtUp(p);
    }

    // ---- Chosen

    /// <summary>
    /// Advances to the highest slot that a write quorum accepted in this ballot. Logs have no holes, so one number suffices (PMS §2.2;
    /// paxos.md §4.4.3). The leader counts only its durable slots.
    /// </summary>
    private void AdvanceChosen()
    {
        long own = S.DurableIndex;
        Mutants.Swap(Mutant.SlotsCountSelfAtPropose, ref own, S.LastProposed);
        long upTo = QuorumSystem.Reached(S.Configuration, WritePhase, new PeerValues(S, VoterValue.Match, Math.Min(own, S.LastProposed)));
        if (upTo > S.Chosen)
        {
            Rules.Reached(Rule.ChosenByCounting);
            bool opens = S.TermStart > 0 && S.Chosen < S.TermStart && upTo >= S.TermStart;
            DeliverTo(upTo);
            Rules.Reached(Rule.BallotOpened, opens);
            if (opens && S.Reads.Open(S.Chosen))
                StartReadRound();
            foreach (var p in S.Peers)
                if (p.State == PeerMode.Fed && p.Next > S.LastProposed && p.CommitSent < S.Chosen)
                    SendHeartbeat(p); // for follower reads
        }
        if (S.StopAt > 0 && S.Chosen >= S.StopAt)
            SwitchWhenKnown();
    }

    private static QuorumPhase WritePhase
    {
        get
        {
            var phase = QuorumPhase.Write;
            Mutants.Swap(Mutant.SlotsPhasesSwapped, ref phase, QuorumPhase.Election);
            return phase;
        }
    }
}
