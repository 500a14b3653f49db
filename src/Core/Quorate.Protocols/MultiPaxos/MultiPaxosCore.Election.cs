using Quorate.Protocols.Quorums;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>
/// Decides when a replica becomes a candidate: when it has lost its leader and can reach quorums of both phases
/// (paxos.md §4.3.1, §4.8, §7.10). Its log does not matter, because phase 1 fetches what it lacks, so any well-connected replica can lead.
/// </summary>
internal sealed partial class MultiPaxosCore
{
    // ---- Timers and roles

    /// <summary>
    /// Resets the election timer to a random timeout. Non-voters have no timer. A replica with low disk space or damaged entries waits
    /// longer, so that others campaign first.
    /// </summary>
    private void ArmElection(long min = -1)
    {
        if (min < 0)
            min = _options.ElectionTimeoutMicros;
        min += S.ElectionBackoff;
        if (S.LogSpaceLow || S.Damaged.Count > 0)
            min += _options.ElectionSpreadMicros;
        S.ElectionDeadline = S.SelfVotes ? S.CountedNow + min + S.Rng.Below(_options.ElectionSpreadMicros) : Instant.Never;
    }

    /// <summary>Backs off after a failed ballot. The random range doubles, so that candidates do not duel forever.</summary>
    private void ArmBackoff()
    {
        if (!S.SelfVotes)
            return;
        Rules.Reached(Rule.BallotBackedOff);
        long width = Math.Min(_options.BackoffMaxMicros, _options.BackoffMinMicros << Math.Min(S.LostBallots, 20));
        S.LostBallots++;
        S.ElectionDeadline = S.CountedNow + _options.HintStaggerMicros + S.ElectionBackoff + S.Rng.Below(width);
    }

    /// <summary>
    /// Delays the election just long enough for another candidate to finish. A full reset would let a candidate that keeps failing block
    /// the only replica that can reach a quorum.
    /// </summary>
    private void YieldToCandidate()
    {
        long min = S.CountedNow + _options.ElectionTimeoutMicros / 2 + S.ElectionBackoff + S.Rng.Below(_options.ElectionSpreadMicros);
        if (S.SelfVotes)
            S.ElectionDeadline = S.ElectionDeadline == Instant.Never ? min : Math.Max(S.ElectionDeadline, min);
    }

    private bool MayCampaign => S.SelfVotes && !S.BaseLost && !S.Retiring;

    private void BecomeFollower(ReplicaId leader, string reason)
    {
        bool changed = S.Role != Role.Follower;
        if (S.Role == Role.Leader)
            ReleaseLeadership();
        if (S.Leader != leader)
            S.Reads.RefuseForwarded(_out);
        if (changed)
            _out.Log("follower: " + reason, S.Promised.Round, S.Promised.Owner.Value);
        S.Role = Role.Follower;
        S.Leader = leader;
        ForgetCandidacy();
        if (changed)
            ArmElection();
    }

    private void ForgetCandidacy()
    {
        S.Answers.Clear();
        S.Reports.Clear();
        S.Choices.Clear();
        S.ChoicesTaken = 0;
        S.Fetching = default;
    }

    /// <summary>Clears the leader state. The outcome of a proposal that is not chosen yet is unknown, never refused.</summary>
    private void ReleaseLeadership()
    {
        S.Reads.EndLeadership(_out);
        if (S.ChangeProposal != 0)
            _out.Answer(S.ChangeProposal, AnswerKind.Unknown, reason: "leadership was lost");
        if (S.TransferProposal != 0)
            _out.Answer(S.TransferProposal, S.TransferSent ? AnswerKind.Done : AnswerKind.Unknown);
        S.ChangeProposal = S.TransferProposal = 0;
        S.TransferTarget = ReplicaId.None;
        S.TransferSent = false;
        S.HeartbeatDeadline = S.QuorumDeadline = S.TransferDeadline = Instant.Never;
        S.Peers = [];
        S.LastProposed = S.TermStart = S.StopAt = S.LeaseEnd = 0;
        S.Leader = ReplicaId.None;
    }

