using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Zab;

/// <summary>
/// Phases 0 and 1: finding a leader and obtaining a quorum's promise for its epoch (zab.md §1.5 L1 to L3, F1 to F3). Also transfers
/// leadership without an election (§4.2 R3, R6).
/// </summary>
internal sealed partial class ZabCore
{
    /// <summary>
    /// Gets whether the member may lead: it is a voter with weight, knows all active configurations, has no damaged entries, and is not
    /// shutting down.
    /// </summary>
    private bool MayCampaign
    {
        get
        {
            bool isIntact = S.Damaged.Count == 0;
            Mutants.Swap(Mutant.ZabMarkedStands, ref isIntact, true);
            return S.SelfVotes && S.Outgoing is null or { VoterCount: > 0 } && isIntact && !S.Retiring && Electors().MayLead(S.Self);
        }
    }

    private Electorate Electors() =>
        S.Outgoing is { } outgoing
            ? new Electorate(S.Self, S.Directory, S.Configuration, outgoing)
            : new Electorate(S.Self, S.Directory, S.Configuration);

    // ---- Phase 0

    /// <summary>Starts looking for a leader and keeps the log (F11, L11). Voters hold an election; observers are invited.</summary>
    private void StartLooking(string reason)
    {
        Leave();
        S.Phase = ZabPhase.Looking;
        S.Role = S.SelfVotes ? Role.Candidate : Role.Follower;
        S.Leader = ReplicaId.None;
        S.LeaderEnd = default;
        _out.Log("looks for a leader: " + reason, (long)S.Accepted);
        if (S.Damaged.Count > 0 && S.LossDeadline == Instant.Never)
            S.LossDeadline = S.CountedNow + _options.SilenceMicros;
        if (!S.SelfVotes)
            _election!.OnLeaderFound(ReplicaId.None, 0, default);
        else if (!S.SoleVoter)
        {
            S.InitDeadline = S.CountedNow + _options.SilenceMicros;
            Decided(_election!.StartLooking(S.CountedNow, MayCampaign ? new Vote(S.Self, S.DurableEnd) : Vote.None, Electors(), _out));
        }
        else if (MayCampaign)
            BecomeProspectiveLeader("it is alone");
    }

    /// <summary>
    /// Handles an election timeout. A voter that has not yet seen the configuration that promotes it does not vote and waits to be called,
    /// so a member that knows of no better candidate calls the voters. (The recipients do not check their own configuration,
    /// storage.md §6.3.) Other members restart the election, because more of their log may be durable by now.
    /// </summary>
    private void OnInitTimeout()
    {
        if (S.Phase == ZabPhase.Looking && _election!.CurrentVote.Leader == S.Self && MayCampaign)
        {
            Rules.Reached(Rule.ZabCalledUnelected);
            BecomeProspectiveLeader("it heard of nobody better");
        }
        else if (S.Role == Role.Candidate && S.SoleVoter && S.PromisePending)
            AwaitElection(); // only its slow disk is missing, and a new epoch would wait for it again
        else
            StartLooking("nobody was elected in time");
    }

    private void AwaitElection() => S.InitDeadline = S.CountedNow + _options.InitMicros + S.ElectionBackoff;

    /// <summary>Acts on the election's result, if there is one.</summary>
    private void Decided(in Vote vote)
    {
        if (vote.Leader.IsNone)
            return;
        if (vote.Leader != S.Self)
            FollowCandidate(vote);
        else if (MayCampaign)
            BecomeProspectiveLeader("it was elected");
        else
            StartLooking("it may not lead");
    }

