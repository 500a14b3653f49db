using Quorate.Protocols.Paxos;

namespace Quorate.Protocols.CasPaxos;

/// <summary>The proposer role: runs one change per register at a time, in two phases, or in one with a cached ballot (CAS §2.2).</summary>
internal sealed partial class CasPaxosCore
{
    private Proposer ProposerOf(string key)
    {
        if (!S.Proposers.TryGetValue(key, out var proposer))
            S.Proposers.Add(key, proposer = new Proposer());
        return proposer;
    }

    private void Enqueue(Wanted wanted)
    {
        var proposer = ProposerOf(wanted.Change.Key);
        proposer.Queue.Enqueue(wanted);
        S.QueuedBytes += wanted.Bytes;
        if (proposer.Attempt is null)
            NextChange(wanted.Change.Key, proposer);
    }

    private void NextChange(string key, Proposer proposer)
    {
        while (proposer.Attempt is null && proposer.Queue.TryDequeue(out var wanted))
        {
            S.QueuedBytes -= wanted.Bytes;
            if (wanted.GiveUpAt <= S.LastNow)
                AnswerAll(wanted, AnswerKind.Busy);
            else
            {
                proposer.Attempt = new Attempt { Wanted = wanted, Deadline = Instant.Never };
                BeginBallot(key, proposer, proposer.Attempt);
            }
        }
        if (proposer.IsIdle)
            S.Proposers.Remove(key);
    }

    /// <summary>Starts a ballot with phase 1 (rule 1), or skips to phase 2 with a cached ballot (rule 8).</summary>
    private void BeginBallot(string key, Proposer proposer, Attempt attempt)
    {
        attempt.Ballots++;
        attempt.Promises = new PromiseTally();
        attempt.Votes.Clear();
        attempt.Conflicts.Clear();
        attempt.OwnTicket = Ticket.None;
        var register = RegisterOf(key);
        if (TakeNext(proposer, register, attempt) is { } next)
        {
            attempt.Ballot = next.Ballot;
            proposer.RoundSeen = Math.Max(proposer.RoundSeen, next.Ballot.Round);
            ProposeState(key, proposer, attempt, next.State);
            return;
        }
        long round = Math.Max(S.Ages.Floor, Math.Max(register.Acceptor.Promised.Round, proposer.RoundSeen));
        Mutants.Swap(Mutant.PaxosBallotReusedAfterRestart, ref round, proposer.RoundSeen);
        var ballot = Above(round);
        if (ballot.IsNone)
        {
            OnRoundsExhausted();
            AbandonBallot(key, proposer, attempt);
            return;
        }
        attempt.Ballot = ballot;
        attempt.Phase = ProposerPhase.Preparing;
        proposer.RoundSeen = attempt.Ballot.Round;
        SetDeadline(key, attempt, S.LastNow + _options.RoundTimeoutMicros);
        if (register.Acceptor.MayPromise(attempt.Ballot))
        {
            Promise(key, register, attempt.Ballot);
            AwaitOwn(key, attempt, register.Ticket);
        }
        // Sent after the local promise is durable, so that no ballot is reused (paxos.md §2).
        SendToOthers(new RegisterPrepare(key, attempt.Ballot, S.Ages.Age), attempt.OwnTicket);
    }

    /// <summary>
    /// Rule 8: takes the cached ballot if it is still valid. It is removed before use, because a ballot must never be sent with two
    /// different states, whatever happened to the first (paxos.md, bug 2).
    /// </summary>
    private NextBallot? TakeNext(Proposer proposer, Register register, Attempt attempt)
    {
        if (proposer.Next is not { } next)
            return null;
#if MUTANTS
        if (Mutants.On(Mutant.RegisterCacheKeptOnFailure))
            return attempt.Wanted.Confirms || attempt.Ballots > 1 ? null : next;
        if (Mutants.On(Mutant.RegisterCacheKeptOverCollection))
        {
            proposer.Next = null;
            return attempt.Wanted.Confirms ? null : next;
        }
#endif
        proposer.Next = null;
        return register.Acceptor.Promised == next.Ballot && next.Ticket <= S.Durable && !attempt.Wanted.Confirms ? next : null;
    }

    /// <summary>Rule 3: counts a promise and starts phase 2 when a quorum has promised.</summary>
    private void OnPromise(ReplicaId from, string key, Ballot ballot, Ballot accepted, in Payload state)
    {
        if (!S.Proposers.TryGetValue(key, out var proposer) || proposer.Attempt is not { Phase: ProposerPhase.Preparing } attempt)
            return;
        bool counts = ballot == attempt.Ballot;
        Mutants.Swap(Mutant.PaxosStalePromiseCounted, ref counts, ballot.Owner == S.Self);
        if (!counts)
            return; // for another ballot or from an earlier run (paxos.md, bug 6)
        attempt.Promises.Add(from, accepted, state);
        if (attempt.Promises.Count >= Quorum)
            ProposeState(key, proposer, attempt, attempt.Promises.Value);
    }

