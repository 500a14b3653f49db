using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>Supplies the protocol's messages for forwarded reads.</summary>
internal sealed class PrimaryBackupReads : ReadRounds
{
    protected override ReadRequestMessage NewRequest(ulong run, long token) => new ReadIndex(run, token);

    protected override ReadReplyMessage NewReply(ulong run, long token, long index, bool granted) =>
        new ReadIndexReply(run, token, index, granted);
}

/// <summary>Linearizable reads, from the lease while it is valid and otherwise from a round (§5.2, §5.3).</summary>
internal sealed partial class PrimaryBackupCore
{
    public bool HoldsLease => HoldsLeaseAt(S.LastNow);

    /// <summary>
    /// Returns whether every replica that could take over has promised not to do so at this time on the primary's clock. The primary
    /// gives up its lease when it asks to resign.
    /// </summary>
    public bool HoldsLeaseAt(long now)
    {
        if (!S.IsPrimary || S.IsResigning)
            return false;
        long lease = _options.PrimaryLease;
        Mutants.Swap(Mutant.LeaseWithoutBound, ref lease, _options.LeaseMicros * 2);
        foreach (var p in S.Peers)
            if (p.Electable && (p.AckedRound == 0 || now >= p.LeaseFrom + lease))
                return false;
        return true;
    }

    private void StartRound() => S.Reads.StartRound(S.LastNow, S.Peers);

    /// <summary>Records a peer's acknowledgment of a round. The lease runs from the round's start, not from the reply (race 12).</summary>
    private void TakeEcho(PeerProgress p, long round)
    {
        if (round <= p.AckedRound || round > S.Round)
            return;
        p.AckedRound = round;
        if (!S.Reads.TryGetStart(round, out long from))
            return;
        Mutants.Swap(Mutant.LeaseFromReceipt, ref from, S.LastNow);
        p.LeaseFrom = from;
    }

    /// <summary>Confirms the latest round that every electable replica acknowledged: none had taken over when it started (§5.3).</summary>
    private void ConfirmRounds()
    {
        if (!S.IsPrimary || S.IsResigning)
            return;
        long round = S.Round;
        foreach (var p in S.Peers)
            if (p.Electable)
                round = Math.Min(round, p.AckedRound);
        Mutants.Run(Mutant.OneEchoIsEnough, () => round = S.Peers.Select(static p => p.AckedRound).Append(round).Max());
        if (!S.Reads.Confirm(round, S.Peers, _options.ServeWithoutLeaderMicros, ref S.MayServeUntil))
            return;
        if (S.Reads.AnswerConfirmed(_out))
            StartReadRound();
    }

    protected override bool QueueRead(in PendingRead read)
    {
        if (S.Reads.RefuseIfFull(read, S.IsResigning ? 0 : _options.MaxPendingReads, _out))
            return false; // a resigning primary takes none
        bool open = S.TermIsOpen; // race 10
        Mutants.Swap(Mutant.ReadsBeforeTakeover, ref open, true);
        Rules.Reached(Rule.BackupReadWaited, !open);
        Rules.Reached(Rule.BackupReadByLease, open && HoldsLease);
        Rules.Reached(Rule.BackupReadByRound, open && !HoldsLease);
        if (!open || !HoldsLease)
            return S.Reads.Enqueue(read, open, S.Commit);
        S.Reads.Answer(read, S.Commit, _out);
        return false;
    }

    protected override void StartReadRound()
    {
        if (!S.IsPrimary || S.Reads.IsSaturated)
            return;
        StartRound();
        Broadcast();
        ConfirmRounds();
    }

    protected override void ForwardRead(long proposal)
    {
        bool known = S.Role != ReplicaRole.Unregistered && S.View.Primary.Id != S.Self.Id;
        S.Reads.Forward(proposal, known ? S.View.Primary.Id : ReplicaId.None, S.Self.Run, _options.MaxPendingReads, _out);
    }

    private void OnReadIndexReply(ReadIndexReply m)
    {
        if (m.Run == S.Self.Run)
            S.Reads.CompleteForwarded(m.Token, m.Index, m.Granted, _out);
    }
}