    private void OnElection(Sender from, ElectionMessage m)
    {
        if (m.FromLooker)
            LeaveSilentLeader();
        if (m.FromLooker && S.Role == Role.Leader)
        {
            // The sender lost contact or acted on a spurious link reset. It rejoins in one round trip, without a new epoch.
            Rules.Reached(Rule.ZabLookerCalledBack);
            if (S.Learner(from.Id) is { } p && p.Directory == from.Directory)
                SendNewEpoch(p);
        }
        else if (m.FromLooker && S.Role == Role.Candidate && S.Phase == ZabPhase.Discovery)
            _out.Send(from.Id, new Call(S.End));
        else if (
            m.FromLooker
            && S.Role == Role.Follower
            && S.Leader == from.Id
            && S.SelfVotes
            && !from.Old
            && S.CountedNow - S.LeaderContactAt > 2 * _options.HeartbeatMicros
        )
        {
            Rules.Reached(Rule.ZabLeaderLooks);
            StartLooking("its leader looks for one itself");
        }
        Decided(_election!.Receive(S.CountedNow, from, m, _out));
    }

    /// <summary>Clears the leader state and the incoming stream. Uncommitted proposals are reported as unknown, never refused.</summary>
    private void Leave()
    {
        if (S.Role == Role.Leader || S.EpochChosen || S.Learners.Length > 0)
            ReleaseLeadership();
        S.Reads.RefuseForwarded(_out);
        S.Opened = false;
        S.Position = 0;
        S.SilenceDeadline = S.InitDeadline = Instant.Never;
    }

    private void ReleaseLeadership()
    {
        S.Reads.EndLeadership(_out);
        if (S.ChangeProposal != 0)
            _out.Answer(S.ChangeProposal, AnswerKind.Unknown, reason: "leadership was lost");
        if (S.TransferProposal != 0)
            _out.Answer(S.TransferProposal, AnswerKind.Unknown, reason: "leadership was lost");
        S.ChangeIndex = S.ChangeProposal = S.TransferProposal = 0;
        S.Successor = ReplicaId.None;
        S.HeartbeatDeadline = S.QuorumDeadline = S.TransferDeadline = Instant.Never;
        S.EpochChosen = false;
        S.Learners = [];
        S.EpochStart = S.Counter = 0;
    }

    // ---- Phase 1: the prospective leader

    /// <summary>Becomes a prospective leader, which waits for CEPOCH from a quorum (L1).</summary>
    private void BecomeProspectiveLeader(string reason)
    {
        Leave();
        S.Phase = ZabPhase.Discovery;
        S.Role = Role.Candidate;
        S.Leader = ReplicaId.None;
        S.LeaderEnd = S.End;
        AwaitElection();
        _out.Log("prospective leader: " + reason, (long)S.Accepted);
        Rules.Reached(Rule.ZabProspected);
        _election!.OnLeaderFound(S.Self, 0, S.End);
        SyncLearners();
        var early = S.EarlyCEpochs;
        S.EarlyCEpochs = [];
        foreach (var e in early)
            if (
                S.CountedNow - e.At < _options.SilenceMicros
                && S.Learner(e.Id) is { } p
                && p.Directory == e.Directory
                && TrackRun(p, e.Message.Run)
            )
                TakeCEpoch(p, e.Message);
        if (S.Phase != ZabPhase.Discovery || S.Role != Role.Candidate)
            return; // an early CEPOCH reported a more recent history
        foreach (var p in S.Learners)
            if (p.IsVoter && !p.SentCEpoch)
                _out.Send(p.Id, new Call(S.End));
        ChooseEpochIfFollowed();
    }

