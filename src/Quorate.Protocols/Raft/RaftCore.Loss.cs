using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Raft;

/// <summary>
/// Resolves damaged entries when there is no leader (storage.md §2.4): either the voters confirm that they never had them, or an operator
/// accepts the loss. docs/decisions/0009 explains why this is safe, and why a bare quorum of voters is not always enough.
/// </summary>
internal sealed partial class RaftCore
{
    /// <summary>Whoever adopted it acknowledges nothing any more to a leader to whom this replica can have acknowledged a lost entry.</summary>
    private ulong TermAboveLosses()
    {
        ulong term = S.Term;
        foreach (var d in S.Damaged) term = Math.Max(term, d.Term);
        return term + 1;
    }

    /// <summary>What the log begins on: it leaves the mark by a leader's snapshot alone (storage.md §4.5).</summary>
    private bool IsLostBase(in DamagedEntry entry) => S.BaseLost && entry.Index == S.Log.BeginIndex;

    // ---- Asking

    /// <summary>Its own term does not rise by asking, and who hears a leader does not answer: a replica that is cut off disturbs nobody.</summary>
    private void SendLossQueries()
    {
        BecomeFollower(ReplicaId.None, "it asks about its mark");
        var entries = S.Damaged.FindAll(d => !IsLostBase(d));
        if (entries.Count > Limits.MaxLossEntries) entries.RemoveRange(0, entries.Count - Limits.MaxLossEntries);
        if (entries.Count == 0) return;
        var query = new LossQuestion(S.LossTerm, S.Run, [.. entries]);
        var asked = new List<ReplicaId> { S.Self };
        foreach (var at in ConfigurationsFrom(entries[0].Index))
        {
            SendLossQuery(at.Configuration.Members);
            SendLossQuery(at.Configuration.Outgoing);
        }
        Rules.Reached(Rule.AskedAboutItsMark);
        _out.Log("asks the voters about its mark: entries, highest", S.Damaged.Count, S.HighestDamagedIndex);

        void SendLossQuery(ConfiguredMember[] members)
        {
            foreach (var m in members)
            {
                if (!m.Voter || asked.Contains(m.Id)) continue;
                asked.Add(m.Id);
                _out.Send(m.Id, query);
            }
        }
    }

    /// <summary>Every known configuration that a leader who committed this index can have had: the one that ruled there, and those above, damaged ones among them (their bytes stand in headers).</summary>
    private IEnumerable<ConfigurationAt> ConfigurationsFrom(long index)
    {
        long from = S.ConfigurationAsOf(index).Index;
        foreach (var at in S.Configurations)
            if (at.Index >= from) yield return at;
    }

    // ---- Answering

    private void OnLossQuestion(Sender from, LossQuestion m)
    {
        if (S.Role == Role.Leader || (m.Term > S.Term && IsSticky(from.Id)))
        {
            Rules.Reached(Rule.LossQuestionIgnored);
            _out.Log("question about a mark ignored: a leader brings it past", from.Id.Value);
            return; // without adopting its term, as with votes (raft.md §4.8)
        }
        AdoptIfHigher(m.Term);
        Rules.Reached(Rule.LossQuestionAnswered);
        var words = new LossEvidence[m.Entries.Length];
        for (int i = 0; i < words.Length; i++) words[i] = EvidenceFor(m.Entries[i]);
        var after = S.PromisePending ? S.PromiseTicket : Ticket.None;
        Mutants.Swap(Mutant.LossAnsweredUngated, ref after, Ticket.None);
        // A crash must not bring back a term in which what was denied here could still be acknowledged.
        _out.Send(from.Id, new LossAnswer(S.Term, m.Term, m.Run, m.Entries, words), after);
    }

    /// <summary>From headers (the map holds what is damaged, too), snapshots, and what is still on its way to the disk: its acknowledgement may leave after this answer.</summary>
    private LossEvidence EvidenceFor(in DamagedEntry entry)
    {
        if (S.Log.BeginIndex > 0 && entry.Index <= S.Log.BeginIndex) return LossEvidence.Had;
        bool had = S.Log.Matches(entry.Index, entry.Term) || S.Damaged.Contains(entry);
#if MUTANTS
        if (Mutants.On(Mutant.LossAnswerForgetsPending)) had &= entry.Index <= S.DurableIndex;
#endif
        if (had) return LossEvidence.Had;
        bool ofItsTerm = S.Log.BeginIndex > 0 && S.Log.BeginTerm >= entry.Term; // what is below the begin may have been
        foreach (var run in S.Log.Runs) ofItsTerm |= run.Term == entry.Term;
        foreach (var d in S.Damaged) ofItsTerm |= d.Term == entry.Term;
        return ofItsTerm ? LossEvidence.NotThisEntry : LossEvidence.NothingOfItsTerm;
    }

