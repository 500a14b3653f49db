using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Raft;

/// <summary>Pre-vote, vote, leader stickiness, check-quorum, leadership transfer (P §5.2, §5.4.1; T §3.10, §4.2.3, §6.2, §9.6).</summary>
internal sealed partial class RaftCore
{
    // ---- Timers and roles

    /// <summary>
    /// Resets the election timer. The timeout is random, or replicas could collide forever (raft.md §4.1). Non-voters have no timer.
    /// </summary>
    private void ArmElection(long min = -1)
    {
        if (min < 0)
            min = _options.ElectionTimeoutMicros;
        min += S.ElectionBackoff;
        // With low disk space it would win and then stall, so let others campaign first (raft.md §15.3.3).
        if (S.LogSpaceLow)
            min += _options.ElectionSpreadMicros;
        bool electable = S.Electable;
        Mutants.Swap(Mutant.NonVoterCampaigns, ref electable, true);
        S.ElectionDeadline = electable ? S.CountedNow + min + S.Rng.Below(_options.ElectionSpreadMicros) : Instant.Never;
    }

    /// <summary>Gets whether the replica may campaign: it is electable, has no damaged entries, and is not shutting down.</summary>
    private bool MayCampaign
    {
        get
        {
            bool may = S.Electable && S.Damaged.Count == 0 && !S.Retiring;
            Mutants.Swap(Mutant.MarkedStands, ref may, S.Electable);
            Mutants.Swap(Mutant.NonVoterCampaigns, ref may, S.Damaged.Count == 0 && !S.Retiring);
            return may;
        }
    }

    private void BecomeFollower(ReplicaId leader, string reason)
    {
        bool changed = S.Role != Role.Follower;
        if (S.Role == Role.Leader)
            ReleaseLeadership();
        if (S.Leader != leader)
            S.Reads.RefuseForwarded(_out);
        if (changed)
            _out.Log("follower: " + reason, (long)S.Term);
        S.Role = Role.Follower;
        S.Leader = leader;
        S.Ballots.Clear();
        Mutants.Swap(Mutant.VoteForgottenInTerm, ref S.VotedFor, changed ? ReplicaId.None : S.VotedFor);
        if (changed)
            ArmElection();
    }

    /// <summary>Clears the leader state. The outcome of an uncommitted proposal is unknown, never refused (raft.md §5.3.5).</summary>
    private void ReleaseLeadership()
    {
        S.Reads.EndLeadership(_out);
        if (S.ChangeIndex > 0)
            _out.Answer(S.ChangeProposal, AnswerKind.Unknown, reason: "leadership was lost");
        if (S.TransferProposal != 0)
            _out.Answer(S.TransferProposal, S.TransferSent ? AnswerKind.Done : AnswerKind.Unknown);
        S.ChangeIndex = S.ChangeProposal = S.TransferProposal = 0;
        S.TransferTarget = ReplicaId.None;
        S.TransferSent = false;
        S.HeartbeatDeadline = S.QuorumDeadline = S.TransferDeadline = Instant.Never;
        KeepPeersForMutant();
        S.Peers = [];
        S.Leader = ReplicaId.None;
    }

    private void OnElectionTimeout()
    {
        if (S.Role == Role.Leader)
            S.ElectionDeadline = Instant.Never;
        else if (S.Role == Role.Candidate && S.SoleVoter && S.PromisePending)
            ArmElection(); // only its slow disk is missing, and a new term would wait for it again
        else if (MayCampaign)
            BecomePreCandidate();
        else
        {
            if (S.Damaged.Count > 0 && !S.Retiring)
                SendLossQueries(); // there is no leader to repair the damage
            ArmElection();
        }
    }

    // ---- Campaign

