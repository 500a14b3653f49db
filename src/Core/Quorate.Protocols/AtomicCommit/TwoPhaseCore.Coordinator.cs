namespace Quorate.Protocols.AtomicCommit;

/// <summary>The coordinator role: collects votes, decides once, and resends a commit until it is fully acknowledged (§2.1).</summary>
internal sealed partial class TwoPhaseCore
{
    /// <summary>Rule 1: validates a commit request and asks the participants to vote.</summary>
    private protected override void BeginVote(long proposal, CommitRequest request)
    {
        var id = request.Id;
        if (request.Validate(S.Self, S.Configuration) is { } reason)
            _out.Answer(proposal, AnswerKind.Refused, reason: reason);
        else if (id.Run != S.Run || S.Coordinated.ContainsKey(id))
            _out.Answer(proposal, AnswerKind.Unknown, reason: $"{id} may have been decided before");
        else if (request.Participants.Length == 0)
            _out.Answer(proposal, AnswerKind.Done);
        else
        {
            var members = request.Participants.Distinct().Order().ToArray();
            var t = new CoordinatorTransaction
            {
                Id = id,
                Participants = members,
                Votes = new Vote[members.Length],
                Proposal = proposal,
            };
            t.GiveUpAt = _now + _options.VoteMicros;
            S.Coordinated.Add(id, t);
            RequestVotes(t);
        }
    }

    private void RequestVotes(CoordinatorTransaction t)
    {
        for (int i = 0; i < t.Participants.Length; i++)
            if (t.Votes[i] == Vote.None)
                Send(t.Participants[i], new Prepare(t.Id, t.Participants));
        Arm(t, Math.Min(t.GiveUpAt, _now + _options.RepeatMicros));
    }

    /// <summary>Rule 3: counts the first vote received from each participant.</summary>
    private void OnVoted(ReplicaId from, Voted m)
    {
        // A participant in doubt will send an inquiry.
        if (!S.Coordinated.TryGetValue(m.Id, out var t) || t.Phase != CoordinatorPhase.Collecting)
            return;
        int at = Array.IndexOf(t.Participants, from);
        Mutants.Swap(Mutant.CommitVotesCountedTwice, ref at, Array.IndexOf(t.Votes, Vote.None), when: at >= 0 && t.Votes[at] != Vote.None);
        if (at < 0 || t.Votes[at] != Vote.None)
            return;
        if (m.Vote == Vote.No)
        {
            Abort(t, $"resource {from.Value} cannot commit its part");
            return;
        }
        t.Votes[at] = m.Vote;
        if (!t.Votes.Contains(Vote.None))
            Decide(t);
    }

    /// <summary>Rule 4: decides to commit. Read-only participants drop out, and no record is written if none remain.</summary>
    private void Decide(CoordinatorTransaction t)
    {
        t.Participants = [.. t.Participants.Where((_, i) => t.Votes[i] == Vote.Yes)];
        t.Votes = [];
        if (t.Participants.Length == 0)
        {
            _out.Answer(t.Proposal, AnswerKind.Done);
            Drop(t);
            return;
        }
        t.Phase = CoordinatorPhase.Deciding;
        t.Ticket = Write(t);
        Arm(t, Instant.Never);
#if MUTANTS
        if (Mutants.On(Mutant.CommitToldBeforeDisk))
        {
            Announce(t);
            return;
        }
#endif
        S.Deciding.Enqueue(t.Id);
    }

    /// <summary>Rule 5: notifies the client and the participants once the decision is durable.</summary>
    private void Announce(CoordinatorTransaction t)
    {
        t.Phase = CoordinatorPhase.Committed;
        _out.Answer(t.Proposal, AnswerKind.Done);
        SendCommit(t);
    }

    private void SendCommit(CoordinatorTransaction t)
    {
        foreach (var p in t.Participants)
            Send(p, new Decision(t.Id, true));
        Arm(t, _now + _options.RepeatMicros);
    }

    /// <summary>Rule 6: aborts without a record or acknowledgments. A participant that misses the abort learns it by rule 8.</summary>
    private void Abort(CoordinatorTransaction t, string reason)
    {
        _out.Answer(t.Proposal, AnswerKind.Refused, reason: reason);
        foreach (var p in t.Participants)
            Send(p, new Decision(t.Id, false));
        Drop(t);
    }

    /// <summary>Rule 7: forgets a commit once it is durable at all participants.</summary>
    private void OnAcknowledged(ReplicaId from, TransactionId id)
    {
        if (!S.Coordinated.TryGetValue(id, out var t) || t.Phase != CoordinatorPhase.Committed)
            return;
        t.Participants = [.. t.Participants.Where(p => p != from)];
        Mutants.Run(Mutant.CommitForgottenByFirst, () => t.Participants = []);
        if (t.Participants.Length > 0)
            return;
        Close(RecordKind.Ended, id, t.Record);
        Drop(t);
    }

    /// <summary>
    /// Rule 8, presumed abort: every commit has a record, so an unknown transaction either did not commit or was acknowledged by all
    /// participants.
    /// </summary>
    private void OnInquiryAsCoordinator(ReplicaId from, TransactionId id)
    {
        if (S.Coordinated.TryGetValue(id, out var t))
        {
            if (t.Phase == CoordinatorPhase.Committed)
                Send(from, new Decision(id, true));
        }
        else if (!S.RecordsLost || id.Run == S.Run)
            Send(from, new Decision(id, false));
    }

    private void CoordinatorDue(CoordinatorTransaction t)
    {
        if (t.Phase == CoordinatorPhase.Committed)
            SendCommit(t);
        else if (t.GiveUpAt <= _now)
            Abort(t, $"resource {t.Participants[Array.IndexOf(t.Votes, Vote.None)].Value} did not answer in time");
        else
            RequestVotes(t);
    }

    private void Drop(CoordinatorTransaction t)
    {
        Arm(t, Instant.Never);
        S.Coordinated.Remove(t.Id);
    }
}