    private void ProposeState(string key, Proposer proposer, Attempt attempt, in Payload current)
    {
        if (attempt.FirstVersion == 0)
            attempt.FirstVersion = attempt.Ballot.Number;
        (attempt.State, attempt.Result) = Evaluate(attempt, current);
#if MUTANTS
        bool skips =
            (Mutants.On(Mutant.RegisterReadFromPhaseOne) && attempt.Wanted.Change.Kind == ChangeKind.Read)
            || (Mutants.On(Mutant.RegisterRefusedFromPhaseOne) && attempt.Result?.Outcome == RegisterOutcome.Refused);
        if (skips && !attempt.Wanted.Confirms)
        {
            Finish(key, proposer, attempt);
            return;
        }
#endif
        attempt.Phase = ProposerPhase.Accepting;
        attempt.Next = _options.OneRoundTrip && !attempt.Wanted.Confirms ? Above(attempt.Ballot.Round) : Ballot.None;
        attempt.OwnTicket = Ticket.None;
        attempt.Votes.Clear();
        attempt.Conflicts.Clear();
        SetDeadline(key, attempt, S.LastNow + _options.RoundTimeoutMicros);
        var register = RegisterOf(key);
        if (register.Acceptor.MayAccept(attempt.Ballot))
        {
            Vote(key, register, attempt.Ballot, attempt.State, attempt.Next);
            AwaitOwn(key, attempt, register.Ticket);
        }
        else if (S.Votes)
            attempt.Conflicts.Add(S.Self);
        SendToOthers(new RegisterAccept(key, attempt.Ballot, attempt.State, attempt.Next, S.Ages.Age));
        AbandonIfNoQuorum(key, proposer, attempt);
    }

    /// <summary>Rule 5: counts a vote and finishes when enough acceptors have voted.</summary>
    private void OnVote(ReplicaId from, string key, Ballot ballot)
    {
        if (
            !S.Proposers.TryGetValue(key, out var proposer)
            || proposer.Attempt is not { Phase: ProposerPhase.Accepting } attempt
            || ballot != attempt.Ballot
        )
            return;
        attempt.Votes.Add(from);
        int enough = attempt.Wanted.Confirms ? S.Voters : Quorum;
        Mutants.Swap(Mutant.RegisterCollectedByQuorum, ref enough, Quorum);
        if (attempt.Votes.Count >= enough)
            Finish(key, proposer, attempt);
    }

    private void Finish(string key, Proposer proposer, Attempt attempt)
    {
        SetDeadline(key, attempt, Instant.Never);
        proposer.Attempt = null;
        KeepNext(proposer, attempt, RegisterOf(key));
        if (attempt.Wanted.Confirms)
            Confirmed(key, attempt);
        else if (attempt.Result is { } result)
        {
            var bytes = result.Encode();
            foreach (long proposal in attempt.Wanted.Proposals)
                Answer(key, proposal, bytes);
            if (attempt.Wanted.Decides)
                EndChange(
                    result.Outcome == RegisterOutcome.Done ? AnswerKind.Done : AnswerKind.Busy,
                    "another membership change completed first"
                );
        }
        else
            AnswerAll(attempt.Wanted, AnswerKind.Unknown);
        NextChange(key, proposer);
        if (key == Epoch.Key)
            Decided(attempt.State);
    }

    /// <summary>Rule 8: caches the ballot that was promised along with the votes.</summary>
    private void KeepNext(Proposer proposer, Attempt attempt, Register register)
    {
        if (
            attempt.Next.IsNone
            || register.Acceptor.Accepted != attempt.Ballot
            || register.Acceptor.Promised != attempt.Next
            || S.Proposers.Count > Limits.MaxCachedBallots
        )
            return;
        var durable = register.Ticket;
        Mutants.Swap(Mutant.RegisterCacheBeforeOwnVote, ref durable, Ticket.None);
        proposer.Next = new NextBallot(attempt.Next, attempt.State, durable);
    }

    /// <summary>Rule 6: counts a rejection and abandons the ballot if the remaining acceptors cannot form a quorum.</summary>
    private void OnConflict(ReplicaId from, RegisterConflict m)
    {
        if (!S.Proposers.TryGetValue(m.Key, out var proposer) || EpochOf(m.Promised) > S.Epoch.Number)
            return;
        proposer.RoundSeen = Math.Max(proposer.RoundSeen, m.Promised.Round);
        if (proposer.Attempt is not { Phase: ProposerPhase.Preparing or ProposerPhase.Accepting } attempt || m.Ballot != attempt.Ballot)
            return;
        attempt.Conflicts.Add(from);
        AbandonIfNoQuorum(m.Key, proposer, attempt);
    }