    private void OnElectionTimeout()
    {
        if (S.Role == Role.Leader)
            S.ElectionDeadline = Instant.Never;
        else if (S.Role == Role.Candidate && S.SoleVoter && S.PromisePending)
            ArmElection(); // only its slow disk is missing, and a new ballot would wait for it again
        // The local acceptor is bound by its lease too.
        else if (IsLeased(S.Self, Ballot.None))
            S.ElectionDeadline = S.CountedNow + S.LeasedUntil - S.LastNow;
        else if (MayCampaign)
            BecomePreCandidate();
        else
            ArmElection();
    }

    // ---- PrePrepare: finding the reachable acceptors that have no leader

    private Ballot NextBallot => Ballot.Above(S.SeenRound, S.Self);

    private void BecomePreCandidate()
    {
        S.Reads.RefuseForwarded(_out);
        Rules.Reached(Rule.PrePrepareAsked);
        bool hinted = S.LeaderSuspected && S.HintedTries < 3;
        S.Role = Role.PreCandidate;
        S.Leader = ReplicaId.None;
        var fetching = S.Fetching; // a snapshot transfer may outlast several attempts
        ForgetCandidacy();
        S.Fetching = fetching.Deadline > S.CountedNow ? fetching : default;
        if (hinted)
        {
            // The other voters may not have seen the link reset yet, so retry soon, a limited number of times.
            Rules.Reached(Rule.PrePrepareAskedOnHint);
            S.HintedTries++;
            S.ElectionDeadline = S.CountedNow + 4 * _options.HintStaggerMicros + S.Rng.Below(2 * _options.HintStaggerMicros);
        }
        else
            ArmElection();
        _out.Log("asks before it stands, for round", NextBallot.Round);
        S.Answers.Add(new Answer(S.Self, S.Directory, true)); // a pre-vote is not a promise, so it is not persisted
        SendToVoters(new PrePrepare(NextBallot), Ticket.None);
        CampaignIfConnected();
    }

    /// <summary>
    /// Returns whether a leader was heard within the minimum election timeout. This is always true at a leader, until its quorum check
    /// fails. A request from the leader itself shows that it no longer leads.
    /// </summary>
    private bool IsSticky(ReplicaId asker)
    {
        if (S.Role == Role.Leader)
            return true;
        if (S.LeaderSuspected || asker == S.Leader)
            return false;
        return S.CountedNow - S.LeaderContactAt < _options.ElectionTimeoutMicros;
    }

    /// <summary>Answers without changing the timer or promise. A promised round is refused, so that its candidate can finish.</summary>
    private void OnPrePrepare(Sender from, PrePrepare m)
    {
        bool granted = m.Ballot.Round > S.Promised.Round && !IsSticky(from.Id) && !IsLeased(from.Id, Ballot.None);
        Rules.Reached(Rule.PrePrepareGranted, granted);
        Rules.Reached(Rule.PrePrepareRefusedSticky, IsSticky(from.Id));
        Rules.Reached(Rule.PrePrepareRefusedTaken, m.Ballot.Round <= S.Promised.Round);
        _out.Send(from.Id, new PrePrepareReply(m.Ballot, granted, S.Promised, Known, !S.BaseLost));
    }

    private void OnPrePrepareReply(Sender from, PrePrepareReply m)
    {
        S.SeenRound = Math.Max(S.SeenRound, m.Promised.Round);
        if (S.Role != Role.PreCandidate)
            return;
        long ruling = S.ActiveConfigSlot;
        bool behind = !TakeKnown(m.Promised, m.Chosen);
        if (S.ActiveConfigSlot != ruling)
        {
            CampaignAgain();
            return;
        }
        Count(new Answer(from.Id, from.Directory, m.Granted, behind && m.Feeds ? m.Chosen.Index : 0));
        if (m.Granted)
            CampaignIfConnected();
        else
            AbortIfDefeated();
    }

    /// <summary>Records a response, counting each voter once. A later refusal does not replace a grant.</summary>
    private void Count(Answer answer)
    {
        for (int i = 0; i < S.Answers.Count; i++)
        {
            if (S.Answers[i].Id != answer.Id || S.Answers[i].Directory != answer.Directory)
                continue;
            S.Answers[i] = answer with { Granted = answer.Granted || S.Answers[i].Granted };
            return;
        }
        S.Answers.Add(answer);
    }

