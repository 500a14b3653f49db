using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Recovery at startup, and damaged entries (storage.md §2.4, §4.5). A promise reports a damaged entry as a vote with an unknown value,
/// <see cref="OpenRange"/> allows for it, and the leader's values repair it. No extra messages are needed (docs/internals/decisions/0021).
/// </summary>
internal sealed partial class MultiPaxosCore
{
    // ---- Recovery

    private void RecoverBase()
    {
        if (S.Snapshot.Index >= S.Log.BeginIndex)
        {
            Invariant.That(
                S.Snapshot.IsNone || S.Log.Matches(S.Snapshot.Index, S.Snapshot.Term),
                "BoundaryKnown",
                $"the log does not reach its snapshot ({S.Snapshot.Index}, {S.Snapshot.Term})"
            );
            return;
        }
        Rules.Reached(Rule.StateLost);
        S.LoseBase("BoundaryKnown");
    }

    private void RecoverPromise(in Promise promise)
    {
        S.Promised = Ballot.Of(promise.Term);
        S.LeaseRecorded = (long)promise.VoteDirectory;
        S.ActiveConfigSlot = Math.Max((long)promise.Extra, S.ConfigurationAsOf(Math.Max(S.Snapshot.Index, S.Log.BeginIndex)).Index);
        Mutants.Swap(Mutant.SlotsBallotReusedAfterRestart, ref S.Promised, Ballot.None);
        Mutants.Swap(Mutant.SlotsLeaseForgottenAtRestart, ref S.LeaseRecorded, 0);
        // The replica may have granted a lease just before it stopped, so it promises nothing to others until that would expire.
        S.LeasedUntil = S.LastNow + S.LeaseRecorded;
        S.LeaseOf = S.Promised;
        S.SeenRound = S.Promised.Round;
        if (S.LeaseRecorded < _options.LeaseMicros)
            PersistPromise();
    }

    /// <summary>
    /// Delivers the slots up to the active configuration, stopping at a damaged one. An earlier run delivered them, so they are chosen and
    /// this log holds the chosen values.
    /// </summary>
    private void DeliverKnown()
    {
        long known = Math.Min(S.ActiveConfigSlot, S.IntactUpTo);
        if (S.BaseLost || known <= S.Chosen)
            return;
        Rules.Reached(Rule.ChosenByAnEarlierLife);
        DeliverTo(known);
    }

    // ---- Damaged entries

    private void Repaired(long first, long last)
    {
        for (int i = S.Damaged.Count - 1; i >= 0; i--)
        {
            var d = S.Damaged[i];
            if (d.Index < first || d.Index > last)
                continue;
            Rules.Reached(Rule.LostValueHealed);
            _out.Report(Severity.Info, CoreEvent.EntryRepaired, d.Index, (long)(d.Term >> 8));
            S.Damaged.RemoveAt(i);
        }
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
        Rules.Reached(Rule.LossAccepted);
        S.AcceptedLoss = m.Proposal;
        DiscardFrom(m.Indexes.Min());
        S.AcceptedTicket = _out.LastTicket;
        S.AnswerAcceptedLoss(_out);
    }

    /// <summary>Truncates the log from this slot, because the later entries were computed from the lost ones.</summary>
    private void DiscardFrom(long index)
    {
        foreach (var d in S.Damaged)
            if (d.Index >= index)
                _out.Report(Severity.Warning, CoreEvent.EntryLossAccepted, d.Index, (long)(d.Term >> 8));
        if (S.Log.Last > S.HighestDamagedIndex)
            _out.Report(Severity.Warning, CoreEvent.LaterEntriesDiscarded, S.HighestDamagedIndex + 1, S.Log.Last);
        ForgetFrom(index);
        S.Spans.RemoveAll(w => w.First >= index);
        S.AckedUpTo = 0;
        _out.PersistCut(index - 1);
        if (S.ActiveConfigSlot < index)
            return;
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