    /// <summary>
    /// Starts a pre-vote, which raises no term and persists nothing (T §9.6). A candidate that times out also returns here (bug 47).
    /// </summary>
    private void BecomePreCandidate()
    {
        S.Reads.RefuseForwarded(_out);
        Rules.Reached(Rule.CandidateAsksFirstAgain, S.Role == Role.Candidate);
        Rules.Reached(Rule.PreVoteAsked);
        Rules.Reached(Rule.RemovedVoterStands, !S.SelfVotes);
        bool hinted = S.LeaderSuspected && S.HintedTries < 3;
        S.Role = Role.PreCandidate;
        S.Leader = ReplicaId.None; // otherwise two replicas that suspect the leader refuse each other forever (raft.md §13.3)
        S.Ballots.Clear();
        S.CampaignsByTransfer = false;
        if (hinted)
        {
            Rules.Reached(Rule.PreVoteAskedOnHint);
            // The other voters may not have seen the link reset yet, so retry soon, a limited number of times.
            S.HintedTries++;
            S.ElectionDeadline = RetryPreVoteSoon();
        }
        else
            ArmElection();
        _out.Log("pre-candidate for term", (long)S.Term + 1);
        S.Ballots.Add(new Ballot(S.Self, S.Directory, true)); // a pre-vote is not a promise, so it is not persisted
        SendToVoters(new PreVote(S.Term + 1, S.Log.Last, S.Log.LastTerm), Ticket.None);
        BecomeCandidateIfPreElected();
    }

    private long RetryPreVoteSoon() => S.CountedNow + 4 * _options.HintStaggerMicros + S.Rng.Below(2 * _options.HintStaggerMicros);

    private void BecomeCandidateIfPreElected()
    {
        if (S.Role == Role.PreCandidate && Majorities.Reached(S.Configuration, new BallotValues(S, true)) >= 1)
            BecomeCandidate(false);
    }

    private void BecomeCandidate(bool transfer)
    {
        S.Reads.RefuseForwarded(_out);
        S.Role = Role.Candidate;
        S.Leader = ReplicaId.None;
        S.Ballots.Clear();
        Rules.Reached(Rule.CampaignedByTransfer, transfer);
        Rules.Reached(Rule.CampaignedWhenPreElected, !transfer);
        S.CampaignsByTransfer = transfer;
        S.Term++;
        S.TermsWithoutLeader++;
        PersistPromise(S.Self, S.Directory);
        ArmElection();
        _out.Log("candidate in term", (long)S.Term);

        // Send once the candidate's own vote is durable. Writes complete in order, so the log that it claims is durable too (raft.md §4.5,
        // bug 45).
        var after = S.PromiseTicket;
        Mutants.Swap(Mutant.VoteRequestUngated, ref after, Ticket.None);
        SendToVoters(new RequestVote(S.Term, S.Log.Last, S.Log.LastTerm, transfer), after);
    }

    private void BecomeLeaderIfElected()
    {
        if (S.Role != Role.Candidate)
            return;
        if (!S.PromisePending)
            Count(new Ballot(S.Self, S.Directory, true)); // the candidate's own vote counts once it is durable
        if (Majorities.Reached(S.Configuration, new BallotValues(S, true)) >= 1)
            BecomeLeader();
    }

    private void SendToVoters(RaftMessage message, Ticket after)
    {
        foreach (var m in S.Configuration.Members)
            if (m.Voter && m.Id != S.Self)
                _out.Send(m.Id, message, after);
        foreach (var m in S.Configuration.Outgoing)
            if (m.Voter && m.Id != S.Self && S.Configuration.Find(m.Id) is not { Voter: true })
                _out.Send(m.Id, message, after);
    }

    /// <summary>Records a response, counting each voter once (bug 4). A later refusal does not replace a grant.</summary>
    private void Count(Ballot ballot)
    {
        for (int i = 0; i < S.Ballots.Count; i++)
        {
            if (S.Ballots[i].Id != ballot.Id || S.Ballots[i].Directory != ballot.Directory)
                continue;
            if (!S.Ballots[i].Granted)
                S.Ballots[i] = ballot;
            return;
        }
        S.Ballots.Add(ballot);
    }

    /// <summary>Abandons the campaign without waiting for the timeout if too many voters have refused (raft.md §4.11).</summary>
    private void BecomeFollowerIfDefeated()
    {
        if (Majorities.Reached(S.Configuration, new BallotValues(S, false)) >= 1)
            return;
        Rules.Reached(Rule.GaveHopelessCampaignUp);
        long deadline = S.ElectionDeadline;
        BecomeFollower(ReplicaId.None, "refused by too many");
        if (S.LeaderSuspected && S.HintedTries < 3)
            S.ElectionDeadline = deadline;
        else
            ArmElection(_options.ElectionTimeoutMicros / 3);
    }

