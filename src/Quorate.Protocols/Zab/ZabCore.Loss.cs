using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>
/// Resolves damaged entries when there is no leader (storage.md §2.4): either the voters confirm that they never had them, or an operator
/// accepts the loss. Unlike in Raft, only the configuration that applied at the entry matters, because a later one never commits it alone
/// (<see cref="CommittedBy"/>; docs/decisions/0009).
/// </summary>
internal sealed partial class ZabCore
{
    /// <summary>Whoever accepted it acknowledges nothing any more to a leader to whom this member can have acknowledged a lost entry.</summary>
    private ulong EpochAboveLosses()
    {
        ulong epoch = S.Accepted;
        foreach (var d in S.Damaged) epoch = Math.Max(epoch, d.Term);
        return epoch + 1;
    }

    /// <summary>What the log begins on: it leaves the mark by a leader's snapshot alone (storage.md §4.5).</summary>
    private bool IsLostBase(in DamagedEntry entry) => S.BaseLost && entry.Index == S.Log.BeginIndex;

    /// <summary>Its deadline runs while no elected leader is heard. Its own accepted epoch does not rise by asking, and who hears a leader does not answer: a member that is cut off disturbs nobody.</summary>
    private void SendLossQueries()
    {
        S.LossDeadline = Instant.Never;
        var entries = S.Damaged.FindAll(d => !IsLostBase(d));
        if (entries.Count > Limits.MaxLossEntries) entries.RemoveRange(0, entries.Count - Limits.MaxLossEntries);
        if (entries.Count == 0) return;
        S.LossDeadline = S.CountedNow + _options.SilenceMicros + S.Rng.Below(_options.SilenceMicros);
        Rules.Reached(Rule.ZabAskedAboutItsMark);
        _out.Log("asks the voters about its mark: entries, highest", S.Damaged.Count, S.HighestDamagedIndex);
        var query = new LossQuestion(S.LossEpoch, S.Run, [.. entries]);
        var asked = new List<ReplicaId> { S.Self };
        foreach (var at in S.Configurations)
            foreach (var m in at.Configuration.Members)
            {
                if (!m.Voter || asked.Contains(m.Id)) continue;
                asked.Add(m.Id);
                _out.Send(m.Id, query);
            }
    }

    private void OnLossQuestion(Sender from, LossQuestion m)
    {
        if (m.Epoch > S.Accepted)
        {
            if (S.Role == Role.Leader || (S.FollowsElected && S.CountedNow < S.SilenceDeadline)) return; // a leader brings it past; without accepting its epoch
            S.HighestAccepted = Math.Max(S.HighestAccepted, m.Epoch);
            if (S.EpochChosen) ChooseHigherEpoch();
            else
            {
                Accept(m.Epoch, ZabState.NoCandidate, 0);
                if (S.Phase >= ZabPhase.Synchronisation) StartLooking("its leader's epoch is over");
            }
            if (m.Epoch > S.Accepted) return;
        }
        Rules.Reached(Rule.ZabLossQuestionAnswered);
        var had = new bool[m.Entries.Length];
        for (int i = 0; i < had.Length; i++) had[i] = Had(m.Entries[i]);

        // A crash must not bring back an epoch in which what was denied here could still be acknowledged.
        _out.Send(from.Id, new LossAnswer(m.Epoch, m.Run, m.Entries, had), S.PromisePending ? S.PromiseTicket : Ticket.None);
    }

    /// <summary>From headers (the map holds what is damaged, too), snapshots, and what is still on its way to the disk: its acknowledgement may leave after this answer.</summary>
    private bool Had(in DamagedEntry entry) => (S.Log.BeginIndex > 0 && entry.Index <= S.Log.BeginIndex) || S.Log.Matches(entry.Index, entry.Term) || S.Damaged.Contains(entry);

    private void OnLossAnswer(Sender from, LossAnswer m)
    {
        if (m.Run != S.Run || m.Asked != S.LossEpoch || S.Damaged.Count == 0) return;
        S.LossAnswers.RemoveAll(a => a.Id == from.Id && a.Directory == from.Directory);
        S.LossAnswers.Add(new LossAnswerOf(from.Id, from.Directory, m));
        if (S.FollowsElected) return; // it is being brought past

        long lowest = 0;
        for (int i = S.Damaged.Count - 1; i >= 0 && !IsLostBase(S.Damaged[i]) && WasNeverDecided(S.Damaged[i]); i--)
        {
            lowest = S.Damaged[i].Index;
            Rules.Reached(Rule.ZabDeniedEntryLeftTheMark);
            _out.Log("damaged entry leaves the mark, the voters never had it: index, epoch", lowest, (long)S.Damaged[i].Term, level: 2);
        }
        if (lowest > 0) DiscardFrom(lowest);
    }

    /// <summary>Those that never had it meet every quorum that can have decided it; this member is not counted.</summary>
    private bool WasNeverDecided(in DamagedEntry entry) => QuorumSystem.IntersectsEveryQuorum(S.ConfigurationAsOf(entry.Index).Configuration, QuorumPhase.Write, new NeverHadValues(S, entry));

    /// <summary>The log ends below it now, which is one durable record; what stood above an entry that was never decided was not decided either.</summary>
    private void DiscardFrom(long index)
    {
        S.Damaged.RemoveAll(d => d.Index >= index);
        if (index <= S.Log.Last)
        {
            TruncateFrom(index);
            S.PromiseTicket = _out.PersistCut(index - 1); // what is promised for this log waits for it
        }
        if (S.Damaged.Count > 0) return;
        S.LossAnswers.Clear();
        S.LossDeadline = Instant.Never;
        _out.Log("nothing is damaged any more: the log ends at, epoch", S.Log.Last, (long)S.Log.LastTerm, level: 1);
        if (S.Phase == ZabPhase.Looking) StartLooking("it may stand again");
    }

    // ---- The operator's word

    private void OnAcceptLoss(AcceptLoss m)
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
            if (d.Index >= lowest) _out.Log("damaged entry leaves the mark, an operator accepts its loss: index, epoch", d.Index, (long)d.Term, level: 2);
        if (S.Log.Last > S.HighestDamagedIndex)
            _out.Log("whole entries above go with it: from, to", S.HighestDamagedIndex + 1, S.Log.Last, level: 2);
        S.AcceptedLoss = m.Proposal;
        DiscardFrom(lowest);
        S.AcceptedTicket = _out.LastTicket;
        if (S.AcceptedTicket <= S.Durable) S.AnswerAcceptedLoss(_out);
    }
}

/// <summary>Supplies 1 for each voter that never had the entry. The requesting replica is not counted (storage.md §2.4).</summary>
internal readonly struct NeverHadValues(ZabState state, DamagedEntry entry) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self) return 0;
        foreach (var a in state.LossAnswers)
        {
            if (a.Id != voter.Id || a.Directory != voter.Directory) continue;
            int at = Array.IndexOf(a.Answer.Entries, entry);
            return at >= 0 && !a.Answer.Had[at] ? 1 : 0;
        }
        return 0;
    }
}
