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

    /// <summary>A fresh draw each time. Who is no voter has no timer; who is short of room, or has damage that others need not repair, lets others go first.</summary>
    private void ArmElection(long min = -1)
    {
        if (min < 0) min = _options.ElectionTimeoutMicros;
        if (S.LogSpaceLow || S.Damaged.Count > 0) min += _options.ElectionSpreadMicros;
        S.ElectionDeadline = S.SelfVotes ? S.CountedNow + min + S.Rng.Below(_options.ElectionSpreadMicros) : Instant.Never;
    }

    /// <summary>A ballot was lost: it waits a random time, from a width that doubles, so that two candidates do not overtake each other for ever.</summary>
    private void ArmBackoff()
    {
        if (!S.SelfVotes) return;
        Rules.Reached(Rule.BallotBackedOff);
        long width = Math.Min(_options.BackoffMaxMicros, _options.BackoffMinMicros << Math.Min(S.LostBallots, 20));
        S.LostBallots++;
        S.ElectionDeadline = S.CountedNow + _options.HintStaggerMicros + S.Rng.Below(width);
    }

    /// <summary>Somebody else stands: he gets time to finish, and no more. One who fails again and again must not hold up the only one who reaches enough.</summary>
    private void YieldToCandidate()
    {
        long min = S.CountedNow + _options.ElectionTimeoutMicros / 2 + S.Rng.Below(_options.ElectionSpreadMicros);
        if (S.SelfVotes) S.ElectionDeadline = S.ElectionDeadline == Instant.Never ? min : Math.Max(S.ElectionDeadline, min);
    }

    private bool MayCampaign => S.SelfVotes && !S.BaseLost && !S.Retiring;

    private void BecomeFollower(ReplicaId leader, string reason)
    {
        bool changed = S.Role != Role.Follower;
        if (S.Role == Role.Leader) ReleaseLeadership();
        if (S.Leader != leader) S.Reads.RefuseForwarded(_out);
        if (changed) _out.Log("follower: " + reason, S.Promised.Round, S.Promised.Owner.Value);
        S.Role = Role.Follower;
        S.Leader = leader;
        ForgetCandidacy();
        if (changed) ArmElection();
    }

    private void ForgetCandidacy()
    {
        S.Answers.Clear();
        S.Reports.Clear();
        S.Choices.Clear();
        S.ChoicesTaken = 0;
        S.Fetching = default;
    }

    /// <summary>What only a leader has goes; whatever was proposed and not chosen is unknown, never refused.</summary>
    private void ReleaseLeadership()
    {
        S.Reads.EndLeadership(_out);
        if (S.ChangeProposal != 0) _out.Answer(S.ChangeProposal, AnswerKind.Unknown, reason: "leadership was lost");
        if (S.TransferProposal != 0) _out.Answer(S.TransferProposal, S.TransferSent ? AnswerKind.Done : AnswerKind.Unknown);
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
        if (S.Role == Role.Leader) S.ElectionDeadline = Instant.Never;
        else if (IsLeased(S.Self, Ballot.None)) S.ElectionDeadline = S.CountedNow + S.LeasedUntil - S.LastNow; // its own acceptor gave its word, too
        else if (MayCampaign) BecomePreCandidate();
        else ArmElection();
    }

    // ---- PrePrepare: who is reached, and hears no leader

    private Ballot NextBallot => Ballot.Above(S.SeenRound, S.Self);

    private void BecomePreCandidate()
    {
        S.Reads.RefuseForwarded(_out);
        Rules.Reached(Rule.PrePrepareAsked);
        bool hinted = S.LeaderSuspected && S.HintedTries < 3;
        S.Role = Role.PreCandidate;
        S.Leader = ReplicaId.None;
        var fetching = S.Fetching; // a snapshot may take longer than many attempts
        ForgetCandidacy();
        S.Fetching = fetching.Deadline > S.CountedNow ? fetching : default;
        if (hinted)
        {
            // The others may not have seen the reset yet: ask again soon, a few times.
            Rules.Reached(Rule.PrePrepareAskedOnHint);
            S.HintedTries++;
            S.ElectionDeadline = S.CountedNow + 4 * _options.HintStaggerMicros + S.Rng.Below(2 * _options.HintStaggerMicros);
        }
        else ArmElection();
        _out.Log("asks before it stands, for round", NextBallot.Round);
        S.Answers.Add(new Answer(S.Self, S.Directory, true)); // promises nothing, so it needs no disk
        SendToVoters(new PrePrepare(NextBallot), Ticket.None);
        CampaignIfConnected();
    }

    /// <summary>A leader was heard within the least time-out; a leader counts itself heard while it hears a quorum. The leader that asks by itself leads no more.</summary>
    private bool IsSticky(ReplicaId asker)
    {
        if (S.Role == Role.Leader) return true;
        if (S.LeaderSuspected || asker == S.Leader) return false;
        return S.CountedNow - S.LeaderContactAt < _options.ElectionTimeoutMicros;
    }

    /// <summary>No timer, no promise. A round that was promised already is another candidate's: let it finish.</summary>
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
        if (S.Role != Role.PreCandidate) return;
        long ruling = S.ActiveConfigSlot;
        bool behind = !TakeKnown(m.Promised, m.Chosen);
        if (S.ActiveConfigSlot != ruling)
        {
            CampaignAgain();
            return;
        }
        Count(new Answer(from.Id, from.Directory, m.Granted, behind && m.Feeds ? m.Chosen.Index : 0));
        if (m.Granted) CampaignIfConnected();
        else AbortIfDefeated();
    }

    /// <summary>Distinct voters, never replies. A grant stays one.</summary>
    private void Count(Answer answer)
    {
        for (int i = 0; i < S.Answers.Count; i++)
        {
            if (S.Answers[i].Id != answer.Id || S.Answers[i].Directory != answer.Directory) continue;
            S.Answers[i] = answer with { Granted = answer.Granted || S.Answers[i].Granted };
            return;
        }
        S.Answers.Add(answer);
    }

    /// <summary>It reaches enough to be elected and enough to decide. What others know as chosen and it lacks, it learns first: a snapshot may take long, and no ballot is raised meanwhile.</summary>
    private void CampaignIfConnected()
    {
        if (S.Role != Role.PreCandidate || !Reaches(new AnswerValues(S, true))) return;
        Answer ahead = default;
        foreach (var a in S.Answers)
            if (a.Granted && a.Chosen > Math.Max(S.Chosen, ahead.Chosen)) ahead = a;
        if (ahead.Chosen > 0) FetchValues(ahead.Id, S.Chosen + 1, ahead.Chosen);
        else BecomeCandidate(Ballot.None);
    }

    private bool Reaches(in AnswerValues answers) =>
        QuorumSystem.Reached(S.Configuration, QuorumPhase.Election, answers) >= 1 && QuorumSystem.Reached(S.Configuration, QuorumPhase.Write, answers) >= 1;

    /// <summary>So many refused that it cannot win any more: it does not wait the time-out out.</summary>
    private void AbortIfDefeated()
    {
        if (Reaches(new AnswerValues(S, false))) return;
        Rules.Reached(Rule.HopelessGivenUp);
        long deadline = S.ElectionDeadline;
        BecomeFollower(ReplicaId.None, "refused by too many");
        if (S.LeaderSuspected && S.HintedTries < 3) S.ElectionDeadline = deadline;
        else ArmElection(_options.ElectionTimeoutMicros / 3);
    }

    /// <summary>Another configuration rules than the one whose quorums were asked.</summary>
    private void CampaignAgain()
    {
        if (MayCampaign) BecomePreCandidate();
        else BecomeFollower(ReplicaId.None, "no voter");
    }

    // ---- Prepare

    /// <summary>A fresh ballot, above every round heard of. Prepare leaves when the own promise of it is durable, so that no life of this replica uses it twice (paxos.md §2.2).</summary>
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
            if (m.Voter && m.Id != S.Self) _out.Send(m.Id, message, after);
        foreach (var m in S.Configuration.Outgoing)
            if (m.Voter && m.Id != S.Self && S.Configuration.Find(m.Id) is not { Voter: true }) _out.Send(m.Id, message, after);
    }

    /// <summary>Somebody promised a higher ballot. The own one is given up: whoever owns the other may lead by now, or died, and then it stands again above it.</summary>
    private void OnRejected(Rejected m)
    {
        S.SeenRound = Math.Max(S.SeenRound, m.Promised.Round);
        if (m.Ballot != S.Promised || S.Role is not (Role.Candidate or Role.Leader)) return;
        Rules.Reached(Rule.BallotGivenUp);
        BecomeFollower(ReplicaId.None, "a higher ballot was promised");
        ArmBackoff();
    }

    /// <summary>No quorum spoke within the least time-out: it steps down. What was heard counts, not what was sent.</summary>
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

    private void OnLinkDown(ReplicaId peer)
    {
        if (S.Fetching.From == peer) S.Fetching = default;
        if (S.Role == Role.Leader) RequestLogLater(peer);
        else if (S.Role == Role.Follower && peer == S.Leader) SuspectLeader();
    }

    /// <summary>A hint, never a proof: it opens the way to a pre-prepare, by rank, and no ballot is raised on it.</summary>
    private void SuspectLeader()
    {
        int rank = Succession.RankOf(S.Self, S.Configuration, S.Leader, _options.Rotation);
        if (!S.LeaderSuspected) S.HintedTries = 0;
        S.LeaderSuspected = true;
        if (S.SelfVotes && S.Damaged.Count == 0) S.ElectionDeadline = Math.Min(S.ElectionDeadline, S.CountedNow + (1 + rank) * _options.HintStaggerMicros);
        Rules.Reached(Rule.LeaderSuspected);
        _out.Log("the leader is suspected", S.Leader.Value, rank);
    }

    // ---- Handing over

    private void ProposeTransfer(in Proposal p)
    {
        if (S.Role != Role.Leader) _out.Answer(p.Id, AnswerKind.Redirect);
        else if (S.Transferring || S.StopAt > 0) _out.Answer(p.Id, AnswerKind.Busy, reason: "a transfer or a change is under way");
        else if (p.Target == S.Self) _out.Answer(p.Id, AnswerKind.Done);
        else if (ChooseTarget(p.Target) is not { } target)
            _out.Answer(p.Id, AnswerKind.Refused, reason: p.Target.IsNone ? "there is no other voter" : $"{p.Target} is not a voter");
        else
        {
            S.TransferProposal = p.Id;
            BeginTransfer(target);
        }
    }

    private void OnRetire()
    {
        S.Retiring = true;
        if (S.Role == Role.Leader && !S.Transferring && S.StopAt == 0 && ChooseTarget(ReplicaId.None) is { } target) BeginTransfer(target);
    }

    /// <summary>The named voter, or the one that holds most among those lately heard.</summary>
    private PeerProgress? ChooseTarget(ReplicaId named)
    {
        PeerProgress? best = null;
        foreach (var p in S.Peers)
        {
            if (!S.Configuration.IsVoter(p.Id, p.Directory)) continue;
            if (p.Id == named) return p;
            if (named.IsNone && (best is null || Better(p, best))) best = p;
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
        if (S.TransferTarget != p.Id || S.TransferSent || p.Match != S.LastProposed) return;
        S.TransferSent = true;
        SendHandOver(p.Id);
    }

    /// <summary>Its followers let the successor pass, leases or not; so none counts here any more, whatever becomes of that.</summary>
    private void SendHandOver(ReplicaId to)
    {
        Rules.Reached(Rule.HandedOver);
        S.LeaseGivenUp = true;
        _out.Send(to, new HandOver(S.Promised));
    }

    private void AbortTransfer()
    {
        Rules.Reached(Rule.HandOverGivenUp);
        if (S.TransferProposal != 0) _out.Answer(S.TransferProposal, AnswerKind.Busy, reason: "the target did not take over in time");
        S.TransferProposal = 0;
        S.TransferTarget = ReplicaId.None;
        S.TransferSent = false;
        S.TransferDeadline = Instant.Never;
        if (S.Retiring) OnRetire();
    }

    private void OnHandOver(Sender from, HandOver m)
    {
        if (m.Ballot != S.Promised || m.Ballot.Owner != from.Id || from.Old || S.Role == Role.Leader || !MayCampaign || S.Damaged.Count > 0) return;
        BecomeCandidate(m.Ballot);
    }
}
