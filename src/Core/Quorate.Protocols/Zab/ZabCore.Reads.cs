using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>Supplies the protocol's messages for forwarded reads.</summary>
internal sealed class ZabReads : ReadRounds
{
    protected override ReadRequestMessage NewRequest(ulong run, long token) => new SyncRequest(run, token);

    protected override ReadReplyMessage NewReply(ulong run, long token, long index, bool granted) =>
        new SyncReply(run, token, index, granted);
}

/// <summary>
/// Linearizable reads (SYNC) and the permission to serve clients (zab.md §9 H4). A ping alone does not prove that the leader has a
/// quorum, so it carries the proof from a confirmed round.
/// </summary>
internal sealed partial class ZabCore
{
    private void StartRound() => S.Reads.StartRound(S.LastNow, S.Learners);

    /// <summary>Confirms the latest round that a quorum acknowledged: any later leader was elected after it started.</summary>
    private void ConfirmRounds()
    {
        if (S.Role != Role.Leader)
            return;
        long round = S.Reached(QuorumPhase.Write, new LearnerValues(S, VoterValue.Round, S.Round));
        if (!S.Reads.Confirm(round, S.Learners, _options.ServeWithoutLeaderMicros, ref S.MayServeUntil))
            return;
        Rules.Reached(Rule.ZabRoundConfirmed);
        if (S.Reads.AnswerConfirmed(_out))
            StartReadRound();
    }

    protected override bool QueueRead(in PendingRead read)
    {
        if (S.Reads.RefuseIfFull(read, _options.MaxPendingReads, _out))
            return false;
        bool open = S.IsEstablished;
        Mutants.Swap(Mutant.ZabReadsBeforeEstablished, ref open, true);
        Rules.Reached(Rule.ZabReadWaitsForEpoch, !open);
        return S.Reads.Enqueue(read, open, S.Commit);
    }

    protected override void StartReadRound()
    {
        if (S.Role != Role.Leader || (S.Reads.IsSaturated && !S.SoleVoter))
            return;
        StartRound();
        if (S.SoleVoter)
            ConfirmRounds();
        else
            Broadcast();
    }

    protected override void ForwardRead(long proposal)
    {
        var result = S.Reads.Forward(proposal, S.Leader, S.Run, _options.MaxPendingReads, _out);
        Rules.Reached(Rule.ZabReadForwarded, result == ForwardResult.Sent);
    }

    private void OnSyncReply(SyncReply m)
    {
        if (m.Run == S.Run)
            S.Reads.CompleteForwarded(m.Token, m.Index, m.Granted, _out);
    }
}