    /// <summary>
    /// Becomes a candidate once both an election quorum and a write quorum have agreed. Missing chosen values are fetched first, so that no
    /// ballot is raised during a long snapshot transfer.
    /// </summary>
    private void CampaignIfConnected()
    {
        if (S.Role != Role.PreCandidate || !Reaches(new AnswerValues(S, true)))
            return;
        Answer ahead = default;
        foreach (var a in S.Answers)
            if (a.Granted && a.Chosen > Math.Max(S.Chosen, ahead.Chosen))
                ahead = a;
        if (ahead.Chosen > 0)
            FetchValues(ahead.Id, S.Chosen + 1, ahead.Chosen);
        else
            BecomeCandidate(Ballot.None);
    }

    private bool Reaches(in AnswerValues answers) =>
        QuorumSystem.Reached(S.Configuration, QuorumPhase.Election, answers) >= 1
        && QuorumSystem.Reached(S.Configuration, QuorumPhase.Write, answers) >= 1;

    /// <summary>Abandons the campaign without waiting for the timeout if too many voters have refused.</summary>
    private void AbortIfDefeated()
    {
        if (Reaches(new AnswerValues(S, false)))
            return;
        Rules.Reached(Rule.HopelessGivenUp);
        long deadline = S.ElectionDeadline;
        BecomeFollower(ReplicaId.None, "refused by too many");
        if (S.LeaderSuspected && S.HintedTries < 3)
            S.ElectionDeadline = deadline;
        else
            ArmElection(_options.ElectionTimeoutMicros / 3);
    }

    /// <summary>Restarts the campaign, because the active configuration has changed since it began.</summary>
    private void CampaignAgain()
    {
        if (MayCampaign)
            BecomePreCandidate();
        else
            BecomeFollower(ReplicaId.None, "no voter");
    }

    // ---- Prepare

    /// <summary>
    /// Starts phase 1 with a ballot above every round seen. Prepare is sent once the local promise is durable, so that the ballot is never
    /// reused after a restart (paxos.md §2.2).
    /// </summary>
    private void BecomeCandidate(Ballot handedOverBy)
    {
        S.Reads.RefuseForwarded(_out);
        ForgetCandidacy();
        S.Role = Role.Candidate;
        S.Leader = ReplicaId.None;
        PromiseTo(NextBallot);
        ArmElection();
        Rules.Reached(Rule.StoodWhenConnected, handedOverBy.IsNone);
        Rules.Reached(Rule.StoodByHandOver, !handedOverBy.IsNone);
        _out.Log("candidate in round", S.Promised.Round);
        var after = S.PromiseTicket;
        Mutants.Swap(Mutant.SlotsPrepareUngated, ref after, Ticket.None);
        SendToVoters(new Prepare(S.Promised, S.Chosen + 1, false, handedOverBy), after);
    }

    private void SendToVoters(MultiPaxosMessage message, Ticket after)
    {
        foreach (var m in S.Configuration.Members)
            if (m.Voter && m.Id != S.Self)
                _out.Send(m.Id, message, after);
        foreach (var m in S.Configuration.Outgoing)
            if (m.Voter && m.Id != S.Self && S.Configuration.Find(m.Id) is not { Voter: true })
                _out.Send(m.Id, message, after);
    }

    /// <summary>Abandons the ballot because a higher one was promised, and retries after a backoff unless a leader appears.</summary>
    private void OnRejected(Rejected m)
    {
        S.SeenRound = Math.Max(S.SeenRound, m.Promised.Round);
        if (m.Ballot != S.Promised || S.Role is not (Role.Candidate or Role.Leader))
            return;
        Rules.Reached(Rule.BallotGivenUp);
        BecomeFollower(ReplicaId.None, "a higher ballot was promised");
        ArmBackoff();
    }

    /// <summary>Steps down if no write quorum has replied within the minimum election timeout.</summary>
    private void CheckQuorum()
    {
        long heard = QuorumContactAt;
        if (heard < S.CountedNow - _options.ElectionTimeoutMicros)
        {
            Rules.Reached(Rule.QuorumLost);
            BecomeFollower(ReplicaId.None, "no quorum is heard");
            return;
        }
        S.QuorumDeadline = Math.Min(heard, S.CountedNow) + _options.ElectionTimeoutMicros + 1;
    }

    private long QuorumContactAt =>
        QuorumSystem.Reached(S.Configuration, QuorumPhase.Write, new PeerValues(S, VoterValue.Contact, S.CountedNow));

    // ---- Hints