    /// <summary>
    /// Handles CEPOCH (L2). A looking member becomes a prospective leader when a quorum follows it, regardless of its own election. A
    /// leader invites the sender into its epoch.
    /// </summary>
    private void OnCEpoch(Sender from, CEpoch m)
    {
        S.HighestAccepted = Math.Max(S.HighestAccepted, m.Accepted);
        LearnActivated(m.Committed);
        if (m.Turns && S.Phase == ZabPhase.Looking && S.SelfVotes)
        {
            S.EarlyCEpochs.RemoveAll(e => e.Id == from.Id);
            S.EarlyCEpochs.Add(new EarlyCEpoch(from.Id, from.Directory, m, S.CountedNow));
            if (MayCampaign && S.Reached(QuorumPhase.Election, new EarlyValues(S)) >= 1)
                BecomeProspectiveLeader("a quorum turned to it");
            return;
        }
        if (S.Role == Role.Follower)
        {
            if (m.Turns)
                SendCEpoch(from.Id, turns: false); // this member is not a leader, so it only reports its state
            else if (S.Leader == from.Id && S.Phase == ZabPhase.Discovery)
                StartLooking("the one it turned to leads nobody");
            return;
        }
        if (
            S.Role == Role.Candidate && S.Phase == ZabPhase.Discovery && YieldToNewerHistory(from.Id, m.Stands, m.End)
            || AcceptSender(from, m.Run, 0) is not { } p
        )
            return;
        if (S.Role == Role.Candidate)
        {
            TakeCEpoch(p, m);
            ChooseEpochIfFollowed();
        }
        else if (m.Accepted > S.Accepted)
        {
            // F3 forbids the sender to follow this epoch, so it could never join a quorum. Start a newer epoch under the same leader.
            Rules.Reached(Rule.ZabEpochRenewed);
            HandOverTo(S.Self, "a member has accepted a newer epoch");
        }
        else if (p.State == LearnerState.Away)
            SendNewEpoch(p);
    }

    private void TakeCEpoch(LearnerProgress p, CEpoch m)
    {
        if (S.Role != Role.Candidate || S.Phase != ZabPhase.Discovery)
            return;
        p.CanLead = m.Stands;
        if (YieldToNewerHistory(p.Id, p.CanLead, m.End) || !m.Turns)
            return;
        p.SentCEpoch = true;
        if (!S.EpochChosen)
            return;
        if (m.Accepted > S.Accepted)
            ChooseHigherEpoch();
        else if (p.State == LearnerState.Away && !p.GotNewEpoch)
            SendNewEpoch(p); // the next heartbeat resends a lost NEWEPOCH
    }

    /// <summary>Chooses an epoch above all accepted ones once a quorum has sent CEPOCH (L2), and announces it when durable.</summary>
    private void ChooseEpochIfFollowed()
    {
        if (
            S.EpochChosen
            || S.Role != Role.Candidate
            || S.Phase != ZabPhase.Discovery
            || S.Reached(QuorumPhase.Election, new LearnerValues(S, VoterValue.SentCEpoch, 1)) < 1
        )
            return;
        Rules.Reached(Rule.ZabEpochChosen);
        S.EpochChosen = true;
        Accept(Math.Max(S.HighestAccepted, S.Accepted) + 1, S.Self, S.Directory);
        _out.Log("new epoch", (long)S.Accepted);
        foreach (var p in S.Learners)
            if (p.SentCEpoch)
                SendNewEpoch(p);
    }

    private void ChooseHigherEpoch()
    {
        Rules.Reached(Rule.ZabHigherEpochChosen);
        S.EpochChosen = false;
        foreach (var p in S.Learners)
        {
            p.Promised = p.GotNewEpoch = false;
            p.State = LearnerState.Away;
        }
        ChooseEpochIfFollowed();
    }

    private void SendNewEpoch(LearnerProgress p)
    {
        p.GotNewEpoch = true;
        var after = S.PromisePending ? S.PromiseTicket : Ticket.None;
        Mutants.Swap(Mutant.ZabNewEpochUngated, ref after, Ticket.None);
        _out.Send(p.Id, new NewEpoch(S.Accepted, S.End, S.Role == Role.Leader), after);
    }

