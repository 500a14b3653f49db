using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Raft;

/// <summary>Supplies the protocol's messages for forwarded reads.</summary>
internal sealed class RaftReads : ReadRounds
{
    protected override ReadRequestMessage NewRequest(ulong run, long token) => new ReadIndex(run, token);

    protected override ReadReplyMessage NewReply(ulong run, long token, long index, bool granted) =>
        new ReadIndexReply(run, token, index, granted);
}

/// <summary>Linearizable reads and the permission to serve clients (T §6.4; raft.md §8; sessions.md §6.2).</summary>
internal sealed partial class RaftCore
{
    private void StartRound() => S.Reads.StartRound(S.LastNow, S.Peers);

    /// <summary>Confirms the latest round that a majority acknowledged: no higher term had a leader when it started.</summary>
    private void ConfirmRounds()
    {
        if (S.Role != Role.Leader)
            return;
        long round = Majorities.Reached(S.Configuration, new PeerValues(S, VoterValue.Round, S.Round));
        if (!S.Reads.Confirm(round, S.Peers, _options.ServeWithoutLeaderMicros, ref S.MayServeUntil))
            return;
        Rules.Reached(Rule.RoundConfirmed);
        if (S.Reads.AnswerConfirmed(_out))
            StartReadRound();
    }

    protected override bool QueueRead(in PendingRead read)
    {
        if (S.Reads.RefuseIfFull(read, _options.MaxPendingReads, _out))
            return false;
        bool open = S.TermIsOpen;
        Mutants.Swap(Mutant.ReadIndexBeforeOwnTerm, ref open, true);
        Rules.Reached(Rule.ReadWaitsForOpenTerm, !open);
        return S.Reads.Enqueue(read, open, S.Commit);
    }

    protected override void StartReadRound()
    {
        if (S.Role != Role.Leader)
            return;
        if (S.SoleVoter)
        {
            StartRound();
            ConfirmRounds();
            return;
        }
        Rules.Reached(Rule.ReadsJoinTheNextRound, S.Reads.IsSaturated);
        if (S.Reads.IsSaturated)
            return;
        StartRound();
        Broadcast();
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros; // the round reached every peer, so it counts as a heartbeat
    }

    protected override void ForwardRead(long proposal)
    {
        var result = S.Reads.Forward(proposal, S.LeaderSuspected ? ReplicaId.None : S.Leader, S.Run, _options.MaxPendingReads, _out);
        Rules.Reached(Rule.ReadRefusedWithoutLeader, result == ForwardResult.Refused);
        Rules.Reached(Rule.ReadForwarded, result == ForwardResult.Sent);
    }

    private void OnReadIndexReply(ReadIndexReply m)
    {
        if (m.Run != S.Run)
            return;
        Rules.Reached(Rule.ForwardedReadAnswered, m.Granted);
        S.Reads.CompleteForwarded(m.Token, m.Index, m.Granted, _out);
    }
}
