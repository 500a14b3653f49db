using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Zab;

/// <summary>
/// The receiving end of a stream, at followers and observers (zab.md §1.5 F4 to F10, §1.9, §1.11). Numbered attempts replace ZooKeeper's
/// connections: a gap or a suspected loss starts a new attempt, and messages of older ones are ignored.
/// </summary>
internal sealed partial class ZabCore
{
    /// <summary>Starts a new attempt by reporting the end of the local log. The leader's stream carries the attempt number.</summary>
    private void RequestStream()
    {
        S.Attempt++;
        S.Opened = false;
        S.Position = 0;
        SendAckEpoch();
    }

    /// <summary>Sends ACK-E once the acceptance is durable. Writes complete in order, so the earlier log is durable too.</summary>
    private void SendAckEpoch()
    {
        bool mine = S.PromisedTo == S.Leader && S.PromisedToDirectory == S.LeaderDirectory;
        long whole = S.BaseLost ? 0 : S.IntactUpTo;
        var after = S.PromisePending ? S.PromiseTicket : Ticket.None;
        Mutants.Swap(Mutant.ZabAckEpochUngated, ref after, Ticket.None);
        bool marked = S.LeaderEnd.IsBehind(S.DamagedEnd);
        var answer =
            !mine ? EpochAnswer.PromisedToAnother
            : marked ? EpochAnswer.Marked
            : EpochAnswer.Promised;
        var end = S.End;
        Mutants.Swap(Mutant.ZabMarkPromises, ref answer, EpochAnswer.Promised, when: mine);
        Mutants.Swap(Mutant.ZabMarkPromises, ref end, new LogEnd(S.Log.TryTermOf(whole, out ulong term) ? term : 0, whole), when: mine);
        Mutants.Swap(Mutant.ZabClaimsWhatItApplied, ref end, new LogEnd(S.Log.TryTermOf(S.Commit, out term) ? term : 0, S.Commit));
        Mutants.Swap(Mutant.ZabClaimsWhatItApplied, ref whole, S.Commit);
        _out.Send(
            S.Leader,
            new AckEpoch
            {
                Epoch = S.Accepted,
                Run = S.Run,
                Attempt = S.Attempt,
                Answer = answer,
                End = end,
                Committed = S.BaseLost ? 0 : S.Commit,
                Whole = whole,
                Runs = NewestRuns(whole),
                LostBase = S.BaseLost ? S.Log.BeginIndex : 0,
                SentMicros = S.ClaimedMicros,
            },
            after
        );
    }

    private EpochRun[] NewestRuns(long whole)
    {
        int end = S.Log.Runs.Length;
        while (end > 0 && S.Log.Runs[end - 1].First > whole)
            end--;
        int first = Math.Max(0, end - AckEpoch.MaxRuns);
        var runs = new EpochRun[end - first];
        for (int i = 0; i < runs.Length; i++)
            runs[i] = new EpochRun(S.Log.Runs[first + i].First, S.Log.Runs[first + i].Term);
        return runs;
    }

    // ---- Identifying the stream

    /// <summary>
    /// Returns whether the message belongs to the current attempt with the current leader. Other messages are not applied.
    /// </summary>
    private bool IsCurrentStream(Sender from, StreamMessage m)
    {
        bool isFromLeader = S.Role == Role.Follower && S.Phase >= ZabPhase.Synchronisation && S.Leader == from.Id;
        bool mine = isFromLeader && m.Epoch == S.Accepted && m.Run == S.Run && m.Attempt == S.Attempt;
        Mutants.Swap(Mutant.ZabAttemptIgnored, ref mine, isFromLeader && m.Run == S.Run);
        if (!mine)
        {
            OnForeignStream(from, m);
            return false;
        }
        Rules.Reached(Rule.ZabHeardLeader);
        RecordLeaderContact(from, IsBehind(m));
        S.InitDeadline = S.LossDeadline = Instant.Never; // the elected leader will repair any damage
        S.TermsWithoutLeader = 0;
        if (from.Old || m.ProvenMicros == 0)
            return true;
        S.MayServeUntil = Math.Max(S.MayServeUntil, m.ProvenMicros + _options.ServeWithoutLeaderMicros);
        S.ProvenCommit = Math.Max(S.ProvenCommit, m.Commit);
        return true;
    }

    /// <summary>Returns whether the leader has committed entries that are neither in the local log nor in the message.</summary>
    private bool IsBehind(StreamMessage m) => m.Commit > Math.Max(S.BaseLost ? 0 : S.Log.Last, m.Range.Last);

