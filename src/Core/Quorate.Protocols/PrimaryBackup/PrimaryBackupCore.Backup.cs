using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Appends, truncates and acknowledges entries at a backup or learner (§3.2, §6.2).</summary>
internal sealed partial class PrimaryBackupCore
{
    private void OnAppend(Sender from, Append m)
    {
        if (!AcceptPrimary(from, m.Term, m.Round))
            return;
        TakeProof(from, m);
        if (S.NeedsState || !Follows(m, out bool diverged))
        {
            Reject(from.Id, m);
            return;
        }
        if (diverged || LosesDelivered(m))
        {
            LoseState(m);
            Reject(from.Id, m);
            return;
        }
        long verified = TakeEntries(m);
        long commit = Math.Min(m.Commit, verified);
        Mutants.Swap(Mutant.CommitsPastVerified, ref commit, Math.Min(m.Commit, S.Log.Last));
        DeliverTo(commit);
        Acknowledge(from, m, verified);
    }

    /// <summary>
    /// Returns whether the message is from the current primary. If the terms differ, the side with the older view is sent the newer one
    /// (§3.6).
    /// </summary>
    private bool AcceptPrimary(Sender from, ulong term, long round)
    {
        bool present = term == S.Term;
        Mutants.Swap(Mutant.OldTermTaken, ref present, present || (term < S.Term && !S.IsPrimary));
        if (!present)
        {
            if (term < S.Term)
                SendView(from.Id);
            else
                _out.Send(from.Id, NewReply(AppendResult.OtherTerm, 0));
            return false;
        }
        if (S.View.Primary.IsNone)
            return false; // that incarnation has ended, so it is no longer the primary
        bool its = from.Id == S.View.Primary.Id || term < S.Term;
        Invariant.That(its, "OnePrimaryPerTerm", $"{from.Id} orders in term {term}, which is {S.View.Primary}'s");
        if (!from.Old)
            S.PrimaryContactAt = S.CountedNow;

        // Echoing a round grants a lease, which this replica must wait out if it takes over (§5.2).
        if (round > 0)
            S.GrantUntil = Math.Max(S.GrantUntil, S.LastNow + _options.GrantMicros);
        return true;
    }

    /// <summary>Extends the permission to serve from a local timestamp that the primary has proven (sessions.md §6.2).</summary>
    private void TakeProof(Sender from, Append m)
    {
        if (from.Old || m.ProvenRun != S.Self.Run || m.ProvenMicros <= 0 || m.ProvenMicros > S.LastNow)
            return;
        S.MayServeUntil = Math.Max(S.MayServeUntil, m.ProvenMicros + _options.ServeWithoutLeaderMicros);
        S.ProvenCommit = Math.Max(S.ProvenCommit, m.Commit);
    }

    /// <summary>
    /// Returns whether the previous entry matches, which implies that all earlier ones do (race 7). Compacted entries were committed and
    /// match, unless entries can be lost; in that case a snapshot is needed.
    /// </summary>
    private bool Follows(Append m, out bool diverged)
    {
        diverged = m.PrevIndex < S.Log.BeginIndex && S.MayLose && m.Last > S.Commit;
        if (m.PrevIndex < S.Log.BeginIndex)
            return true;
        bool follows = S.Log.Matches(m.PrevIndex, m.PrevTerm);
        Mutants.Swap(Mutant.TermsNotCompared, ref follows, m.PrevIndex <= S.Log.Last);
        return follows;
    }

    /// <summary>
    /// Returns whether a delivered entry conflicts with the primary's log. This needs an accepted loss or asynchronous mode.
    /// </summary>
    private bool LosesDelivered(Append m)
    {
        if (!S.MayLose)
            return false;
        var entries = m.Entries.Span;
        for (int i = 0; i < entries.Length && m.First + i <= S.Commit; i++)
            if (!IsHeld(m.First + i, entries[i].Term))
                return true;
        return false;
    }

    /// <summary>Counts the lost entries and waits for a snapshot, because a state machine cannot undo what it applied (§7).</summary>
    private void LoseState(Append m)
    {
        long agreed = S.Log.LastAtMost(Math.Min(m.PrevIndex, S.Commit), m.PrevTerm);
        _out.Report(Severity.Warning, CoreEvent.DeliveredEntriesLost, agreed + 1, S.Commit, (long)S.Term);
        S.Lost += S.Commit - agreed;
        S.NeedsState = true;
        Rules.Reached(Rule.BackupStateLost);
    }

