using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Recovery at startup, and damaged entries (storage.md §2.4, §4.5). A promise reports a damaged entry as a vote with an unknown value,
/// <see cref="OpenRange"/> allows for it, and the leader's values repair it. No extra messages are needed (docs/decisions/0021).
/// </summary>
internal sealed partial class MultiPaxosCore
{
    // ---- Start

    private void RecoverBase()
    {
        if (S.Snapshot.Index >= S.Log.BeginIndex)
        {
            Invariant.That(S.Snapshot.IsNone || S.Log.Matches(S.Snapshot.Index, S.Snapshot.Term), "BoundaryKnown", $"the log does not reach its snapshot ({S.Snapshot.Index}, {S.Snapshot.Term})");
            return;
        }
        // No whole snapshot reaches the log's begin: what is below is lost, and only somebody's snapshot brings it back.
        Rules.Reached(Rule.StateLost);
        Invariant.That(S.Damaged.Count > 0, "BoundaryKnown", "the log begins above every snapshot, and nothing is marked as damaged");
        S.BaseLost = true;
        S.Snapshot = default;
    }

    private void RecoverPromise(in Promise promise)
    {
        S.Promised = Ballot.Of(promise.Term);
        S.LeaseRecorded = (long)promise.VoteDirectory;
        S.ActiveConfigSlot = Math.Max((long)promise.Extra, S.ConfigurationAsOf(Math.Max(S.Snapshot.Index, S.Log.BeginIndex)).Index);
        Mutants.Swap(Mutant.SlotsBallotReusedAfterRestart, ref S.Promised, Ballot.None);
        Mutants.Swap(Mutant.SlotsLeaseForgottenAtRestart, ref S.LeaseRecorded, 0);
        // It may have given a lease right before it went down: until that is over nobody else is promised anything.
        S.LeasedUntil = S.LastNow + S.LeaseRecorded;
        S.LeaseOf = S.Promised;
        S.SeenRound = S.Promised.Round;
        if (S.LeaseRecorded < _options.LeaseMicros) PersistPromise();
    }

    /// <summary>Up to the ruling configuration everything was delivered in an earlier life, so it is chosen, and stands here as it was decided; but for what is damaged, until that is healed.</summary>
    private void DeliverKnown()
    {
        long known = Math.Min(S.ActiveConfigSlot, S.IntactUpTo);
        if (S.BaseLost || known <= S.Chosen) return;
        Rules.Reached(Rule.ChosenByAnEarlierLife);
        DeliverTo(known);
    }

    // ---- Damage

    private void Repaired(long first, long last)
    {
        for (int i = S.Damaged.Count - 1; i >= 0; i--)
        {
            var d = S.Damaged[i];
            if (d.Index < first || d.Index > last) continue;
            Rules.Reached(Rule.LostValueHealed);
            _out.Log("damaged entry brought back: index, round", d.Index, (long)(d.Term >> 8), level: 1);
            S.Damaged.RemoveAt(i);
        }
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
        Rules.Reached(Rule.LossAccepted);
        S.AcceptedLoss = m.Proposal;
        DiscardFrom(m.Indexes.Min());
        S.AcceptedTicket = _out.LastTicket;
        if (S.AcceptedTicket <= S.Durable) S.AnswerAcceptedLoss(_out);
    }

    /// <summary>Everything of the log from there on goes: what a later leader computed rests on what is lost.</summary>
    private void DiscardFrom(long index)
    {
        foreach (var d in S.Damaged)
            if (d.Index >= index) _out.Log("damaged entry leaves the mark, an operator accepts its loss: index, round", d.Index, (long)(d.Term >> 8), level: 2);
        if (S.Log.Last > S.HighestDamagedIndex)
            _out.Log("whole entries above go with it: from, to", S.HighestDamagedIndex + 1, S.Log.Last, level: 2);
        ForgetFrom(index);
        S.Spans.RemoveAll(w => w.First >= index);
        S.AckedUpTo = 0;
        _out.PersistCut(index - 1);
        if (S.ActiveConfigSlot < index) return;
        S.ActiveConfigSlot = S.ConfigurationAsOf(index - 1).Index;
        PersistPromise();
        OnConfigurationChanged();
    }

    private void ForgetFrom(long index)
    {
        S.Damaged.RemoveAll(d => d.Index >= index);
        S.Log.TruncateAfter(index - 1);
        S.Configurations.RemoveAll(c => c.Index >= index);
    }
}