    // ---- Handling vote messages

    /// <summary>
    /// Returns whether a leader was heard within the minimum election timeout (T §4.2.3). This is always true at a leader, until
    /// check-quorum fails. A request from the leader itself shows that it no longer leads.
    /// </summary>
    private bool IsSticky(ReplicaId asker)
    {
        if (S.Role == Role.Leader)
            return true;
        if (S.LeaderSuspected || asker == S.Leader)
            return false;
        return S.CountedNow - S.LeaderContactAt < _options.ElectionTimeoutMicros;
    }

    /// <summary>
    /// Returns whether a candidate's log is at least as up to date as the local one (P §5.4.1), including entries that are not durable yet
    /// and entries that are damaged (storage.md §2.4).
    /// </summary>
    private bool IsUpToDate(ulong lastTerm, long lastIndex)
    {
        Mutants.Swap(Mutant.LogNotComparedInVotes, ref lastTerm, ulong.MaxValue);
        if (IsBehind(lastTerm, lastIndex, S.Log.LastTerm, S.Log.Last))
            return false;
        Mutants.Swap(Mutant.MarkIgnoredInVotes, ref lastTerm, ulong.MaxValue);
        Rules.Reached(Rule.MarkJudgedInVote, S.Damaged.Count > 0);
        foreach (var d in S.Damaged)
            if (IsBehind(lastTerm, lastIndex, d.Term, d.Index))
                return false;
        return true;
    }

    private static bool IsBehind(ulong term, long index, ulong otherTerm, long otherIndex) =>
        term != otherTerm ? term < otherTerm : index < otherIndex;

    private void OnPreVote(Sender from, PreVote m)
    {
        bool granted = m.NextTerm > S.Term && IsUpToDate(m.LastTerm, m.LastIndex) && !IsSticky(from.Id);
        Mutants.Swap(Mutant.LearnerRefusesVotes, ref granted, false, when: !S.SelfVotes);
        Mutants.Swap(Mutant.PreVoteGrantIsContact, ref S.LeaderContactAt, S.CountedNow, when: granted);
        Mutants.Run(Mutant.TimerResetByRefusedVote, () => ArmElection(), when: !granted);
        Rules.Reached(Rule.PreVoteGranted, granted);
        Rules.Reached(Rule.PreVoteRefusedSticky, IsSticky(from.Id));
        Rules.Reached(Rule.PreVoteRefusedBehind, !granted && IsBehind(m.LastTerm, m.LastIndex, S.Log.LastTerm, S.Log.Last));
        // The timer, term and vote do not change (bugs 20, 21).
        _out.Send(from.Id, new PreVoteReply(granted ? m.NextTerm : S.Term, granted));
    }

    private void OnPreVoteReply(Sender from, PreVoteReply m)
    {
        if (!m.Granted && AdoptIfHigher(m.Term))
            return;
        if (S.Role != Role.PreCandidate || (m.Granted && m.Term != S.Term + 1))
            return;
        Count(new Ballot(from.Id, from.Directory, m.Granted));
        if (m.Granted)
            BecomeCandidateIfPreElected();
        else
            BecomeFollowerIfDefeated();
    }