    /// <summary>
    /// Handles a stream message from an earlier attempt or run, or from a leader that this member does not follow yet. Heartbeats are
    /// answered, so that a lost message cannot stall either side.
    /// </summary>
    private void OnForeignStream(Sender from, StreamMessage m)
    {
        bool joined = S.Role == Role.Follower && S.Leader == from.Id && S.Phase >= ZabPhase.Synchronisation && m.Epoch == S.Accepted;
        if (joined)
            RecordLeaderContact(from, IsBehind(m));
        if (m is not Ping)
            return;
        if (m.Epoch < S.Accepted)
        {
            Rules.Reached(Rule.ZabOldEpochRefused);
            SendCEpoch(from.Id, turns: S.Role == Role.Follower && S.Leader == from.Id);
        }
        else if (joined)
        {
            if (!S.Opened)
                SendAckEpoch(); // the request for this attempt may be lost
        }
        else if (MayJoin(from, m.Epoch) && (from.Id != S.SuspectedLeader || S.CountedNow >= S.SuspectedUntil))
            Join(from, m.Epoch, default, IsBehind(m));
    }

    // ---- PROPOSE, COMMIT, PING

    private void OnPropose(Sender from, Propose m)
    {
        if (!IsCurrentStream(from, m) || S.BaseLost)
            return;
        if (S.Opened ? m.PrevIndex > S.Position : !OpensHere(m))
        {
            LoseStream("a proposal is missing", m.PrevIndex);
            return;
        }
        if (!S.Opened)
        {
            Rules.Reached(Rule.ZabStreamOpened);
            S.Opened = true;
            S.Position = Math.Max(m.PrevIndex, S.Commit); // every leader has the committed entries
        }
        TakeEntries(m);
        ClearRepaired(S.Position);
        Follow(m);
        Acknowledge(from, m.Round, brought: m.Count > 0);
    }

    /// <summary>
    /// Checks the entry before the attempt's first one. An equal index and epoch imply equal logs up to there, so later messages need no
    /// check.
    /// </summary>
    private bool OpensHere(Propose m)
    {
        bool opens = m.PrevIndex <= S.Commit || (S.Log.Matches(m.PrevIndex, m.PrevEpoch) && m.PrevIndex <= S.IntactUpTo);
        Mutants.Swap(Mutant.ZabSyncLooksForward, ref opens, true, when: m.PrevIndex <= S.Log.Last);
        return opens;
    }

    private void OnPing(Sender from, Ping m)
    {
        if (!IsCurrentStream(from, m))
            return;
        if (m.Sent > S.Position && !S.BaseLost)
        {
            LoseStream("its end is missing", m.Sent);
            return;
        }
        if (S.Opened)
            Follow(m);
        Acknowledge(from, m.Round, brought: false);
    }

    private void LoseStream(string reason, long index)
    {
        Rules.Reached(Rule.ZabStreamLost);
        _out.Log("asks for a new stream: " + reason, index, S.Position);
        RequestStream();
    }

    /// <summary>Commits what the stream has verified (§1.9). The epoch is established once that includes its first entry.</summary>
    private void Follow(StreamMessage m)
    {
        long commit = Math.Min(m.Commit, S.Position);
        Mutants.Swap(Mutant.ZabDeliversWhileSyncing, ref commit, S.Position);
        Mutants.Swap(Mutant.ZabCommitsPastItsStream, ref commit, Math.Min(m.Commit, S.Log.Last));
        DeliverTo(commit);
        if (S.Phase == ZabPhase.Synchronisation && S.Log.TryTermOf(S.Commit, out ulong epoch) && epoch == S.Accepted)
            S.Phase = ZabPhase.Broadcast;
    }

    /// <summary>
    /// Skips matching entries, truncates only where the histories diverge, and appends the rest. Truncation and replacement are one record,
    /// so a crash leaves either the old tail or the new one.
    /// </summary>
    private void TakeEntries(Propose m)
    {
        var entries = m.Entries.Span;
        Invariant.That(entries.Length == m.Count, "Z-LOG-SHAPE", "a proposal came without its entries");
        int at = (int)Math.Clamp(S.Position - m.PrevIndex, 0, entries.Length);
        while (at < entries.Length && IsHeld(m.First + at, entries[at].Term))
        {
            Rules.Reached(Rule.ZabDamagedEntryPutBack, S.IsDamaged(m.First + at));
            at += S.IsDamaged(m.First + at) ? S.Repair(m.First + at, entries[at..], _batch, _out) : 1;
        }
        if (at < entries.Length)
            AppendFrom(m.First + at, entries[at..]);
        S.Position = Math.Max(S.Position, m.Last);
    }

