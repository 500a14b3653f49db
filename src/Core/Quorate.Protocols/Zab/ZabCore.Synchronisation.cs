using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>
/// Phase 2 at the leader (zab.md §1.5 L4, L5; §1.6). Once a quorum has promised its epoch, the leader sends each learner the missing
/// history, followed by the epoch's first entry. When a quorum holds that entry, the whole history is committed.
/// </summary>
internal sealed partial class ZabCore
{
    /// <summary>Becomes the leader once a quorum has promised (L3). Its own ACK-E counts when its epoch and log are durable.</summary>
    private void LeadIfPromised()
    {
        if (
            !S.EpochChosen
            || S.Role != Role.Candidate
            || S.PromisePending
            || S.Reached(QuorumPhase.Election, new LearnerValues(S, VoterValue.Promised, 1)) < 1
        )
            return;
        Rules.Reached(Rule.ZabElected);
        S.Phase = ZabPhase.Synchronisation;
        S.Role = Role.Leader;
        S.Leader = S.Self;
        S.InitDeadline = Instant.Never;
        S.TermsWithoutLeader = 0;
        S.Reads.BeginLeadership();
        S.ChangeIndex = S.Outgoing is null ? 0 : S.Latest.Index; // an inherited change commits with the epoch and then completes as usual
        _out.Log("leads epoch", (long)S.Accepted);
        OpenEpoch();
        _election!.OnLeaderFound(S.Self, S.Accepted, S.End);
    }

    /// <summary>
    /// Appends NEWLEADER as the entry ⟨e', 0⟩. It follows the whole history, so it also serves as currentEpoch
    /// (docs/internals/decisions/0031). In ZAB every new epoch raises the zxid epoch, even with a single voter (zab.md §9 H1, H2).
    /// </summary>
    private void OpenEpoch()
    {
        S.EpochStart = S.Log.Last + 1;
        AppendEntry(new Entry(EntryKind.TermOpened, Payload.Of([1])));
        PersistBatch(S.EpochStart, S.Accepted);
        StartRound();
        foreach (var p in S.Learners)
        {
            if (p.State == LearnerState.Waiting)
                p.State = LearnerState.Streaming;
            InviteLearner(p);
        }
    }

    /// <summary>Sends a learner the next message that it needs: an invitation, NEWEPOCH, or the continuation of its stream.</summary>
    private void InviteLearner(LearnerProgress p)
    {
        if (S.Role == Role.Candidate)
        {
            // NEWEPOCH and ACK-E wait for a disk, so the invitation and its reply show that both members are alive.
            if (p.IsVoter || p.State != LearnerState.Away)
                _out.Send(p.Id, new Call(S.End));
            if (p.State == LearnerState.Away && p.SentCEpoch && S.EpochChosen && !S.PromisePending)
                SendNewEpoch(p);
        }
        else if (p.State == LearnerState.Away)
            SendNewEpoch(p);
        else
        {
            SendEntries(p);
            if (p.RoundSent < S.Round)
                SendPing(p, heartbeats: false);
        }
    }

    /// <summary>
    /// Chooses where a learner's stream starts and adds the learner in the same step, so that no proposal falls in between (L4,
    /// ZOOKEEPER-962). DIFF, TRUNC and SNAP are one rule: start after the last common entry, or send a snapshot if that was compacted.
    /// </summary>
    private void OpenStream(LearnerProgress p, AckEpoch m)
    {
        // The last stream lost a message, so send one at a time until one is acknowledged.
        p.StopAndWait = p.State is LearnerState.Streaming && S.Role == Role.Leader;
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

    /// <summary>
    /// Returns the end of the longest common prefix. An equal index and epoch imply equal logs up to there. Before the ranges that the
    /// learner reported, only its committed entries are known to match, because every leader has them.
    /// </summary>
    private long LastCommonIndex(AckEpoch m)
    {
        long at = Math.Min(m.Whole, S.Log.Last);
        for (int run = m.Runs.Length - 1; run >= 0 && at > m.Committed; run--)
        {
            while (at >= m.Runs[run].First && at > m.Committed)
            {
                if (!S.Log.TryTermOf(at, out ulong own))
                    return at; // before the start of the local log
                if (own == m.Runs[run].Epoch)
                    return at;
                at = at == S.Log.BeginIndex ? at - 1 : Math.Max(S.Log.FirstOfTermAt(at), m.Runs[run].First) - 1;
            }
        }
        return Math.Min(m.Committed, S.Log.Last);
    }

    /// <summary>Records contact with the sender. Returns null unless it is the latest run of a configured member and directory.</summary>
    private LearnerProgress? AcceptSender(in Sender from, ulong run, long sentMicros)
    {
        if (S.Learner(from.Id) is not { } p || p.Directory != from.Directory || !TrackRun(p, run))
            return null;
        p.RecordContact(from, S.CountedNow, sentMicros);
        return p;
    }

    /// <summary>
    /// Discards a learner's acknowledgments when it has restarted, because its disk may have lost entries (storage.md §2.4). Returns false
    /// if the message is from an earlier run.
    /// </summary>
    private static bool TrackRun(LearnerProgress p, ulong run)
    {
        if (run < p.Run)
            return false;
        if (run == p.Run)
            return true;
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

    /// <summary>Steps down if no quorum has replied within the silence timeout (L10, L11).</summary>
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
        if (S.Role == Role.Leader)
            StartRound();
        foreach (var p in S.Learners)
        {
            if (S.Role == Role.Leader && p.State is LearnerState.Streaming or LearnerState.Snapshot)
                SendPing(p, heartbeats: true);
            else
                InviteLearner(p);
        }
    }
}
