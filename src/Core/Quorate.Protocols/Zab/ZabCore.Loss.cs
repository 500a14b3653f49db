using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>
/// Resolves damaged entries when there is no leader (storage.md §2.4): either the voters confirm that they never had them, or an operator
/// accepts the loss. Unlike in Raft, only the configuration that applied at the entry matters, because a later one never commits it alone
/// (<see cref="CommittedBy"/>; docs/internals/decisions/0009).
/// </summary>
internal sealed partial class ZabCore
{
    /// <summary>
    /// Asks the voters about the damaged entries while there is no elected leader. An isolated member causes no disruption, because its
    /// accepted epoch does not increase and voters that are in contact with a leader do not answer.
    /// </summary>
    private void SendLossQueries()
    {
        S.LossDeadline = Instant.Never;
        var entries = S.EntriesToQuery();
        if (entries.Length == 0)
            return;
        S.LossDeadline = S.CountedNow + _options.SilenceMicros + S.Rng.Below(_options.SilenceMicros);
        Rules.Reached(Rule.ZabAskedAboutItsMark);
        _out.Log("asks the voters about its mark: entries, highest", S.Damaged.Count, S.HighestDamagedIndex);
        var query = new LossQuestion(S.LossEpoch, S.Run, entries);
        var asked = new List<ReplicaId> { S.Self };
        foreach (var at in S.Configurations)
        foreach (var m in at.Configuration.Members)
        {
            if (!m.Voter || asked.Contains(m.Id))
                continue;
            asked.Add(m.Id);
            _out.Send(m.Id, query);
        }
    }

    private void OnLossQuestion(Sender from, LossQuestion m)
    {
        if (m.Epoch > S.Accepted)
        {
            // The leader will repair the damage; do not accept the epoch.
            if (S.Role == Role.Leader || (S.FollowsElected && S.CountedNow < S.SilenceDeadline))
                return;
            S.HighestAccepted = Math.Max(S.HighestAccepted, m.Epoch);
            if (S.EpochChosen)
                ChooseHigherEpoch();
            else
            {
                Accept(m.Epoch, ZabState.NoCandidate, 0);
                if (S.Phase >= ZabPhase.Synchronisation)
                    StartLooking("its leader's epoch is over");
            }
            if (m.Epoch > S.Accepted)
                return;
        }
        Rules.Reached(Rule.ZabLossQuestionAnswered);
        var had = new bool[m.Entries.Length];
        for (int i = 0; i < had.Length; i++)
            had[i] = Had(m.Entries[i]);

        // Wait until the epoch is durable. Otherwise a crash could restore an epoch in which a denied entry can still be acknowledged.
        _out.Send(from.Id, new LossAnswer(m.Epoch, m.Run, m.Entries, had), S.PromisePending ? S.PromiseTicket : Ticket.None);
    }

    /// <summary>
    /// Determines whether this voter ever had the entry, from headers (including those of damaged entries) and snapshots. Pending writes
    /// count too, because their acknowledgments may be sent after this answer.
    /// </summary>
    private bool Had(in DamagedEntry entry) =>
        (S.Log.BeginIndex > 0 && entry.Index <= S.Log.BeginIndex) || S.Log.Matches(entry.Index, entry.Term) || S.Damaged.Contains(entry);

    private void OnLossAnswer(Sender from, LossAnswer m)
    {
        if (m.Run != S.Run || m.Asked != S.LossEpoch || S.Damaged.Count == 0)
            return;
        S.LossAnswers.RemoveAll(a => a.Id == from.Id && a.Directory == from.Directory);
        S.LossAnswers.Add(new LossAnswerOf(from.Id, from.Directory, m));
        if (S.FollowsElected)
            return; // the leader will repair the damage

        long lowest = 0;
        for (int i = S.Damaged.Count - 1; i >= 0 && !S.IsLostBase(S.Damaged[i]) && WasNeverDecided(S.Damaged[i]); i--)
        {
            lowest = S.Damaged[i].Index;
            Rules.Reached(Rule.ZabDeniedEntryLeftTheMark);
            _out.Report(Severity.Warning, CoreEvent.EntryDiscarded, lowest, (long)S.Damaged[i].Term);
        }
        if (lowest > 0)
            DiscardFrom(lowest);
    }

    /// <summary>Returns whether the other voters that never had the entry intersect every quorum that could commit it.</summary>
    private bool WasNeverDecided(in DamagedEntry entry) =>
        QuorumSystem.IntersectsEveryQuorum(S.ConfigurationAsOf(entry.Index).Configuration, QuorumPhase.Write, new NeverHadValues(S, entry));

    /// <summary>Truncates the log from this index with one record. If an entry was never committed, neither were those after it.</summary>
    private void DiscardFrom(long index)
    {
        S.Damaged.RemoveAll(d => d.Index >= index);
        if (index <= S.Log.Last)
        {
            TruncateFrom(index);
            S.PromiseTicket = _out.PersistCut(index - 1); // later promises about this log wait for the truncation
        }
        if (S.Damaged.Count > 0)
            return;
        S.LossAnswers.Clear();
        S.LossDeadline = Instant.Never;
        _out.Report(Severity.Info, CoreEvent.DamageResolved, S.Log.Last, (long)S.Log.LastTerm);
        if (S.Phase == ZabPhase.Looking)
            StartLooking("it may stand again");
    }

    // ---- Loss accepted by an operator

    protected override void OnAcceptLoss(AcceptLoss m)
    {
        bool hasLeader = S.FollowsElected && S.CountedNow < S.SilenceDeadline;
        string? reason = S.AcceptedLoss != 0 ? "another loss is being accepted" : S.ValidateAcceptedLoss(m.Indexes, hasLeader);
        if (reason is not null)
        {
            _out.Answer(m.Proposal, AnswerKind.Refused, reason: reason);
            return;
        }
        long lowest = m.Indexes.Min();
        foreach (var d in S.Damaged)
            if (d.Index >= lowest)
                _out.Report(Severity.Warning, CoreEvent.EntryLossAccepted, d.Index, (long)d.Term);
        if (S.Log.Last > S.HighestDamagedIndex)
            _out.Report(Severity.Warning, CoreEvent.LaterEntriesDiscarded, S.HighestDamagedIndex + 1, S.Log.Last);
        S.AcceptedLoss = m.Proposal;
        DiscardFrom(lowest);
        S.AcceptedTicket = _out.LastTicket;
        S.AnswerAcceptedLoss(_out);
    }
}

/// <summary>Supplies 1 for each voter that never had the entry. The requesting replica is not counted (storage.md §2.4).</summary>
internal readonly struct NeverHadValues(ZabState state, DamagedEntry entry) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self)
            return 0;
        foreach (var a in state.LossAnswers)
        {
            if (a.Id != voter.Id || a.Directory != voter.Directory)
                continue;
            int at = Array.IndexOf(a.Answer.Entries, entry);
            return at >= 0 && !a.Answer.Had[at] ? 1 : 0;
        }
        return 0;
    }
}