    private void OnRequestVote(Sender from, RequestVote m)
    {
        bool transfer = m.Transfer;
        Mutants.Swap(Mutant.TransferIgnored, ref transfer, false);
        if (m.Term > S.Term && !transfer && IsSticky(from.Id))
        {
            Rules.Reached(Rule.VoteIgnoredSticky);
            _out.Log("vote request ignored: a leader was heard", (long)m.Term, from.Id.Value);
            return; // do not adopt the candidate's term (raft.md §4.8)
        }
#if MUTANTS
        ulong before = S.Term;
#endif
        AdoptIfHigher(m.Term);
        bool free = S.VotedFor.IsNone || (S.VotedFor == from.Id && S.VotedForDirectory == from.Directory);
        bool granted = m.Term == S.Term && free && S.Role != Role.Leader && IsUpToDate(m.LastTerm, m.LastIndex);
        Mutants.Swap(Mutant.LearnerRefusesVotes, ref granted, false, when: !S.SelfVotes);
        Mutants.Run(Mutant.TimerResetByRefusedVote, () => ArmElection(), when: !granted);
        if (!granted)
        {
            Rules.Reached(Rule.VoteRefusedTaken, m.Term == S.Term && !free);
            Rules.Reached(Rule.VoteRefusedBehind, IsBehind(m.LastTerm, m.LastIndex, S.Log.LastTerm, S.Log.Last));
            Rules.Reached(Rule.VoteRefusedOldTerm, m.Term < S.Term);
            _out.Send(from.Id, new VoteReply(S.Term, false));
            return;
        }
#if MUTANTS
        if (Mutants.On(Mutant.VoteGatedOnItsTerm) && S.VotedFor.IsNone)
        {
            PersistPromise(ReplicaId.None, 0);
            _out.Send(from.Id, new VoteReply(S.Term, true), _out.LastTicket);
            PersistPromise(from.Id, from.Directory);
            return;
        }
#endif
        Rules.Reached(S.VotedFor.IsNone ? Rule.VoteGranted : Rule.VoteGrantedAgain);
        if (S.VotedFor.IsNone)
            PersistPromise(from.Id, from.Directory);
        if (!from.Old)
            ArmElection();

        // Wait for the latest write, because an earlier grant to the same candidate may not be durable yet (raft.md §4.7).
        var after = _out.LastTicket;
        Mutants.Swap(Mutant.VoteReplyUngated, ref after, Ticket.None);
        _out.Send(from.Id, new VoteReply(S.Term, true), after);
        Rules.Reached(Rule.LearnerVoted, !S.SelfVotes);
        _out.Log("vote granted", (long)S.Term, from.Id.Value);
#if MUTANTS
        if (Mutants.On(Mutant.VoteInHigherTermForgotten))
            (S.Term, S.VotedFor) = (before, before < S.Term ? ReplicaId.None : S.VotedFor);
#endif
    }

    private void OnVoteReply(Sender from, VoteReply m)
    {
        if (AdoptIfHigher(m.Term))
            return;
        bool current = m.Term == S.Term;
        Mutants.Swap(Mutant.StaleVoteCounted, ref current, true);
        Rules.Reached(Rule.StaleVoteDropped, m.Granted && !current);
        if (S.Role != Role.Candidate || !current)
            return;
        Count(new Ballot(from.Id, from.Directory, m.Granted));
        if (m.Granted)
        {
            BecomeLeaderIfElected();
            return;
        }
        if (S.LeaderSuspected && S.HintedTries < 3)
        {
            // Split vote: two replicas saw the same reset and campaigned at once, and the failed leader cannot vote (raft.md §16.4).
            S.ElectionDeadline = Math.Min(S.ElectionDeadline, RetryPreVoteSoon());
        }
        BecomeFollowerIfDefeated();
    }

    // ---- Leading

    private void BecomeLeader()
    {
        S.Role = Role.Leader;
        Rules.Reached(Rule.Elected);
        S.Leader = S.Self;
        S.ElectionDeadline = Instant.Never;
        S.LeaderSuspected = false;
        S.HintedTries = S.TermsWithoutLeader = 0;
        S.Ballots.Clear();
        S.Reads.BeginLeadership();
        S.QuorumDeadline = S.CountedNow + _options.ElectionTimeoutMicros;
        S.HeartbeatDeadline = S.CountedNow + _options.HeartbeatMicros;
        SyncPeers();
        RestorePeersForMutant();
        Mutants.Run(Mutant.LeaderBeginsAtCommit, () => TruncateFrom(S.Commit + 1), when: S.Log.Last > S.Commit);
        _out.Log("leader in term", (long)S.Term);
        OpenTerm();
    }