    protected override void OnLinkDown(ReplicaId peer)
    {
        if (S.Fetching.From == peer)
            S.Fetching = default;
        if (S.Role == Role.Leader)
            RequestLogLater(peer);
        else if (S.Role == Role.Follower && peer == S.Leader)
            SuspectLeader();
    }

    /// <summary>Schedules a pre-prepare, staggered by rank. A suspicion is not proof of failure, so it raises no ballot.</summary>
    private void SuspectLeader()
    {
        int rank = Succession.RankOf(S.Self, S.Configuration, S.Leader, _options.Rotation);
        if (!S.LeaderSuspected)
            S.HintedTries = 0;
        S.LeaderSuspected = true;
        if (S.SelfVotes && S.Damaged.Count == 0)
            S.ElectionDeadline = Math.Min(S.ElectionDeadline, S.CountedNow + (1 + rank) * _options.HintStaggerMicros);
        Rules.Reached(Rule.LeaderSuspected);
        _out.Log("the leader is suspected", S.Leader.Value, rank);
    }

    // ---- Leadership transfer

    protected override void ProposeTransfer(in Proposal p)
    {
        if (S.Role != Role.Leader)
            _out.Answer(p.Id, AnswerKind.Redirect);
        else if (S.Transferring || S.StopAt > 0)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "a transfer or a change is under way");
        else if (p.Target == S.Self)
            _out.Answer(p.Id, AnswerKind.Done);
        else if (ChooseTarget(p.Target) is not { } target)
            _out.Answer(p.Id, AnswerKind.Refused, reason: p.Target.IsNone ? "there is no other voter" : $"{p.Target} is not a voter");
        else
        {
            S.TransferProposal = p.Id;
            BeginTransfer(target);
        }
    }

    protected override void OnRetire()
    {
        S.Retiring = true;
        if (S.Role == Role.Leader && !S.Transferring && S.StopAt == 0 && ChooseTarget(ReplicaId.None) is { } target)
            BeginTransfer(target);
    }

    /// <summary>Returns the named voter or, if none is named, the most up-to-date voter, preferring those that replied recently.</summary>
    private PeerProgress? ChooseTarget(ReplicaId named)
    {
        PeerProgress? best = null;
        foreach (var p in S.Peers)
        {
            if (!S.Configuration.IsVoter(p.Id, p.Directory))
                continue;
            if (p.Id == named)
                return p;
            if (named.IsNone && (best is null || Better(p, best)))
                best = p;
        }
        return best;

        bool Better(PeerProgress a, PeerProgress b) => HasRecentContact(a) != HasRecentContact(b) ? HasRecentContact(a) : a.Match > b.Match;
    }

    private void BeginTransfer(PeerProgress target)
    {
        S.TransferTarget = target.Id;
        S.TransferSent = false;
        S.TransferDeadline = S.CountedNow + _options.ElectionTimeoutMicros;
        _out.Log("transfer to", target.Id.Value);
        HandOverIfCaughtUp(target);
    }

    private void HandOverIfCaughtUp(PeerProgress p)
    {
        if (S.TransferTarget != p.Id || S.TransferSent || p.Match != S.LastProposed)
            return;
        S.TransferSent = true;
        SendHandOver(p.Id);
    }

    /// <summary>Tells the successor to campaign. Followers then ignore their leases, so the leader gives up its own for good.</summary>
    private void SendHandOver(ReplicaId to)
    {
        Rules.Reached(Rule.HandedOver);
        S.LeaseGivenUp = true;
        _out.Send(to, new HandOver(S.Promised));
    }

    private void AbortTransfer()
    {
        Rules.Reached(Rule.HandOverGivenUp);
        if (S.TransferProposal != 0)
            _out.Answer(S.TransferProposal, AnswerKind.Busy, reason: "the target did not take over in time");
        S.TransferProposal = 0;
        S.TransferTarget = ReplicaId.None;
        S.TransferSent = false;
        S.TransferDeadline = Instant.Never;
        if (S.Retiring)
            OnRetire();
    }

    private void OnHandOver(Sender from, HandOver m)
    {
        if (m.Ballot != S.Promised || m.Ballot.Owner != from.Id || from.Old || S.Role == Role.Leader || !MayCampaign || S.Damaged.Count > 0)
            return;
        BecomeCandidate(m.Ballot);
    }
}
