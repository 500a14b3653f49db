using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>
/// Serves reads (rule 9) by querying the acceptors' last votes without requesting a promise. If a quorum reports the same ballot, its state
/// is chosen and includes every acknowledged change, so the read takes one round trip and no write. Otherwise the read runs as an identity
/// change.
/// </summary>
internal sealed partial class CasPaxosCore
{
    private void EnqueueRead(string key, long proposal)
    {
        var proposer = ProposerOf(key);
        proposer.Reads.Add((proposal, S.LastNow + _options.RequestTimeoutMicros));
        if (proposer.Round is null)
            BeginRound(key, proposer);
    }

    /// <summary>Starts a query for the waiting reads. A read never joins a running query, whose reports may predate it.</summary>
    private void BeginRound(string key, Proposer proposer)
    {
        var round = proposer.Round = new ReadRound
        {
            Token = ++S.LastToken,
            Reads = proposer.Reads,
            Deadline = S.LastNow + _options.RoundTimeoutMicros,
        };
        proposer.Reads = [];
        S.Timers.Add(new Due(round.Deadline, DueKind.Reads, key));
        SendToOthers(new RegisterQuery(key, S.Epoch.Number, round.Token));
        round.OwnMissing = S.Votes;
        if (S.Votes)
            ReportOwn(key, proposer);
    }

    private void ReportOwn(string key, Proposer proposer)
    {
        var register = RegisterOf(key);
        if (register.Ticket > S.Durable)
        {
            S.OwnWrites.Enqueue((register.Ticket, key));
            return;
        }
        proposer.Round!.OwnMissing = false;
        Reported(S.Self, key, proposer, register.Acceptor.Accepted, register.Acceptor.Value);
    }

    private void OnReport(ReplicaId from, RegisterReport m)
    {
        if (S.Proposers.TryGetValue(m.Key, out var proposer) && proposer.Round is { } round && round.Token == m.Token)
            Reported(from, m.Key, proposer, m.Accepted, m.State);
    }

    private void Reported(ReplicaId from, string key, Proposer proposer, Ballot accepted, in Payload state)
    {
        var round = proposer.Round!;
        round.Reports.Add(from, accepted, state);
        int max = 0;
        PromiseGiven agreed = default;
        foreach (var g in round.Reports.Given)
        {
            int same = 0;
            foreach (var o in round.Reports.Given)
                if (o.Accepted == g.Accepted)
                    same++;
            if (same > max)
            {
                max = same;
                agreed = g;
            }
        }
#if MUTANTS
        if (Mutants.On(Mutant.RegisterReadFromPhaseOne) && round.Reports.Count >= Quorum)
            (max, agreed) = (Quorum, new PromiseGiven(from, round.Reports.Highest, round.Reports.Value));
#endif
        if (max >= Quorum)
        {
            if (!S.Votes)
                KeepCopy(key, agreed.Accepted, agreed.Value);
            AnswerRound(key, proposer, agreed.Value);
        }
        else if (max + S.Voters - round.Reports.Count < Quorum)
            ReadByChange(key, proposer);
    }

    private void AnswerRound(string key, Proposer proposer, in Payload bytes)
    {
        var state = RegisterState.Decode(bytes);
        var result = new RegisterResult(
            state.Live ? RegisterOutcome.Done : RegisterOutcome.NotFound,
            state.Live ? state.Version : 0,
            state.Value
        ).Encode();
        foreach (var (proposal, _) in proposer.Round!.Reads)
            Answer(key, proposal, result);
        EndRound(key, proposer);
        if (key == Epoch.Key)
            Decided(bytes);
    }

    /// <summary>
    /// Runs the reads as an identity change because the reports differ. This completes any concurrent or interrupted change before a result
    /// is returned (paxos.md, bug 8).
    /// </summary>
    private void ReadByChange(string key, Proposer proposer)
    {
        var reads = proposer.Round!.Reads;
        long giveUpAt = 0;
        var proposals = new long[reads.Count];
        for (int i = 0; i < proposals.Length; i++)
        {
            proposals[i] = reads[i].Proposal;
            giveUpAt = Math.Max(giveUpAt, reads[i].GiveUpAt);
        }
        EndRound(key, proposer);
        Enqueue(new Wanted(new RegisterChange(ChangeKind.Read, key), proposals, giveUpAt, 0));
    }

    private void EndRound(string key, Proposer proposer)
    {
        S.Timers.Remove(new Due(proposer.Round!.Deadline, DueKind.Reads, key));
        proposer.Round = null;
        if (proposer.Reads.Count > 0)
            BeginRound(key, proposer);
        else if (proposer.IsIdle)
            S.Proposers.Remove(key);
    }

    /// <summary>Handles a query timeout. The reads run as a change if a quorum replied without agreeing, and otherwise retry.</summary>
    private void ReadsDue(string key)
    {
        if (!S.Proposers.TryGetValue(key, out var proposer) || proposer.Round is not { } round)
            return;
        if (round.Reports.Count >= Quorum)
            ReadByChange(key, proposer);
        else
            RetryReads(key, proposer);
    }

    private void RetryReads(string key, Proposer proposer)
    {
        foreach (var (proposal, giveUpAt) in proposer.Round!.Reads)
        {
            if (giveUpAt <= S.LastNow || S.InactiveReason is not null)
                Answer(key, proposal, AnswerKind.Busy);
            else
                proposer.Reads.Add((proposal, giveUpAt));
        }
        EndRound(key, proposer);
    }
}
