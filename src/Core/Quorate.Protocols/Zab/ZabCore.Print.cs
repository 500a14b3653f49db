using Quorate.Protocols.Leading;

namespace Quorate.Protocols.Zab;

/// <summary>Computes the fingerprint of the canonical state, by the rules in Leading/README.md.</summary>
internal sealed partial class ZabCore
{
    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        print.Add((ulong)S.Self.Value);
        print.Add(S.Accepted);
        print.Add((ulong)S.PromisedTo.Value);
        print.Add(S.PromisedToDirectory);
        print.Add(S.Activated);
        S.AddLogTo(ref print);
        print.Add((ulong)S.Phase);
        print.Add((ulong)S.Role);
        print.Add((ulong)S.Leader.Value);
        print.Add(S.Commit);
        print.Add(S.HighestAccepted);
        print.Add(S.PromisePending ? S.PromiseTicket.Value - durable.Value : 0);
        print.Add(S.ActivatedTicket > durable ? S.ActivatedTicket.Value - durable.Value : 0);
        S.Spans.AddTo(ref print, durable);
        AddDamaged(ref print);
        print.Add(S.Attempt);
        print.Add(S.Opened);
        print.Add(S.Position);
        print.Add(S.AckedMatch);
        print.Add(S.Reads.Forwarded.Count);
        print.Add((ulong)S.SuspectedLeader.Value);
        foreach (var e in S.EarlyCEpochs)
            print.Add((ulong)e.Id.Value);
        _election?.AddTo(ref print);
        ReplicaState.AddDeadlineOrder(
            ref print,
            [S.SilenceDeadline, S.InitDeadline, S.LossDeadline, S.HeartbeatDeadline, S.QuorumDeadline, S.TransferDeadline]
        );
        if (S.Learners.Length > 0 || S.Role == Role.Leader)
            AddLeader(ref print);
    }

    private void AddDamaged(ref Fingerprint print)
    {
        foreach (var d in S.Damaged)
            print.Add(d.Index);
        print.Add(S.BaseLost);
        foreach (var a in S.LossAnswers)
        {
            print.Add((ulong)a.Id.Value);
            foreach (bool had in a.Answer.Had)
                print.Add(had);
        }
    }

    private void AddLeader(ref Fingerprint print)
    {
        print.Add(S.EpochChosen);
        print.Add(S.EpochStart);
        print.Add(S.Counter);
        print.Add(S.Round - S.Reads.Confirmed);
        print.Add((ulong)S.Successor.Value);
        print.Add(S.ChangeIndex);
        S.Reads.AddPendingTo(ref print);
        foreach (var p in S.Learners)
        {
            print.Add((ulong)p.Id.Value);
            print.Add((ulong)p.State);
            print.Add(p.SentCEpoch);
            print.Add(p.Promised);
            print.Add(p.Attempt);
            print.Add(p.Match);
            print.Add(p.Next);
            print.Add(p.Opened);
            print.Add(p.StopAndWait);
            print.Add(p.Delayed);
            print.Add(p.Flights.Count);
            print.Add(p.Activated);
            print.Add(p.AckedRound - S.Reads.Confirmed);
            print.Add(p.Leaving);
        }
    }
}
