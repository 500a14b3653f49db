using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Raft;

/// <summary>Replication, flow control and commit (P §5.3, §5.4.2; raft.md §5 to §7).</summary>
internal sealed partial class RaftCore
{
    // ---- The local log

    protected override bool TryAppendCommand(in Proposal p)
    {
        if (MayPropose() < p.Payload.Length || S.Transferring)
            return false;
        AppendEntry(new Entry(EntryKind.Command, p.Payload));
        return true;
    }

    // ---- Leader: sending, in parallel with the local disk write (T §10.2.1)

    private void Heartbeat()
    {
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        StartRound();
        foreach (var p in S.Peers)
            SendHeartbeat(p);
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

    /// <summary>Sends the entries or the snapshot that the peer's state allows (raft.md §6).</summary>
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
            Rules.Reached(Rule.Probed);
            SendAppend(p, p.Next, p.StartProbe(S.Log, _options.Window));
            return;
        }
        while (p.TryReserve(S.Log, S.Log.Last, _options.Window, out long first, out long last))
        {
            Rules.Reached(Rule.AppendSplit, last < S.Log.Last);
            SendAppend(p, first, last);
        }
    }

    /// <summary>
    /// Sends an empty Append with the commit index and the round. It also detects lost messages when the window is full (raft.md §6.3).
    /// </summary>
    private void SendHeartbeat(PeerProgress p)
    {
        long prev = p.HeartbeatPrev(S.Log);
        SendAppend(p, prev + 1, prev);
    }

    private void SendAppend(PeerProgress p, long first, long last) => SendAppend(p, p.Run, first, last);

    /// <summary>Handles an undelivered message or a link reset. The next heartbeat probes the peer.</summary>
    protected override void OnUndelivered(ReplicaId peer)
    {
        if (S.Role == Role.Leader && S.Peer(peer) is { } p)
            p.ProbeAfterLoss(S.Log);
    }

    protected override void OnDelayed(Delayed m)
    {
        if (S.Role != Role.Leader || S.Peer(m.To) is not { } p || p.Delayed == m.Waits)
            return;
        Rules.Reached(Rule.EntriesReadFromDisk, m.Waits);
        p.Delayed = m.Waits;
        if (p.Delayed)
            SendHeartbeat(p);
        else
            SendEntries(p);
    }

    protected override void OnLinkUp(LinkUp m)
    {
        if (S.Role != Role.Leader || S.Peer(m.Peer) is not { } p)
            return;
        if (p.Directory != m.Directory)
        {
            p.ForgetProof(); // the replacement also counts runs from 1, and its clock may differ by days
            return;
        }
        TrackRun(p, m.Run);
        p.ProbeAfterLoss(S.Log);
        SendHeartbeat(p);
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
            Rules.Reached(Rule.NewRunForgotten);
            p.Match = 0;
            p.BecomeProbe(S.Log.Last + 1);
        }
        p.Run = run;
        p.NeedsSnapshot = false;
        p.RefusedSnapshot = 0;
        p.ForgetProof();
        return true;
    }

    // ---- Follower

    private void OnAppend(Sender from, Append m)
    {
        bool stale = m.Term < S.Term;
        Mutants.Swap(Mutant.StaleAppendTaken, ref stale, false);
        if (stale)
        {
            Rules.Reached(Rule.StaleLeaderTold);
            // Report the term to the stale leader. With check-quorum, this also frees a node whose term ran ahead (raft.md §13.3). Do not
            // echo the round: the sender may have restarted and now lead this term, and the old number would confirm a round that it has
            // not started.
            _out.Send(
                from.Id,
                new AppendReply
                {
                    Term = S.Term,
                    Ok = false,
                    RejectedPrev = AppendReply.OnlyTheTerm,
                    Round = 0,
                    Run = S.Run,
                    SentMicros = S.ClaimedMicros,
                }
            );
            return;
        }
#if MUTANTS
        if (Mutants.On(Mutant.RemovedAtAppend) && S.Configuration.Members.Length > 0 && S.Configuration.Find(S.Self) is null)
            return;
#endif
        if (!FollowLeader(from, m.Term))
            return;
        if (!from.Old && m.ProvenRun == S.Run && m.ProvenMicros > 0 && m.ProvenMicros <= S.LastNow) // a proof echoes a past local timestamp
        {
            S.MayServeUntil = Math.Max(S.MayServeUntil, m.ProvenMicros + _options.ServeWithoutLeaderMicros);
            Rules.Reached(Rule.PermissionProven);
            S.ProvenCommit = Math.Max(S.ProvenCommit, m.Commit);
        }
        bool follows = S.Log.Matches(m.PrevIndex, m.PrevTerm) && m.PrevIndex <= S.IntactUpTo;
        Mutants.Swap(Mutant.UnknownTermMatches, ref follows, follows || !S.Log.TryTermOf(m.PrevIndex, out _));
        if (S.BaseLost || (m.PrevIndex >= S.Commit && !follows))
        {
            Rules.Reached(Rule.AppendRejected);
            Reject(from.Id, m);
            return;
        }
        long verified = TakeEntries(m);
        ClearRepaired(verified);
        long commit = Math.Min(m.Commit, verified); // the message may verify less than the local log holds (bug 8)
        Mutants.Swap(Mutant.CommitPastVerified, ref commit, Math.Min(m.Commit, S.Log.Last));
        DeliverTo(commit);
        Acknowledge(from, m, verified);
    }

    /// <summary>Updates the term, role and timers for a message from a leader. Returns false if the message is to be dropped.</summary>
    private bool FollowLeader(Sender from, ulong term)
    {
        AdoptIfHigher(term);
        Invariant.That(S.Role != Role.Leader, "ElectionSafety", $"{from.Id} and {S.Self} both lead term {term}");
        if (S.Leader != from.Id)
        {
            Invariant.That(S.Leader.IsNone, "ElectionSafety", $"{from.Id} and {S.Leader} both lead term {term}");
            S.EchoedRound = S.AckedMatch = 0;
            S.AckedGate = Ticket.None;
            // Session activity was reported to the previous leader, not to this one (sessions.md §6.1).
            long answeredUpTo = Math.Min(S.AnsweredUpTo, 0);
            Mutants.Swap(Mutant.ClaimKeptAcrossLeaders, ref answeredUpTo, S.AnsweredUpTo);
            S.AnsweredUpTo = answeredUpTo;
        }
        if (S.Role != Role.Follower || S.Leader != from.Id)
            BecomeFollower(from.Id, "a leader speaks"); // keeps this term's vote (bug 3)
        Rules.Reached(Rule.OldWordOfALeader, from.Old);
        if (from.Old)
            return true;
        Rules.Reached(Rule.HeardLeader);
        S.LeaderContactAt = S.CountedNow;
        S.LeaderSuspected = false;
        S.HintedTries = S.TermsWithoutLeader = 0;
        ArmElection();
        return true;
    }

    /// <summary>
    /// Skips matching entries, truncates only at a conflict, and appends the rest (P §5.3; bugs 10, 11). Returns the last index that the
    /// message verified.
    /// </summary>
    private long TakeEntries(Append m)
    {
        var entries = m.Entries.Span;
        Invariant.That(entries.Length == m.Count, "LogShape", "an Append came without its entries");
        long verified = Math.Max(m.PrevIndex + entries.Length, S.Commit); // every leader has the committed entries
        int at = 0;
        while (at < entries.Length && IsHeld(m.First + at, entries[at].Term))
        {
            Rules.Reached(Rule.DamagedEntryPutBack, S.IsDamaged(m.First + at));
            at += S.IsDamaged(m.First + at) ? S.Repair(m.First + at, entries[at..], _batch, _out) : 1;
        }
        Mutants.Swap(Mutant.TruncateUnconditionally, ref at, entries.Length > 0 && m.PrevIndex >= S.Commit ? 0 : at);
        Rules.Reached(Rule.SkippedWhatItHas, at > 0);
        if (at < entries.Length)
            AppendFrom(m.First + at, entries[at..]);
        return verified;
    }

    /// <summary>
    /// Returns whether the log has this entry. A committed entry matches at every leader, even if its term was compacted away (State
    /// Machine Safety; raft.md §5.2.2).
    /// </summary>
    private bool IsHeld(long index, ulong term) => index <= S.Commit || S.Log.Matches(index, term);

    private void AppendFrom(long first, ReadOnlySpan<TermedEntry> entries)
    {
        Rules.Reached(Rule.CutAtConflict, first <= S.Log.Last);
        Rules.Reached(Rule.AppendedSeveralTerms, entries[0].Term != entries[^1].Term);
        if (first <= S.Log.Last)
            TruncateFrom(first);
        int at = 0;
        while (at < entries.Length)
        {
            ulong term = entries[at].Term;
            long runFirst = S.Log.Last + 1;
            while (at < entries.Length && entries[at].Term == term)
            {
                var entry = entries[at++].Entry;
                _batch.Add(entry);
                S.Log.Append(term, entry.Payload.Length);
                if (entry.Kind == EntryKind.Configuration)
                    AdoptConfiguration(S.Log.Last, entry.Payload);
            }
            PersistBatch(runFirst, term); // a record holds one term and replaces everything from its first index on
        }
    }

    private void TruncateFrom(long first)
    {
        Invariant.That(first > S.Commit, "NoTruncateBelowCommit", $"cut from {first}, committed {S.Commit}");
        _out.Log("cut: from, last", first, S.Log.Last, S.Leader.Value);
        KeepTruncatedWritesForMutant(first);
        S.Log.TruncateAfter(first - 1);
        S.Spans.TruncateFrom(first);
        S.AckedMatch = Math.Min(S.AckedMatch, first - 1);
        RollBackConfigurations(first);
    }

    /// <summary>Forgets the damaged entries that a leader has overwritten or moved this log past (storage.md §2.4).</summary>
    private void ClearRepaired(long verified)
    {
        if (S.Damaged.Count == 0 || !S.Log.TryTermOf(verified, out ulong term))
            return;
        for (int i = S.Damaged.Count - 1; i >= 0; i--)
        {
            var d = S.Damaged[i];
            if (d.Index > verified && IsBehind(term, verified, d.Term, d.Index))
                continue;
            Rules.Reached(Rule.BroughtPastItsMark);
            _out.Report(Severity.Info, CoreEvent.EntryRepaired, d.Index, (long)d.Term);
            S.Damaged.RemoveAt(i);
        }
    }

    private void Reject(ReplicaId leader, Append m)
    {
        // Hint at the last index whose term is not above the leader's, so that both sides skip whole terms (raft.md §5.4.3). Nothing is
        // truncated. Entries from the first damaged one on are requested again. If the base is lost, only a snapshot helps.
        long hint = S.BaseLost ? 0 : S.Log.LastAtMost(Math.Min(m.PrevIndex, S.IntactUpTo), m.PrevTerm);
        S.Log.TryTermOf(hint, out ulong hintTerm);
        S.EchoedRound = Math.Max(S.EchoedRound, m.Round);
        long match = S.PromisePending || S.BaseLost ? 0 : Math.Min(S.Commit, Math.Min(S.DurableIndex, S.IntactUpTo));
        _out.Send(
            leader,
            new AppendReply
            {
                Term = S.Term,
                Ok = false,
                Match = match,
                RejectedPrev = m.PrevIndex,
                HintIndex = hint,
                HintTerm = hintTerm,
                Round = m.Round,
                Run = S.Run,
                SentMicros = S.ClaimedMicros,
            }
        );
    }

    /// <summary>
    /// Acknowledges an Append once its match index is durable, even if the message had no entries (bug 2). A new round is echoed at once
    /// with the current durable index, so heartbeats never wait for the disk.
    /// </summary>
    private void Acknowledge(Sender from, Append m, long verified)
    {
        long match = verified;
        Mutants.Swap(Mutant.AckLastIndex, ref match, S.Log.Last);
        var gate = S.GateFor(match);
        Mutants.Swap(Mutant.AckUngated, ref gate, Ticket.None);
        Rules.Reached(Rule.AcknowledgedWhenDurable, !gate.IsNone);
        bool newRound = m.Round > S.EchoedRound;
        S.EchoedRound = Math.Max(S.EchoedRound, m.Round);
        if (gate.IsNone)
        {
            if (!newRound && m.Count == 0 && match == S.AckedMatch)
                return; // a commit notification needs no reply
            S.AckedMatch = match;
            _out.Send(from.Id, OkReply(match, m.Round));
            return;
        }
        Rules.Reached(Rule.RoundEchoedBeforeTheDisk, newRound);
        if (newRound)
            _out.Send(from.Id, OkReply(S.PromisePending ? 0 : Math.Min(match, S.DurableIndex), m.Round));
        if (m.Count == 0 && match <= S.AckedMatch && gate <= S.AckedGate)
            return; // an earlier reply waits for the same ticket
        S.AckedMatch = match;
        S.AckedGate = gate;
        _out.Send(from.Id, OkReply(match, m.Round), gate);
    }

    private AppendReply OkReply(long match, long round) =>
        new()
        {
            Term = S.Term,
            Ok = true,
            Match = match,
            Round = round,
            Run = S.Run,
            SentMicros = S.ClaimedMicros,
        };

    // ---- Leader: replies

    private void OnAppendReply(Sender from, AppendReply m)
    {
        if (AdoptIfHigher(m.Term))
            return;
        bool current = m.Term == S.Term;
        Mutants.Swap(Mutant.StaleAckTaken, ref current, true);
        if (S.Role != Role.Leader || !current || AcceptSender(from, m.Run, m.SentMicros) is not { } p)
            return;
        if (!from.Old)
            p.AckedRound = Math.Max(p.AckedRound, m.Round);
        if (m.Ok)
            TakeMatch(p, m.Match);
        else if (m.RejectedPrev != AppendReply.OnlyTheTerm)
            TakeRejection(p, m);
        ConfirmRounds();
        AdvanceCommitIndex();
        if (S.Role != Role.Leader)
            return;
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

    private void TakeMatch(PeerProgress p, long match)
    {
        Invariant.That(match <= S.Log.Last, "MatchTruth", $"{p.Id} claims {match}, the leader's log ends at {S.Log.Last}");
        Rules.Reached(Rule.AcknowledgedOutOfOrder, match < p.Match && match > 0);
        p.Advance(match, S.Log);
        if (match > 0)
            p.NeedsSnapshot = false;
        TransferIfCaughtUp(p);
    }

    private void TakeRejection(PeerProgress p, AppendReply m)
    {
        Mutants.Run(Mutant.MatchFromRejection, () => TakeMatch(p, Math.Min(m.HintIndex, S.Log.Last)));
        if (m.Match > p.Match)
            TakeMatch(p, m.Match); // this is committed at the peer; it also ends a transfer whose reply was lost
        bool stale = p.IsStaleRejection(m.RejectedPrev, S.Log);
#if MUTANTS
        if (Mutants.On(Mutant.StaleRejectionUsed))
        {
            p.BecomeProbe(1);
            p.Next = Math.Max(1, Math.Min(m.RejectedPrev, m.HintIndex + 1));
            return;
        }
#endif
        Rules.Reached(Rule.StaleRejectionDropped, stale);
        if (stale)
            return;
        Rules.Reached(Rule.LostBaseHeardOf, m.RejectedPrev == 0);
        if (m.RejectedPrev == 0)
            p.NeedsSnapshot = true; // every log matches at 0, so the peer lost its base
        bool byTerms = p.BackUp(m.RejectedPrev, m.HintIndex, m.HintTerm, S.Log);
        Rules.Reached(Rule.BackedUpByTerms, byTerms);
    }

    // ---- Commit

    /// <summary>
    /// Commits the highest index that a majority holds, but only if its entry is from the current term (P §5.4.2). The leader counts only
    /// its durable entries (T §10.2.1).
    /// </summary>
    private void AdvanceCommitIndex()
    {
        long own = S.DurableIndex;
        Mutants.Swap(Mutant.CountSelfAtAppend, ref own, S.Log.Last);
        long index = Majorities.Reached(S.Configuration, new PeerValues(S, VoterValue.Match, own));
        if (index <= S.Commit || !S.Log.TryTermOf(index, out ulong term))
            return;
        bool ownTerm = term == S.Term;
        Mutants.Swap(Mutant.CommitOlderTermByCounting, ref ownTerm, true);
        Rules.Reached(Rule.OlderTermNotCounted, !ownTerm);
        if (!ownTerm)
            return;
        Rules.Reached(Rule.CommittedByCounting);
        bool opens = S.Commit < S.TermStart && index >= S.TermStart;
        DeliverTo(index);
        CompleteChange();
        if (S.Role != Role.Leader)
            return;
        Rules.Reached(Rule.TermOpened, opens);
        if (opens && S.Reads.Open(S.Commit))
            StartReadRound();
        foreach (var p in S.Peers)
            // Notify idle peers at once, because follower reads wait for the commit index.
            if (p.State == ProgressState.Replicate && p.Next > S.Log.Last && p.CommitSent < S.Commit)
                SendHeartbeat(p);
    }

    private void DeliverTo(long index)
    {
        if (index <= S.Commit)
            return;
        _out.Deliver(S.Commit + 1, index);
        S.Commit = index;
    }
}
