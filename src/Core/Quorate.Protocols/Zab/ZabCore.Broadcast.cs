using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>Phase 3 at the leader: proposals, streams to learners, flow control and commit (zab.md §1.5 L6 to L8).</summary>
internal sealed partial class ZabCore
{
    // ---- The local log

    protected override bool TryAppendCommand(in Proposal p)
    {
        bool isEarly = false;
        Mutants.Swap(Mutant.ZabProposesEarly, ref isEarly, true);
        if (ProposalCapacity() < p.Payload.Length && !isEarly)
            return false;

        // L6: zxids have no gaps. An entry that takes no zxid keeps the previous one (zab.md §9 H1).
        if (p.Counts && !isEarly)
            S.Counter++;
        AppendEntry(new Entry(EntryKind.Command, p.Payload));
        return true;
    }

    // ---- Sending, in parallel with the local disk write (zab.md §1.7)

    protected override void Broadcast()
    {
        foreach (var p in S.Learners)
        {
            SendEntries(p);
            if (p.RoundSent < S.Round && p.State is LearnerState.Streaming or LearnerState.Snapshot)
                SendPing(p, heartbeats: false);
        }
        if (S.Counter >= _options.CounterLimit && S.IsEstablished && S.Successor.IsNone)
            RenewForCounter();
    }

    /// <summary>Starts a new epoch under the same leader, well before the zxid counter overflows into the epoch (ZOOKEEPER-1277).</summary>
    private void RenewForCounter()
    {
#if MUTANTS
        if (Mutants.On(Mutant.ZabCounterOverflows))
            return;
#endif
        Rules.Reached(Rule.ZabCounterUsedUp);
        HandOverTo(S.Self, "the counter of its epoch is used up");
    }

    private bool HasRecentContact(LearnerProgress p) => S.CountedNow - p.Contact < _options.SilenceMicros;

    /// <summary>Sends what the learner's state allows. An observer receives only committed entries (INFORM).</summary>
    private void SendEntries(LearnerProgress p)
    {
        if (p.State != LearnerState.Streaming || p.Delayed || S.Role != Role.Leader)
            return;
        if (RequiresSnapshot(p))
        {
            // A silent peer gets only heartbeats.
            if (HasRecentContact(p) && S.Snapshot.Index > 0 && S.Snapshot.Index >= p.LostBase)
                SendSnapshot(p);
            return;
        }
        long end = p.IsVoter ? S.Log.Last : Math.Max(S.Commit, p.Begin);
        if (!p.Opened && p.Next > end)
            SendPropose(p, p.Next - 1, p.Next - 1); // an empty message opens the stream
        var limits = p.StopAndWait ? _options.Window with { MaxMessages = 1 } : _options.Window;
        while (p.TryReserve(S.Log, end, limits, out long first, out long last))
            SendPropose(p, first - 1, last);
    }

    private void SendPropose(LearnerProgress p, long prev, long last)
    {
        S.Log.TryTermOf(prev, out ulong before);
        p.Opened = true;
        p.RoundSent = S.Round;
        p.CommitSent = S.Commit;
        _out.Send(
            p.Id,
            new Propose
            {
                Epoch = S.Accepted,
                Run = p.Run,
                Attempt = p.Attempt,
                PrevIndex = prev,
                PrevEpoch = before,
                Last = last,
                Commit = S.Commit,
                Round = S.Round,
                ProvenMicros = p.Proven,
            }
        );
    }

    /// <summary>
    /// Sends a ping. A heartbeat includes the last index sent, so that the learner detects a lost tail. A commit notification omits it,
    /// because it may overtake the entries.
    /// </summary>
    private void SendPing(LearnerProgress p, bool heartbeats)
    {
        p.RoundSent = S.Round;
        p.CommitSent = S.Commit;
        _out.Send(
            p.Id,
            new Ping
            {
                Epoch = S.Accepted,
                Run = p.Run,
                Attempt = p.Attempt,
                Sent = heartbeats && p.State == LearnerState.Streaming && p.Opened && !p.Delayed ? p.Next - 1 : 0,
                Commit = S.Commit,
                Round = S.Round,
                ProvenMicros = p.Proven,
            }
        );
    }

    protected override void OnUndelivered(ReplicaId peer)
    {
        if (S.Learner(peer) is { } p)
            Rewind(p);
    }