    /// <summary>
    /// Skips matching entries, truncates only at a conflict, and appends the rest. Returns the last index that the message verified.
    /// </summary>
    private long TakeEntries(Append m)
    {
        var entries = m.Entries.Span;
        Invariant.That(entries.Length == m.Count, "LogShape", "an Append came without its entries");
        int at = 0;
        while (at < entries.Length && IsHeld(m.First + at, entries[at].Term))
            at++;
        if (at < entries.Length)
            AppendFrom(m.First + at, entries[at..]);
        long verified = m.PrevIndex + entries.Length;
        return S.MayLose ? verified : Math.Max(verified, Math.Min(S.Commit, S.Log.Last)); // every later primary has the committed entries
    }

    private bool IsHeld(long index, ulong term) => index <= S.Log.BeginIndex || S.Log.Matches(index, term);

    private void AppendFrom(long first, ReadOnlySpan<TermedEntry> entries)
    {
        Rules.Reached(Rule.BackupCutAtConflict, first <= S.Log.Last);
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
            }
            PersistBatch(runFirst, term); // a record holds one term and replaces everything from its first index on
        }
    }

    private void TruncateFrom(long first)
    {
        Invariant.That(first > S.Commit, "NoTruncationBelowDelivered", $"cut from {first}, delivered {S.Commit}");
        _out.Log("cut: from, last", first, S.Log.Last, S.View.Primary.Id.Value);
        S.Log.TruncateAfter(first - 1);
        S.Spans.TruncateFrom(first);
        S.AckedMatch = Math.Min(S.AckedMatch, first - 1);
    }

    // ---- Replies

    private AppendReply NewReply(AppendResult result, long round, long match = 0) =>
        new()
        {
            Term = S.Term,
            Run = S.Self.Run,
            Result = result,
            Match = match,
            Round = round,
            SentMicros = S.ClaimedMicros,
        };

    /// <summary>Rejects an Append, hinting at the last index whose term is not above the primary's. Nothing is truncated (§6.2).</summary>
    private void Reject(ReplicaId primary, Append m)
    {
        Rules.Reached(Rule.BackupAppendRefused, !S.NeedsState);
        S.EchoedRound = Math.Max(S.EchoedRound, m.Round);
        long hint = S.Log.LastAtMost(m.PrevIndex, m.PrevTerm);
        S.Log.TryTermOf(hint, out ulong hintTerm);
        _out.Send(
            primary,
            new AppendReply
            {
                Term = S.Term,
                Run = S.Self.Run,
                Result = S.NeedsState ? AppendResult.NeedsState : AppendResult.Differs,
                RejectedPrev = m.PrevIndex,
                HintIndex = hint,
                HintTerm = hintTerm,
                Round = m.Round,
                SentMicros = S.ClaimedMicros,
            }
        );
    }

    /// <summary>
    /// Acknowledges an Append once its match index is durable, even if the message had no entries (race 4). A new round is echoed at once
    /// with the current durable index, so heartbeats never wait for the disk.
    /// </summary>
    private void Acknowledge(Sender from, Append m, long verified)
    {
        long match = verified;
        Mutants.Swap(Mutant.AcksOwnLast, ref match, S.Log.Last);
        var gate = S.GateFor(match);
        Mutants.Swap(Mutant.BackupAckUngated, ref gate, Ticket.None);
        bool newRound = m.Round > S.EchoedRound;
        S.EchoedRound = Math.Max(S.EchoedRound, m.Round);
        if (gate.IsNone)
        {
            if (!newRound && m.Count == 0 && match == S.AckedMatch)
                return; // a commit notification needs no reply
            S.AckedMatch = match;
            _out.Send(from.Id, NewReply(AppendResult.Holds, m.Round, match));
            return;
        }
        if (newRound)
            _out.Send(from.Id, NewReply(AppendResult.Holds, m.Round, S.PromisePending ? 0 : Math.Min(match, S.DurableIndex)));
        if (m.Count == 0 && match <= S.AckedMatch && gate <= S.AckedGate)
            return; // an earlier reply waits for the same ticket
        S.AckedMatch = match;
        S.AckedGate = gate;
        _out.Send(from.Id, NewReply(AppendResult.Holds, m.Round, match), gate);
    }
}