    /// <summary>Appends the term's first entry (P §8, T §6.4), which raises the epoch with two or more voters (sessions.md §3.3).</summary>
    private void OpenTerm()
    {
        S.TermStart = S.Log.Last + 1;
        AppendEntry(new Entry(EntryKind.TermOpened, Payload.Of([S.Configuration.VoterCount > 1 ? (byte)1 : (byte)0])));
        PersistBatch(S.TermStart, S.Term);
        StartRound();
        Broadcast();
    }

    /// <summary>Steps down, in the same term, if no quorum has replied within the minimum election timeout (T §6.2).</summary>
    private void CheckQuorum()
    {
        long heard = Majorities.Reached(S.Configuration, new PeerValues(S, VoterValue.Contact, S.CountedNow));
        if (heard < S.CountedNow - _options.ElectionTimeoutMicros)
        {
            Rules.Reached(Rule.LeaderLostItsQuorum);
            BecomeFollower(ReplicaId.None, "no quorum is heard");
            return;
        }
        S.QuorumDeadline = Math.Min(heard, S.CountedNow) + _options.ElectionTimeoutMicros + 1;
    }

    // ---- Hints (raft.md §16.3)

    protected override void OnLinkDown(ReplicaId peer)
    {
        OnUndelivered(peer);
        if (S.Role != Role.Follower || peer != S.Leader)
            return;

        // A link reset does not prove that the leader failed. It only schedules a pre-vote, staggered by rank, and raises no term.
        int rank = Succession.RankOf(S.Self, S.Configuration, peer, _options.Rotation);
        if (!S.LeaderSuspected)
            S.HintedTries = 0;
        S.LeaderSuspected = true;
        if (S.Electable)
            S.ElectionDeadline = Math.Min(S.ElectionDeadline, S.CountedNow + (1 + rank) * _options.HintStaggerMicros);
        Rules.Reached(Rule.LinkResetHinted);
        _out.Log("the link to the leader was reset", peer.Value, rank);
    }

    // ---- Transfer (T §3.10)

    protected override void ProposeTransfer(in Proposal p)
    {
        if (S.Role != Role.Leader)
            _out.Answer(p.Id, AnswerKind.Redirect);
        else if (S.Transferring)
            _out.Answer(p.Id, AnswerKind.Busy, reason: "a transfer is under way");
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
        Rules.Reached(Rule.Retired);
        S.Retiring = true;
        if (S.Role == Role.Leader && !S.Transferring && ChooseTarget(ReplicaId.None) is { } target)
            BeginTransfer(target);
    }

    /// <summary>Returns the named voter or, if none is named, the most up-to-date voter, preferring those that replied recently.</summary>
    private PeerProgress? ChooseTarget(ReplicaId named)
    {
        PeerProgress? best = null;
        for (int i = 0; i < S.Peers.Length; i++)
        {
            var p = S.Peers[(i + _options.Rotation) % S.Peers.Length];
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
        Rules.Reached(Rule.TransferBegan);
        _out.Log("transfer to", target.Id.Value);
        TransferIfCaughtUp(target);
    }

    private void TransferIfCaughtUp(PeerProgress p)
    {
        if (S.TransferTarget != p.Id || S.TransferSent || p.Match != S.Log.Last)
            return;
        S.TransferSent = true;
        Rules.Reached(Rule.TransferSent);
        _out.Send(p.Id, new TimeoutNow(S.Term));
    }

    private void AbortTransfer()
    {
        Rules.Reached(Rule.TransferGivenUp);
        if (S.TransferProposal != 0)
            _out.Answer(S.TransferProposal, AnswerKind.Busy, reason: "the target did not take over in time");
        S.TransferProposal = 0;
        S.TransferTarget = ReplicaId.None;
        S.TransferSent = false;
        S.TransferDeadline = Instant.Never;
        if (S.Retiring)
            OnRetire();
    }

    private void OnTimeoutNow(Sender from, TimeoutNow m)
    {
        if (AdoptIfHigher(m.Term))
            return;
        // A removed replica must not campaign (raft.md §9.4).
        if (m.Term != S.Term || from.Old || S.Role == Role.Leader || !MayCampaign)
            return;
        BecomeCandidate(true);
    }
}