    /// <summary>
    /// Rewinds the stream to the last acknowledged index, because messages in flight may be lost. The learner skips what it already has.
    /// Sending resumes with the reply to the next heartbeat.
    /// </summary>
    private static void Rewind(LearnerProgress p)
    {
        if (p.State == LearnerState.Snapshot)
            p.State = LearnerState.Streaming;
        p.Opened = p.Delayed = false;
        p.StopAndWait = true;
        p.ClearFlights();
        p.Next = Math.Max(p.Match, p.Begin) + 1;
    }

    protected override void OnDelayed(Delayed m)
    {
        if (S.Role != Role.Leader || S.Learner(m.To) is not { } p || p.Delayed == m.Waits)
            return;
        Rules.Reached(Rule.ZabEntriesReadFromDisk, m.Waits);
        p.Delayed = m.Waits;
        if (p.Delayed)
            SendPing(p, heartbeats: false);
        else
            SendEntries(p);
    }

    // ---- Replies

    private void OnAck(Sender from, Ack m)
    {
        bool current = m.Epoch == S.Accepted;
        Mutants.Swap(Mutant.ZabOldAckTaken, ref current, m.Match <= S.Log.Last);
        if (S.Role != Role.Leader || !current || AcceptSender(from, m.Run, m.SentMicros) is not { } p)
            return;
        if (!from.Old)
            p.AckedRound = Math.Max(p.AckedRound, m.Round);
        p.Activated = Math.Max(p.Activated, m.Activated);
        TakeMatch(p, m.Match);
        ConfirmRounds();
        AdvanceCommit();
        CompleteChange();
        if (S.Role == Role.Leader && S.Learner(p.Id) == p)
            SendEntries(p);
    }

    private void TakeMatch(LearnerProgress p, long match)
    {
        Invariant.That(match <= S.Log.Last, "Z-SYNC-EQUAL", $"{p.Id} acknowledges {match}, the leader's log ends at {S.Log.Last}");
        p.Acknowledge(match); // an acknowledgment from an earlier attempt is still valid
        if (p.Flights.Count == 0 && match > p.Begin)
            p.StopAndWait = false;
        HandOverIfCaughtUp(p);
    }

    // ---- Commit

    /// <summary>
    /// Advances the commit index (L5, L8), but not before a quorum holds the epoch's first entry. Entries before a pending reconfiguration
    /// need a quorum of the old configuration. Later ones need both, until the change is committed (§4.2 R2, R5).
    /// </summary>
    private void AdvanceCommit()
    {
        long index = CommittedBy();
        if (index <= S.Commit || index < S.EpochStart)
            return;
        bool establishes = S.Phase == ZabPhase.Synchronisation;
        DeliverTo(index);
        if (establishes)
            Establish();
        foreach (var p in S.Learners)
        {
            if (p.State != LearnerState.Streaming)
                continue;
            if (!p.IsVoter)
                SendEntries(p);
            if (p.CommitSent < S.Commit && (p.Next > S.Log.Last || !p.IsVoter))
                SendPing(p, heartbeats: false); // COMMIT; the first one is UPTODATE
        }
    }

    private long CommittedBy()
    {
        long own = S.DurableIndex;
        Mutants.Swap(Mutant.ZabSelfAcksEarly, ref own, S.Log.Last);
        var match = new LearnerValues(S, VoterValue.Match, own);
        long index = QuorumSystem.Reached(S.Configuration, QuorumPhase.Write, match);
        var outgoing = S.Outgoing;
        Mutants.Swap(Mutant.ZabNewQuorumAlone, ref outgoing, null);
        if (outgoing is null)
            return index;
        long byOld = QuorumSystem.Reached(outgoing, QuorumPhase.Write, match);
        long byBoth = Math.Min(index, byOld) >= Math.Max(S.Latest.Index, S.EpochStart) ? index : Math.Min(byOld, S.Latest.Index - 1);
        Mutants.Swap(Mutant.ZabOldQuorumAlone, ref byBoth, byOld);
        return byBoth;
    }

    /// <summary>Enters the broadcast phase once the initial history is committed.</summary>
    private void Establish()
    {
        Rules.Reached(Rule.ZabEstablished);
        S.Phase = ZabPhase.Broadcast;
        _out.Log("epoch established", (long)S.Accepted, S.Commit);
        if (S.Reads.Open(S.Commit))
            StartReadRound();
        if (S.Retiring)
            OnRetire();
    }

    private void DeliverTo(long index)
    {
        if (index <= S.Commit)
            return;
        _out.Deliver(S.Commit + 1, index);
        S.Commit = index;
        Activate();
    }
}
