using Quorate.Protocols.Leading;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>Computes the fingerprint of the canonical state, by the rules in Leading/README.md.</summary>
internal sealed partial class MultiPaxosCore
{
    public void AddTo(ref Fingerprint print, Instant now, Ticket durable)
    {
        print.Add((ulong)S.Self.Value);
        print.Add(S.Promised.Term);
        print.Add(S.SeenRound - S.Promised.Round);
        print.Add(S.ActiveConfigSlot);
        S.AddLogTo(ref print);
        print.Add((ulong)S.Role);
        print.Add((ulong)S.Leader.Value);
        print.Add(S.Chosen);
        print.Add(S.PromisePending ? S.PromiseTicket.Value - durable.Value : 0);
        S.Spans.AddTo(ref print, durable);
        foreach (var d in S.Damaged)
            print.Add(d.Index);
        print.Add(S.BaseLost);
        print.Add(S.LeaderSuspected);
        print.Add(S.Reads.Forwarded.Count);
        print.Add(S.LastNow < S.LeasedUntil);
        ReplicaState.AddDeadlineOrder(ref print, [S.ElectionDeadline, S.HeartbeatDeadline, S.QuorumDeadline, S.TransferDeadline]);
        print.Add(S.CountedNow - S.LeaderContactAt < _options.ElectionTimeoutMicros);
        if (S.Role is Role.PreCandidate or Role.Candidate)
            AddCandidate(ref print);
        if (S.Role == Role.Leader)
            AddLeader(ref print);
    }

    private void AddCandidate(ref Fingerprint print)
    {
        foreach (var a in S.Answers)
        {
            print.Add((ulong)a.Id.Value);
            print.Add(a.Granted);
            print.Add(a.Chosen);
        }
        foreach (var r in S.Reports)
        {
            print.Add((ulong)r.From.Value);
            print.Add(r.Chosen.Index);
            foreach (var run in r.Runs)
            {
                print.Add(run.Last);
                print.Add(run.Ballot);
                print.Add(run.Lost);
            }
        }
        foreach (var c in S.Choices)
        {
            print.Add(c.Last);
            print.Add(c.Ballot);
            print.Add((ulong)c.Holder.Value);
        }
        print.Add(S.ChoicesTaken);
        print.Add((ulong)S.Fetching.From.Value);
        print.Add(S.Fetching.First);
    }

    private void AddLeader(ref Fingerprint print)
    {
        print.Add(S.LastProposed);
        print.Add(S.TermStart);
        print.Add(S.StopAt);
        print.Add(S.Connected);
        print.Add(S.Round - S.Reads.Confirmed);
        print.Add((ulong)S.TransferTarget.Value);
        print.Add(S.TransferSent);
        print.Add(HoldsLease);
        S.Reads.AddPendingTo(ref print);
        foreach (var p in S.Peers)
        {
            print.Add((ulong)p.Id.Value);
            print.Add((ulong)p.State);
            print.Add(p.Match);
            print.Add(p.Next);
            print.Add(p.Delayed);
            print.Add(p.Flights.Count);
            print.Add(p.ActiveConfigSlot);
            print.Add(p.AckedRound - S.Reads.Confirmed);
        }
    }
}
