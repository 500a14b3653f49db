using Quorate.Protocols.Leading;
using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>Supplies the protocol's messages for forwarded reads.</summary>
internal sealed class MultiPaxosReads : ReadRounds
{
    protected override ReadRequestMessage NewRequest(ulong run, long token) => new ReadIndex(run, token);

    protected override ReadReplyMessage NewReply(ulong run, long token, long index, bool granted) =>
        new ReadIndexReply(run, token, index, granted);
}

/// <summary>Linearizable reads and the permission to serve clients, from rounds or a lease (paxos.md §4.6; sessions.md §6.2).</summary>
internal sealed partial class MultiPaxosCore
{
    private bool HoldsLease => HoldsLeaseAt(new Instant(S.LastNow, 0));

    /// <summary>Returns whether the leader may answer reads at this time without a round.</summary>
    public bool HoldsLeaseAt(Instant now) => S.Role == Role.Leader && !S.LeaseGivenUp && now.Micros < S.LeaseEnd;

    private void StartRound() => S.Reads.StartRound(S.LastNow, S.Peers);

    /// <summary>Records a peer's acknowledgment of a round, and the lease that it granted.</summary>
    private void TakeRound(PeerProgress p, Accepted m)
    {
        p.AckedRound = Math.Max(p.AckedRound, m.Round);
        if (m.LeaseMicros == 0 || !S.Reads.TryGetStart(m.Round, out long start))
            return;

        // Measure from the start of the round, before the peer received it, and subtract the drift of both clocks.
        long counted =
            m.LeaseMicros
            - m.LeaseMicros / 1_000_000 * 2 * _options.ClockDriftPpm
            - m.LeaseMicros % 1_000_000 * 2 * _options.ClockDriftPpm / 1_000_000;
        Mutants.Swap(Mutant.SlotsLeaseWithoutBound, ref counted, m.LeaseMicros);
        Mutants.Swap(Mutant.SlotsLeaseFromReply, ref p.LeaseEnd, S.LastNow + counted);
        p.LeaseEnd = Math.Max(p.LeaseEnd, start + counted);
    }

    /// <summary>
    /// Confirms the latest round that a write quorum acknowledged. That quorum intersects every election quorum, so no higher ballot had
    /// a leader when the round started (paxos.md §4.6.1).
    /// </summary>
    private void ConfirmRounds()
    {
        if (S.Role != Role.Leader)
            return;
        if (_options.LeaseMicros > 0 && !S.LeaseGivenUp)
            S.LeaseEnd = QuorumSystem.Reached(S.Configuration, WritePhase, new PeerValues(S, VoterValue.LeaseEnd, long.MaxValue));
        long round = QuorumSystem.Reached(S.Configuration, WritePhase, new PeerValues(S, VoterValue.Round, S.Round));
        if (!S.Reads.Confirm(round, S.Peers, _options.ServeWithoutLeaderMicros, ref S.MayServeUntil))
            return;
        Rules.Reached(Rule.RoundAnsweredByAQuorum);
        if (S.Reads.AnswerConfirmed(_out))
            StartReadRound();
    }

    protected override bool QueueRead(in PendingRead read)
    {
        if (S.Reads.RefuseIfFull(read, _options.MaxPendingReads, _out))
            return false;
        bool open = S.TermIsOpen; // every inherited slot is chosen (paxos.md §4.3.7, bug 23)
        Mutants.Swap(Mutant.SlotsReadBeforeOpen, ref open, true);
        Rules.Reached(Rule.ReadWaitsForTheInherited, !open);
        if (!open || !HoldsLease)
            return S.Reads.Enqueue(read, open, S.Chosen);
        Rules.Reached(Rule.ReadByLease);
        S.Reads.Answer(read, S.Chosen, _out);
        return false;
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
        var result = S.Reads.Forward(
            proposal,
            S.LeaderSuspected ? ReplicaId.None : S.Leader,
            S.Incarnation,
            _options.MaxPendingReads,
            _out
        );
        Rules.Reached(Rule.ReadAskedOfTheLeader, result == ForwardResult.Sent);
    }

    private void OnReadIndexReply(ReadIndexReply m)
    {
        if (m.Run == S.Incarnation)
            S.Reads.CompleteForwarded(m.Token, m.Index, m.Granted, _out);
    }
}