    /// <summary>Handles ACK-E (L3), which a learner also sends to request a new stream.</summary>
    private void OnAckEpoch(Sender from, AckEpoch m)
    {
        if (!S.EpochChosen || m.Epoch != S.Accepted || AcceptSender(from, m.Run, m.SentMicros) is not { } p)
            return;
        if (p.State != LearnerState.Away && m.Attempt <= p.Attempt)
            return; // a duplicate, or superseded by a later attempt
        OpenStream(p, m);
        if (S.Role == Role.Leader)
        {
            SendEntries(p);
            return;
        }
        if (YieldToNewerHistory(p.Id, p.CanLead, m.End))
            return;
        bool counts = m.Answer == EpochAnswer.Promised && !S.End.IsBehind(m.End);
        Rules.Reached(Rule.ZabUncountedAck, !counts);
        Mutants.Swap(Mutant.ZabUncountedAckCounted, ref counts, true);
        Mutants.Swap(Mutant.ZabLeadsFromBehind, ref counts, m.Answer == EpochAnswer.Promised);
        if (m.Answer == EpochAnswer.PromisedToAnother && !counts && p.IsVoter)
        {
            ChooseHigherEpoch();
            return;
        }
        p.Promised = counts;
        LeadIfPromised();
    }

    /// <summary>
    /// Hands over, without an election, to a follower whose history is more recent and may contain committed entries (L3: "Follower is
    /// ahead of the leader"). The follower's own configuration decides whether it may lead, because the local one is as old as the local
    /// history and may list the follower as a learner or not at all.
    /// </summary>
    private bool YieldToNewerHistory(ReplicaId id, bool stands, in LogEnd end)
    {
        Mutants.Swap(Mutant.ZabLeadsFromBehind, ref stands, false);
        if (!S.End.IsBehind(end) || !stands)
            return false;
        Rules.Reached(Rule.ZabYieldedToWhoIsAhead);
        HandOverTo(id, "a follower has the newer history", end);
        return true;
    }

    // ---- Phase 1: the follower

    /// <summary>Follows a prospective leader and sends it CEPOCH (F1, F2).</summary>
    private void FollowCandidate(in Vote vote)
    {
        Leave();
        S.Phase = ZabPhase.Discovery;
        S.Role = Role.Follower;
        S.Leader = vote.Leader;
        S.LeaderEnd = vote.End;
        AwaitLeader(_options.SilenceMicros);
        AwaitElection();
        _out.Log("turns to", vote.Leader.Value);
        Rules.Reached(Rule.ZabTurned);
        if (S.SuspectedLeader == vote.Leader)
            S.SuspectedLeader = ReplicaId.None;
        _election!.OnLeaderFound(vote.Leader, 0, vote.End);
        SendCEpoch(vote.Leader, turns: true);
    }

    private void SendCEpoch(ReplicaId to, bool turns)
    {
        long committed = Math.Max(S.ActivatedTicket <= S.Durable ? S.Activated : 0, S.Log.BeginIndex);
        S.Log.TryTermOf(committed, out ulong epoch);
        _out.Send(to, new CEpoch(S.Run, S.Accepted, S.End, new LogEnd(epoch, committed), turns, MayCampaign));
    }

    /// <summary>Handles a prospective leader's invitation, which also serves as its heartbeat.</summary>
    private void OnCall(Sender from, Call m)
    {
        LeaveSilentLeader();
        if (S.Leader == from.Id && S.Role == Role.Follower)
        {
            if (S.Opened)
                FollowCandidate(new Vote(from.Id, m.End)); // the leader is starting a new epoch
            else
            {
                RecordLeaderContact(from);
                SendCEpoch(from.Id, turns: true);
            }
        }
        else if (Prefers(from, m.End))
            FollowCandidate(new Vote(from.Id, m.End));
        // The caller then yields, or learns that it needs no quorum of the removed voters.
        else if (m.End.IsBehind(S.End))
            SendCEpoch(from.Id, turns: false);
    }

    /// <summary>
    /// Returns whether to follow a prospective leader. A looking member does, unless its own history is more recent. A member in discovery
    /// switches to a better one, so that two prospective leaders do not wait for each other's followers. A member never leaves an elected
    /// leader for it, nor a leader to which it has already promised an epoch.
    /// </summary>
    private bool Prefers(in Sender from, in LogEnd end)
    {
        if (end.IsBehind(S.End) || S.Role == Role.Leader || S.EpochChosen || S.Phase > ZabPhase.Discovery)
            return false;
        bool prefers =
            S.Phase == ZabPhase.Looking
            || new Vote(from.Id, end).Outranks(new Vote(S.Role == Role.Follower ? S.Leader : S.Self, S.LeaderEnd));
        Rules.Reached(Rule.ZabCalled, prefers);
        return prefers;
    }