    private bool IsHeld(long index, ulong epoch) => index <= S.Commit || S.Log.Matches(index, epoch);

    private void AppendFrom(long first, ReadOnlySpan<TermedEntry> entries)
    {
        if (first <= S.Log.Last)
            TruncateFrom(first);
        for (int at = 0; at < entries.Length; )
        {
            ulong epoch = entries[at].Term;
            long runFirst = S.Log.Last + 1;
            while (at < entries.Length && entries[at].Term == epoch)
            {
                var entry = entries[at++].Entry;
                _batch.Add(entry);
                S.Log.Append(epoch, entry.Payload.Length);
                if (entry.Kind == EntryKind.Configuration)
                    AdoptConfiguration(S.Log.Last, entry.Payload);
            }
            PersistBatch(runFirst, epoch); // a record holds one epoch and replaces everything from its first index on
        }
    }

    private void TruncateFrom(long first)
    {
        Invariant.That(first > S.Commit, "Z-TRUNC-TARGET", $"cut from {first}, delivered {S.Commit}");
        Rules.Reached(Rule.ZabTruncated);
        _out.Log("cut: from, last", first, S.Log.Last, S.Leader.Value);
        S.Log.TruncateAfter(first - 1);
        S.Spans.TruncateFrom(first);
        S.AckedMatch = Math.Min(S.AckedMatch, first - 1);
        RollBackConfigurations(first);
    }

    /// <summary>Forgets the damaged entries that a leader has overwritten or moved this log past (storage.md §2.4).</summary>
    private void ClearRepaired(long verified)
    {
        if (S.Damaged.Count == 0 || !S.Log.TryTermOf(verified, out ulong epoch))
            return;
        var reached = new LogEnd(epoch, verified);
        for (int i = S.Damaged.Count - 1; i >= 0; i--)
        {
            var d = S.Damaged[i];
            if (d.Index > verified && reached.IsBehind(new LogEnd(d.Term, d.Index)))
                continue;
            Rules.Reached(Rule.ZabBroughtPastItsMark);
            _out.Report(Severity.Info, CoreEvent.EntryRepaired, d.Index, (long)d.Term);
            S.Damaged.RemoveAt(i);
        }
    }

    // ---- ACK

    /// <summary>
    /// Acknowledges entries once they are durable (F7, F9), which is ACK-LD if they include the epoch's first entry. A new round is echoed
    /// at once with the current durable index, so heartbeats never wait for the disk.
    /// </summary>
    private void Acknowledge(Sender from, long round, bool brought)
    {
        long match = S.Opened ? S.Position : 0;
        var gate = S.GateFor(match);
        Mutants.Swap(Mutant.ZabAckUngated, ref gate, Ticket.None);
        Mutants.Swap(Mutant.ZabAckGatedOnTheWriteBefore, ref gate, !gate.IsNone ? new Ticket(gate.Value - 1) : gate);
        bool newRound = round > S.EchoedRound;
        S.EchoedRound = Math.Max(S.EchoedRound, round);
        if (gate <= S.Durable)
        {
            if (!newRound && !brought && match == S.AckedMatch)
                return; // a commit notification needs no reply
            S.AckedMatch = match;
            SendAck(from.Id, match, round, Ticket.None);
            return;
        }
        Rules.Reached(Rule.ZabRoundEchoedBeforeTheDisk, newRound);
        if (newRound)
            SendAck(from.Id, S.PromisePending ? 0 : Math.Min(match, S.DurableIndex), round, Ticket.None);
        if (!brought && match <= S.AckedMatch && gate <= S.AckedGate)
            return; // an earlier reply waits for the same ticket
        S.AckedMatch = match;
        S.AckedGate = gate;
        SendAck(from.Id, match, round, gate);
    }

    private void SendAck(ReplicaId to, long match, long round, Ticket after) =>
        _out.Send(
            to,
            new Ack
            {
                Epoch = S.Accepted,
                Run = S.Run,
                Match = match,
                Round = round,
                Activated = S.ActivatedTicket <= S.Durable || S.ActivatedTicket <= after ? S.Activated : 0,
                SentMicros = S.ClaimedMicros,
            },
            after
        );
}
