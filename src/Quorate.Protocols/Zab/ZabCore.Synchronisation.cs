using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>
/// Phase 2 at the leader (zab.md §1.5 L4, L5; §1.6). Once a quorum has promised its epoch, the leader sends each learner the missing
/// history, followed by the epoch's first entry. When a quorum holds that entry, the whole history is committed.
/// </summary>
internal sealed partial class ZabCore
{
    /// <summary>L3 complete. The own ACK-E counts when the acceptance is durable, and with it the whole claimed history.</summary>
    private void LeadIfPromised()
    {
        if (!S.EpochChosen || S.Role != Role.Candidate || S.PromisePending || S.Reached(QuorumPhase.Election, new LearnerValues(S, VoterValue.Promised, 1)) < 1) return;
        Rules.Reached(Rule.ZabElected);
        S.Phase = ZabPhase.Synchronisation;
        S.Role = Role.Leader;
        S.Leader = S.Self;
        S.InitDeadline = Instant.Never;
        S.Reads.BeginLeadership();
        S.ChangeIndex = S.Outgoing is null ? 0 : S.Latest.Index; // inherited: establishing commits it, and then it is completed as an own one
        _out.Log("leads epoch", (long)S.Accepted);
        OpenEpoch();
        _election!.OnLeaderFound(S.Self, S.Accepted, S.End);
    }

    /// <summary>
    /// NEWLEADER as an entry: ⟨e', 0⟩ stands behind the whole history, and whoever holds it has that, too. It is currentEpoch (docs/decisions/0031). Under ZAB every epoch raises the zxids' (zab.md §9 H1, H2), for one voter, too.
    /// </summary>
    private void OpenEpoch()
    {
        S.EpochStart = S.Log.Last + 1;
        AppendEntry(new Entry(EntryKind.TermOpened, Payload.Of([1])));
        PersistBatch(S.EpochStart, S.Accepted);
        StartRound();
        foreach (var p in S.Learners)
        {
            if (p.State == LearnerState.Waiting) p.State = LearnerState.Streaming;
            InviteLearner(p);
        }
    }

    /// <summary>What a learner needs to hear first: where its stream goes on; or that there is a leader.</summary>
    private void InviteLearner(LearnerProgress p)
    {
        if (S.Role == Role.Candidate && p.State == LearnerState.Away && !(p.SentCEpoch && S.EpochChosen))
        {
            if (p.IsVoter) _out.Send(p.Id, new Call(S.End));
        }
        else if (p.State == LearnerState.Away) SendNewEpoch(p);
        else if (S.Role == Role.Candidate) _out.Send(p.Id, new Call(S.End)); // its ACK-E came: it waits, and hears that it does not wait for the dead
        else
        {
            SendEntries(p);
            if (p.RoundSent < S.Round) SendPing(p, heartbeats: false);
        }
    }

    /// <summary>
    /// L4. One step chooses where the stream begins and joins the learner to it: nothing can be proposed in between (ZOOKEEPER-962). DIFF, TRUNC and SNAP are one rule: from the last entry that both have. Below the begin of the log only a snapshot helps.
    /// </summary>
    private void OpenStream(LearnerProgress p, AckEpoch m)
    {
        p.StopAndWait = p.State is LearnerState.Streaming && S.Role == Role.Leader; // it lost something on the way: one at a time, until that holds
        p.State = S.Role == Role.Leader ? LearnerState.Streaming : LearnerState.Waiting;
        p.Attempt = m.Attempt;
        p.Opened = p.Delayed = false;
        p.LostBase = m.LostBase;
        p.ClearFlights();
        p.Begin = m.LostBase > 0 ? 0 : Math.Max(p.Match, LastCommonIndex(m));
        Mutants.Swap(Mutant.ZabSyncLooksForward, ref p.Begin, Math.Min(m.End.Index, S.Log.Last));
        p.Next = p.Begin + 1;
        Rules.Reached(Rule.ZabSyncedByDiff, p.Begin >= S.Log.BeginIndex && p.Begin == m.End.Index);
        Rules.Reached(Rule.ZabSyncedByTrunc, p.Begin >= S.Log.BeginIndex && p.Begin < m.End.Index);
    }

    /// <summary>The end of the longest common prefix: equal (index, epoch) means equal down to the first entry. What is committed there every leader has; below the runs that were sent nothing else is known.</summary>
    private long LastCommonIndex(AckEpoch m)
    {
        long at = Math.Min(m.Whole, S.Log.Last);
        for (int run = m.Runs.Length - 1; run >= 0 && at > m.Committed; run--)
        {
            while (at >= m.Runs[run].First && at > m.Committed)
            {
                if (!S.Log.TryTermOf(at, out ulong own)) return at; // below the own begin
                if (own == m.Runs[run].Epoch) return at;
                at = at == S.Log.BeginIndex ? at - 1 : Math.Max(S.Log.FirstOfTermAt(at), m.Runs[run].First) - 1;
            }
        }
        return Math.Min(m.Committed, S.Log.Last);
    }

    /// <summary>Whose word it is: (member, directory) as the own configurations name it, of its newest run. Null: nobody's.</summary>
    private LearnerProgress? AcceptSender(in Sender from, ulong run, long sentMicros)
    {
        if (S.Learner(from.Id) is not { } p || p.Directory != from.Directory || !TrackRun(p, run)) return null;
        p.RecordContact(from, S.CountedNow, sentMicros);
        return p;
    }

    /// <summary>At a learner's new run all that it acknowledged is forgotten: its disk may have lost what its mark names (storage.md §2.4). False: a word of an older run.</summary>
    private static bool TrackRun(LearnerProgress p, ulong run)
    {
        if (run < p.Run) return false;
        if (run == p.Run) return true;
        Rules.Reached(Rule.ZabNewRunForgotten, p.Run != 0);
        p.Run = run;
        p.State = LearnerState.Away;
        p.SentCEpoch = p.GotNewEpoch = p.Promised = p.Opened = p.StopAndWait = p.Delayed = false;
        p.Attempt = p.Match = p.Begin = p.LostBase = p.Activated = p.AckedRound = 0;
        p.Next = 1;
        p.ClearFlights();
        p.ForgetProof();
        return true;
    }

    /// <summary>No quorum spoke for so long: it leads nobody (L10, L11). Answers count, not what was sent.</summary>
    private void CheckQuorum()
    {
        long heard = S.Reached(QuorumPhase.Write, new LearnerValues(S, VoterValue.Contact, S.CountedNow));
        if (heard < S.CountedNow - _options.SilenceMicros)
        {
            Rules.Reached(Rule.ZabLeaderLostItsQuorum);
            StartLooking("no quorum is heard");
            return;
        }
        S.QuorumDeadline = Math.Min(heard, S.CountedNow) + _options.SilenceMicros + 1;
    }

    private void Heartbeat()
    {
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        if (S.Role == Role.Leader) StartRound();
        foreach (var p in S.Learners)
        {
            if (S.Role == Role.Leader && p.State is LearnerState.Streaming or LearnerState.Snapshot) SendPing(p, heartbeats: true);
            else InviteLearner(p);
        }
    }
}