    private void AbandonIfNoQuorum(string key, Proposer proposer, Attempt attempt)
    {
        int needed = attempt.Wanted.Confirms && attempt.Phase == ProposerPhase.Accepting ? S.Voters : Quorum;
        if (attempt.Phase is ProposerPhase.Preparing or ProposerPhase.Accepting && S.Voters - attempt.Conflicts.Count < needed)
            AbandonBallot(key, proposer, attempt);
    }

    /// <summary>Retries after a randomized exponential backoff (paxos.md §4.8), or gives up if the request has timed out.</summary>
    private void AbandonBallot(string key, Proposer proposer, Attempt attempt)
    {
        attempt.OwnTicket = Ticket.None;
        if (attempt.Wanted.GiveUpAt <= S.LastNow)
        {
            GiveUp(key, proposer, attempt);
            return;
        }
        attempt.Phase = ProposerPhase.Waiting;
        attempt.Backoff = Math.Clamp(attempt.Backoff * 2, _options.BackoffMinMicros, _options.BackoffMaxMicros);
        SetDeadline(key, attempt, S.LastNow + S.Rng.Below(attempt.Backoff));
    }

    private void AttemptDue(string key)
    {
        if (!S.Proposers.TryGetValue(key, out var proposer) || proposer.Attempt is not { } attempt)
            return;
        attempt.Deadline = Instant.Never; // the caller already removed the timer
        if (attempt.Phase != ProposerPhase.Waiting)
            AbandonBallot(key, proposer, attempt);
        else if (attempt.Wanted.GiveUpAt <= S.LastNow)
            GiveUp(key, proposer, attempt);
        else
            BeginBallot(key, proposer, attempt);
    }

    /// <summary>Rule 7: fails a change. If it was ever proposed, it may have taken effect, so the result is Unknown.</summary>
    private void GiveUp(string key, Proposer proposer, Attempt attempt)
    {
        SetDeadline(key, attempt, Instant.Never);
        proposer.Attempt = null;
        AnswerAll(
            attempt.Wanted,
            attempt.FirstVersion == 0 || attempt.Wanted.Change.Kind == ChangeKind.Read ? AnswerKind.Busy : AnswerKind.Unknown
        );
        NextChange(key, proposer);
    }

    private void AnswerAll(Wanted wanted, AnswerKind answer)
    {
        foreach (long proposal in wanted.Proposals)
            Answer(wanted.Change.Key, proposal, answer);
        if (wanted.Confirms && S.Collecting is { Step: CollectStep.Confirm } c && c.Key == wanted.Change.Key)
            CollectFailed();
        if (wanted.Decides)
            EndChange(answer, answer == AnswerKind.Busy ? "no majority answered in time" : null);
    }

    /// <summary>Reports a result. Proposal number 0 is reserved for the reads of a rescan.</summary>
    private void Answer(string key, long proposal, in Payload result)
    {
        if (proposal == 0)
            RescanRead(key, done: true);
        else
            _out.AnswerValue(proposal, result);
    }

    private void Answer(string key, long proposal, AnswerKind answer)
    {
        if (proposal == 0)
            RescanRead(key, done: false);
        else
            _out.Answer(proposal, answer);
    }

    private void SetDeadline(string key, Attempt attempt, long micros)
    {
        if (attempt.Deadline != Instant.Never)
            S.Timers.Remove(new Due(attempt.Deadline, DueKind.Attempt, key));
        attempt.Deadline = micros;
        if (micros != Instant.Never)
            S.Timers.Add(new Due(micros, DueKind.Attempt, key));
    }

    // ---- Local promises and votes, which count once they are durable

    private void AwaitOwn(string key, Attempt attempt, Ticket ticket)
    {
        attempt.OwnTicket = ticket;
        S.OwnWrites.Enqueue((ticket, key));
    }

    private void OwnWriteDurable(string key, Ticket ticket)
    {
        if (!S.Proposers.TryGetValue(key, out var proposer))
            return;
        if (S.Votes && proposer.Attempt is { } attempt && attempt.OwnTicket == ticket)
        {
            attempt.OwnTicket = Ticket.None;
            var acceptor = RegisterOf(key).Acceptor;
            if (attempt.Phase == ProposerPhase.Accepting)
                OnVote(S.Self, key, attempt.Ballot);
            // If a higher ballot intervened, the last vote could be above this ballot.
            else if (acceptor.Promised == attempt.Ballot)
                OnPromise(S.Self, key, attempt.Ballot, acceptor.Accepted, acceptor.Value);
        }
        if (proposer.Round is { OwnMissing: true })
            ReportOwn(key, proposer);
    }
}