    // ---- Deciding

    private void OnLossAnswer(Sender from, LossAnswer m)
    {
        AdoptIfHigher(m.Term);
        if (m.Run != S.Run || m.Asked != S.LossTerm || S.Damaged.Count == 0) return;
        S.LossAnswers.RemoveAll(a => a.Id == from.Id && a.Directory == from.Directory);
        S.LossAnswers.Add(new LossAnswerOf(from.Id, from.Directory, m));
        if (!S.Leader.IsNone) return; // it is being brought past

        long lowest = 0;
        for (int i = S.Damaged.Count - 1; i >= 0 && !IsLostBase(S.Damaged[i]) && NeverAcknowledged(S.Damaged[i]); i--)
        {
            Rules.Reached(Rule.DeniedEntryLeftTheMark);
            lowest = S.Damaged[i].Index;
            _out.Log("damaged entry leaves the mark, the voters never had it: index, term", lowest, (long)S.Damaged[i].Term, level: 2);
        }
        if (lowest > 0) DiscardFrom(lowest);
    }

    /// <summary>
    /// In every configuration that can have committed it: the voters that never had it are a majority, this replica not counted; or they meet every write quorum and have nothing of the entry's term.
    /// Meeting every quorum is not enough by itself: the leader may have appended one more configuration that this log does not hold, and counted by that (docs/decisions/0009).
    /// </summary>
    private bool NeverAcknowledged(in DamagedEntry entry)
    {
        var never = new NeverHadValues(S, entry, LossEvidence.NotThisEntry);
        var nothing = new NeverHadValues(S, entry, LossEvidence.NothingOfItsTerm);
        foreach (var at in ConfigurationsFrom(entry.Index))
        {
            if (Majorities.Reached(at.Configuration, never) >= 1 || Majorities.IntersectsEveryMajority(at.Configuration, nothing)) continue;
#if MUTANTS
            if (Mutants.On(Mutant.LossByBareQuorum) && Majorities.IntersectsEveryMajority(at.Configuration, never)) continue;
#endif
            return false;
        }
        return true;
    }

    /// <summary>The log ends below it now, which is one durable record; what stood above an entry that was never decided was not decided either.</summary>
    private void DiscardFrom(long index)
    {
        S.Damaged.RemoveAll(d => d.Index >= index);
        if (index <= S.Log.Last)
        {
            TruncateFrom(index);
            _out.PersistCut(index - 1);
        }
        if (S.Damaged.Count == 0)
        {
            S.LossAnswers.Clear();
            Rules.Reached(Rule.MarkEndedWithoutALeader);
            _out.Log("nothing is damaged any more: the log ends at, term", S.Log.Last, (long)S.Log.LastTerm, level: 1);
        }
        else SendLossQueries();
    }

    // ---- The operator's word

    private void OnAcceptLoss(AcceptLoss m)
    {
        bool hasLeader = !S.Leader.IsNone && !S.LeaderSuspected && S.CountedNow - S.LeaderContactAt < _options.ElectionTimeoutMicros;
        string? reason = S.ValidateAcceptedLoss(m.Indexes, hasLeader);
        if (reason is not null || S.AcceptedLoss != 0)
        {
            _out.Answer(m.Proposal, AnswerKind.Refused, reason: reason ?? "another loss is being accepted");
            return;
        }
        long lowest = m.Indexes.Min();
        foreach (var d in S.Damaged)
            if (d.Index >= lowest) _out.Log("damaged entry leaves the mark, an operator accepts its loss: index, term", d.Index, (long)d.Term, level: 2);
        if (S.Log.Last > S.HighestDamagedIndex)
            _out.Log("whole entries above go with it: from, to", S.HighestDamagedIndex + 1, S.Log.Last, level: 2);
        Rules.Reached(Rule.LossAcceptedByOperator);
        S.AcceptedLoss = m.Proposal;
        DiscardFrom(lowest);
        S.AcceptedTicket = _out.LastTicket;
        if (S.AcceptedTicket <= S.Durable) S.AnswerAcceptedLoss(_out);
    }
}