    /// <summary>Handles NEWEPOCH (F3).</summary>
    private void OnNewEpoch(Sender from, NewEpoch m)
    {
        bool old = m.Epoch < S.Accepted;
        Mutants.Swap(Mutant.ZabOldEpochFollowed, ref old, false);
        if (old)
        {
            // The receiver must refuse an old epoch. The reply tells the leader which epoch it has to exceed.
            Rules.Reached(Rule.ZabOldEpochRefused);
            SendCEpoch(from.Id, turns: S.Role == Role.Follower && S.Leader == from.Id);
            return;
        }
        bool mine = S.Role == Role.Follower && S.Leader == from.Id && (!S.Opened || m.Epoch > S.Accepted);
        if (m.Elected ? MayJoin(from, m.Epoch) : mine || Prefers(from, m.End))
            Join(from, m.Epoch, m.End, isBehind: m.Elected && m.End.Index > S.Log.Last);
    }

    /// <summary>Returns whether to join an elected leader. A quorum promised it this epoch, so older leaders have lost theirs.</summary>
    private bool MayJoin(in Sender from, ulong epoch)
    {
        Invariant.That(S.Role != Role.Leader || epoch != S.Accepted, "Z-LEADER-ONE", $"{from.Id} and {S.Self} both lead epoch {epoch}");
        Invariant.That(
            !S.FollowsElected || epoch != S.Accepted || S.Leader == from.Id,
            "Z-LEADER-ONE",
            $"{from.Id} and {S.Leader} both lead epoch {epoch}"
        );
        return epoch >= S.Accepted;
    }

    /// <summary>Persists acceptedEpoch and then sends ACK-E. From then on, only messages of this attempt are applied.</summary>
    private void Join(in Sender from, ulong epoch, in LogEnd end, bool isBehind)
    {
        bool again =
            S.Role == Role.Follower
            && S.Leader == from.Id
            && S.Phase == ZabPhase.Synchronisation
            && S.Accepted == epoch
            && !S.Opened
            && S.Attempt > 0;
        if (S.Role != Role.Follower || S.Leader != from.Id)
        {
            Leave();
            AwaitElection();
        }
        if (S.Leader != from.Id || epoch != S.Accepted || S.Phase < ZabPhase.Synchronisation)
        {
            S.EchoedRound = S.AckedMatch = 0;
            S.AckedGate = Ticket.None;
            // Session activity was reported to another leader or epoch, so the first ACK must not claim it (sessions.md §6.1).
            S.AnsweredUpTo = Math.Min(S.AnsweredUpTo, 0);
        }
        if (epoch > S.Accepted)
            Accept(epoch, from.Id, from.Directory);
        S.Phase = ZabPhase.Synchronisation;
        S.Role = Role.Follower;
        S.Leader = from.Id;
        S.LeaderDirectory = from.Directory;
        S.LeaderEnd = end;
        S.SuspectedLeader = ReplicaId.None;
        _election!.OnLeaderFound(from.Id, epoch, end);
        RecordLeaderContact(from, isBehind);
        if (again)
            SendAckEpoch(); // the earlier ACK-E is in flight or was lost
        else
            RequestStream();
    }

    /// <summary>
    /// Resets the leader timeout. A message that the host flagged as old does not extend it (DESIGN §3, Time). A learner that lacks
    /// committed entries waits longer, because they delay the heartbeats, and a new attempt would discard those in flight (links.md §6).
    /// </summary>
    private void RecordLeaderContact(in Sender from, bool isBehind = false)
    {
        Mutants.Swap(Mutant.ZabCatchUpTimesOut, ref isBehind, false);
        if (!from.Old || S.SilenceDeadline == Instant.Never)
            AwaitLeader(isBehind ? Math.Max(_options.InitMicros, _options.SilenceMicros) : _options.SilenceMicros);
    }

