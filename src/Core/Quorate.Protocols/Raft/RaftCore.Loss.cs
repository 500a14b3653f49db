using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Raft;

/// <summary>
/// Resolves damaged entries when there is no leader (storage.md §2.4): either the voters confirm that they never had them, or an operator
/// accepts the loss. docs/internals/decisions/0009 explains why this is safe, and why a bare quorum of voters is not always enough.
/// </summary>
internal sealed partial class RaftCore
{
    // ---- Sending loss queries

    /// <summary>
    /// Asks the voters whether they ever had the damaged entries. An isolated replica causes no disruption, because its term does not
    /// increase and voters that are in contact with a leader do not answer.
    /// </summary>
    private void SendLossQueries()
    {
        BecomeFollower(ReplicaId.None, "it asks about its mark");
        var entries = S.EntriesToQuery();
        if (entries.Length == 0)
            return;
        var query = new LossQuestion(S.LossTerm, S.Run, entries);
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
                if (!m.Voter || asked.Contains(m.Id))
                    continue;
                asked.Add(m.Id);
                _out.Send(m.Id, query);
            }
        }
    }

    /// <summary>
    /// Lists the known configurations under which this index may have been committed: the one active at the index and all later ones.
    /// Damaged configuration entries are included, because their content is stored in the headers.
    /// </summary>
    private IEnumerable<ConfigurationAt> ConfigurationsFrom(long index)
    {
        long from = S.ConfigurationAsOf(index).Index;
        foreach (var at in S.Configurations)
            if (at.Index >= from)
                yield return at;
    }

    // ---- Answering loss queries

    private void OnLossQuestion(Sender from, LossQuestion m)
    {
        if (S.Role == Role.Leader || (m.Term > S.Term && IsSticky(from.Id)))
        {
            Rules.Reached(Rule.LossQuestionIgnored);
            _out.Log("question about a mark ignored: a leader brings it past", from.Id.Value);
            return; // do not adopt the term, as with votes (raft.md §4.8)
        }
        AdoptIfHigher(m.Term);
        Rules.Reached(Rule.LossQuestionAnswered);
        var words = new LossEvidence[m.Entries.Length];
        for (int i = 0; i < words.Length; i++)
            words[i] = EvidenceFor(m.Entries[i]);
        var after = S.PromisePending ? S.PromiseTicket : Ticket.None;
        Mutants.Swap(Mutant.LossAnsweredUngated, ref after, Ticket.None);
        // Wait until the term is durable. Otherwise a crash could restore a term in which this voter can still acknowledge a denied entry.
        _out.Send(from.Id, new LossAnswer(S.Term, m.Term, m.Run, m.Entries, words), after);
    }

    /// <summary>
    /// Determines whether this voter ever had the entry, from headers (including those of damaged entries) and snapshots. Pending writes
    /// count too, because their acknowledgments may be sent after this answer.
    /// </summary>
    private LossEvidence EvidenceFor(in DamagedEntry entry)
    {
        if (S.Log.BeginIndex > 0 && entry.Index <= S.Log.BeginIndex)
            return LossEvidence.Had;
        bool had = S.Log.Matches(entry.Index, entry.Term) || S.Damaged.Contains(entry);
        Mutants.Swap(Mutant.LossAnswerForgetsPending, ref had, false, when: entry.Index > S.DurableIndex);
        if (had)
            return LossEvidence.Had;
        bool ofItsTerm = S.Log.BeginIndex > 0 && S.Log.BeginTerm >= entry.Term; // compacted entries may have had this term
        foreach (var run in S.Log.Runs)
            ofItsTerm |= run.Term == entry.Term;
        foreach (var d in S.Damaged)
            ofItsTerm |= d.Term == entry.Term;
        return ofItsTerm ? LossEvidence.NotThisEntry : LossEvidence.NothingOfItsTerm;
    }

    // ---- Evaluating the answers

    private void OnLossAnswer(Sender from, LossAnswer m)
    {
        AdoptIfHigher(m.Term);
        if (m.Run != S.Run || m.Asked != S.LossTerm || S.Damaged.Count == 0)
            return;
        S.LossAnswers.RemoveAll(a => a.Id == from.Id && a.Directory == from.Directory);
        S.LossAnswers.Add(new LossAnswerOf(from.Id, from.Directory, m));
        if (!S.Leader.IsNone)
            return; // the leader will repair the damage

        long lowest = 0;
        for (int i = S.Damaged.Count - 1; i >= 0 && !S.IsLostBase(S.Damaged[i]) && NeverAcknowledged(S.Damaged[i]); i--)
        {
            Rules.Reached(Rule.DeniedEntryLeftTheMark);
            lowest = S.Damaged[i].Index;
            _out.Report(Severity.Warning, CoreEvent.EntryDiscarded, lowest, (long)S.Damaged[i].Term);
        }
        if (lowest > 0)
            DiscardFrom(lowest);
    }

    /// <summary>
    /// Returns whether the entry cannot have been committed. In every relevant configuration, either a majority (excluding this replica)
    /// never had it, or the voters with no entry of its term intersect every write quorum. Intersection alone is not enough, because the
    /// leader may have counted under a later configuration that this log lacks (docs/internals/decisions/0009).
    /// </summary>
    private bool NeverAcknowledged(in DamagedEntry entry)
    {
        var never = new NeverHadValues(S, entry, LossEvidence.NotThisEntry);
        var nothing = new NeverHadValues(S, entry, LossEvidence.NothingOfItsTerm);
        Mutants.Swap(Mutant.LossByBareQuorum, ref nothing, never);
        foreach (var at in ConfigurationsFrom(entry.Index))
            if (Majorities.Reached(at.Configuration, never) < 1 && !Majorities.IntersectsEveryMajority(at.Configuration, nothing))
                return false;
        return true;
    }

    /// <summary>Truncates the log from this index with one record. If an entry was never committed, neither were those after it.</summary>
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
            _out.Report(Severity.Info, CoreEvent.DamageResolved, S.Log.Last, (long)S.Log.LastTerm);
        }
        else
            SendLossQueries();
    }

    // ---- Loss accepted by an operator

    protected override void OnAcceptLoss(AcceptLoss m)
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
            if (d.Index >= lowest)
                _out.Report(Severity.Warning, CoreEvent.EntryLossAccepted, d.Index, (long)d.Term);
        if (S.Log.Last > S.HighestDamagedIndex)
            _out.Report(Severity.Warning, CoreEvent.LaterEntriesDiscarded, S.HighestDamagedIndex + 1, S.Log.Last);
        Rules.Reached(Rule.LossAcceptedByOperator);
        S.AcceptedLoss = m.Proposal;
        DiscardFrom(lowest);
        S.AcceptedTicket = _out.LastTicket;
        S.AnswerAcceptedLoss(_out);
    }
}