    private void AwaitLeader(long micros) => (S.LeaderContactAt, S.SilenceDeadline) = (S.CountedNow, S.CountedNow + micros);

    /// <summary>Ends the longer wait of a learner that is behind, because another member needs its vote.</summary>
    private void LeaveSilentLeader()
    {
        long usual = S.LeaderContactAt + _options.SilenceMicros;
        if (S.SilenceDeadline != Instant.Never && S.SilenceDeadline > usual && S.CountedNow >= usual)
            StartLooking("its leader is silent");
    }

    // ---- Handover without an election

    /// <summary>Designates the next leader and notifies the learners (§4.2 R3, R6). A handover to itself starts a new epoch.</summary>
    private void HandOverTo(ReplicaId heir, string reason, LogEnd end = default)
    {
        if (end == default)
            end = S.End;
        _out.Log("hands over: " + reason, heir.Value);
        Rules.Reached(Rule.ZabHandedOver);
        var message = new HandOver(S.Role == Role.Leader ? S.Accepted : 0, heir);
        foreach (var p in S.Learners)
            if (p.SentCEpoch || p.State != LearnerState.Away || p.Id == heir)
                _out.Send(p.Id, message);
        if (S.TransferProposal != 0 && heir == S.Successor)
        {
            _out.Answer(S.TransferProposal, AnswerKind.Done);
            S.TransferProposal = 0;
        }
        if (heir == S.Self)
            BecomeProspectiveLeader(reason);
        else if (S.SelfVotes)
            FollowCandidate(new Vote(heir, end));
        else
            StartLooking("it has no vote any more");
    }

    private void OnHandOver(Sender from, HandOver m)
    {
        if (S.Role != Role.Follower || S.Leader != from.Id || (S.Opened ? m.Epoch != S.Accepted : m.Epoch != 0 && m.Epoch != S.Accepted))
            return;
        if (m.To != S.Self)
            FollowCandidate(new Vote(m.To, S.LeaderEnd));
        else if (MayCampaign)
            BecomeProspectiveLeader("it was designated");
        else
            StartLooking("it was designated and may not lead");
    }

    // ---- Link changes, which are only hints

    protected override void OnLinkDown(ReplicaId peer)
    {
        OnUndelivered(peer);
        if (S.Role != Role.Follower || peer != S.Leader)
            return;
        Rules.Reached(Rule.ZabLinkHinted);
        if (S.SelfVotes)
        {
            S.SuspectedLeader = peer;
            S.SuspectedUntil = S.CountedNow + _options.HeartbeatMicros;
        }
        StartLooking("the link to its leader was reset");
    }

    protected override void OnLinkUp(LinkUp m)
    {
        if (S.SuspectedLeader == m.Peer)
            S.SuspectedLeader = ReplicaId.None;
        if (S.Learner(m.Peer) is { } p)
        {
            if (p.Directory != m.Directory || !TrackRun(p, m.Run))
                return;
            Rewind(p);
            InviteLearner(p);
        }
        else if (S.Phase == ZabPhase.Looking)
            _election!.OnLinkUp(m.Peer, _out);
        else if (S.Role == Role.Follower && S.Leader == m.Peer && S.Phase == ZabPhase.Discovery)
            SendCEpoch(m.Peer, turns: true);
    }
}

/// <summary>Supplies 1 for each voter that recently sent CEPOCH to this member while it was still looking.</summary>
internal readonly struct EarlyValues(ZabState state) : IVoterValues
{
    public long ValueOf(ConfiguredMember voter)
    {
        if (voter.Id == state.Self)
            return voter.Directory == state.Directory ? 1 : 0;
        foreach (var e in state.EarlyCEpochs)
            if (e.Id == voter.Id && e.Directory == voter.Directory && state.CountedNow - e.At < Limits.ElectionTimeoutMicros)
                return 1;
        return 0;
    }
}
