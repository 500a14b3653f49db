namespace Quorate.Protocols.Zab;

/// <summary>
/// Implements FastLeaderElection (zab.md §3.1). Each voter broadcasts its vote, and adopts and broadcasts any better one. A candidate wins
/// when a quorum agrees and no better vote arrives for a short time. Votes from older rounds are discarded and their senders notified. A
/// late voter joins an existing leader when a quorum, including that leader, reports it (rule J).
/// </summary>
internal sealed class FastLeaderElection(ElectionOptions options) : IElection
{
    private ReceivedVotes _proposed = new(); // this round's votes from looking voters (including this one) and from followers
    private ReceivedVotes _found = new(); // the states of members that are not looking, from any round
    private Electorate? _electorate;
    private bool _looking;
    private long _round;
    private Vote _own;
    private Vote _proposal;
    private VoterState _leader; // the leader that was found, which is reported to looking voters
    private long _decideAt = Instant.Never;
    private long _repeatAt = Instant.Never;
    private long _pause;

    public long NextWake => Math.Min(_decideAt, _repeatAt);

    public Vote CurrentVote => _looking ? _proposal : Vote.None;

    private VoterState Own => _looking ? new VoterState(ElectionState.Looking, _proposal, _round, 0) : _leader;

    public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox)
    {
        _electorate = electorate;
        _looking = true;
        _leader = default;
        _round++;
        _own = _proposal = own;
        _proposed.Clear();
        _found.Clear();
        _decideAt = Instant.Never;
        _pause = options.RepeatMicros;
        Rules.Reached(Rule.ZabLooked);
        Broadcast(now, outbox);
        return Count(now);
    }

    public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end)
    {
        _looking = false;
        _decideAt = _repeatAt = Instant.Never;
        _leader = VoterState.Settled(new Vote(leader, end), _electorate, _round, epoch);
    }

    public void OnLinkUp(ReplicaId peer, Outbox outbox)
    {
        if (_looking && _electorate!.Asks(peer))
            outbox.Send(peer, new Notification(Own));
    }

    public Vote Wake(long now, Outbox outbox)
    {
        if (now >= _decideAt)
            return Decide(_proposal);
        if (now < _repeatAt)
            return Vote.None;
        _pause = Math.Min(2 * _pause, options.MaxRepeatMicros);
        Broadcast(now, outbox);
        return Vote.None;
    }

    public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox)
    {
        if (message is not Notification { Word: var voterState })
            return Vote.None;
        if (!_looking)
        {
            if (voterState.State == ElectionState.Looking && !_leader.Vote.Leader.IsNone)
                outbox.Send(from.Id, new Notification(Own));
            return Vote.None;
        }
        bool counts = _electorate!.Counts(from.Id, from.Directory);
        Mutants.Swap(Mutant.ElectionStrangersCounted, ref counts, true);
        if (!counts)
        {
            // The vote of a non-voter, or of a member with an older configuration, does not count. Reply only if its round is older;
            // otherwise two such members could answer each other forever.
            if (voterState.State == ElectionState.Looking && voterState.Round < _round)
                outbox.Send(from.Id, new Notification(Own));
            return Vote.None;
        }
        return voterState.State == ElectionState.Looking
            ? ReceiveFromLooking(now, from, voterState, outbox)
            : ReceiveFromSettled(from, voterState);
    }

    private Vote ReceiveFromLooking(long now, in Sender from, in VoterState voterState, Outbox outbox)
    {
        if (voterState.Round < _round)
        {
            Rules.Reached(Rule.ZabOldRoundTold);
            outbox.Send(from.Id, new Notification(Own));
            return Vote.None;
        }
        bool changed = voterState.Round > _round;
        if (changed)
        {
            // Discard the old round's votes, including the one that this member adopted, because its candidate may have failed.
            Rules.Reached(Rule.ZabNewerRoundJoined);
            _round = voterState.Round;
            _proposed.Clear();
            _proposal = _own;
        }
        if (
            voterState.Vote.Outranks(_proposal)
            && _electorate!.MayLead(voterState.Vote.Leader)
            && (voterState.Vote.Leader != _electorate.Self || !_own.Leader.IsNone)
        )
        {
            Rules.Reached(Rule.ZabBetterVoteAdopted);
            _proposal = voterState.Vote;
            changed = true;
        }
        _proposed.Take(from.Id, from.Directory, voterState);
        if (changed)
        {
            _decideAt = Instant.Never;
            Broadcast(now, outbox);
        }
        return Count(now);
    }

    /// <summary>
    /// Joins an existing ensemble (rule J), checking the votes of this round first and then those of any round. The leader itself must
    /// confirm that it leads; otherwise looking voters could convince each other to follow a dead leader (ZOOKEEPER-975).
    /// </summary>
    private Vote ReceiveFromSettled(in Sender from, in VoterState voterState)
    {
        if (voterState.Round == _round)
        {
            _proposed.Take(from.Id, from.Directory, voterState);
            if (Leads(_proposed, voterState, anyEpoch: true))
                return Decide(voterState.Vote);
        }
        _found.Take(from.Id, from.Directory, voterState);
        if (!Leads(_found, voterState, anyEpoch: false))
            return Vote.None;
        _round = voterState.Round;
        return Decide(voterState.Vote);
    }

    private bool Leads(ReceivedVotes heard, in VoterState voterState, bool anyEpoch)
    {
        bool says =
            voterState.Vote.Leader == _electorate!.Self
                ? voterState.Round == _round
                : heard.Of(voterState.Vote.Leader) is { State: ElectionState.Leading };
        Mutants.Swap(Mutant.ElectionLeaderUnasked, ref says, true);
        bool joins = says && _electorate.IsQuorum(new FollowersOf(heard, voterState, anyEpoch));
        Rules.Reached(Rule.ZabEnsembleJoined, joins);
        return joins;
    }

    /// <summary>Decides on a proposal with a quorum, at once if all have voted, or after a short wait for a better vote.</summary>
    private Vote Count(long now)
    {
        if (_proposal.Leader.IsNone || !_electorate!.IsQuorum(new ProposersOf(_proposed, _proposal)))
            return Vote.None;
        if (_proposed.Count == _electorate.Voters.Length || options.WaitMicros == 0)
            return Decide(_proposal);
        if (_decideAt == Instant.Never)
            _decideAt = now + options.WaitMicros;
        return Vote.None;
    }

    private Vote Decide(in Vote vote)
    {
        Rules.Reached(Rule.ZabDecided);
        OnLeaderFound(vote.Leader, 0, vote.End);
        return vote;
    }

    private void Broadcast(long now, Outbox outbox)
    {
        _proposed.Take(_electorate!.Self, _electorate.Directory, Own);
        _repeatAt = now + _pause;
        var message = new Notification(Own);
        foreach (var voter in _electorate.Voters)
            if (voter != _electorate.Self)
                outbox.Send(voter, message);
    }

    public IElection Copy()
    {
        var copy = (FastLeaderElection)MemberwiseClone();
        copy._proposed = _proposed.Copy();
        copy._found = _found.Copy();
        return copy;
    }

    public void AddTo(ref Fingerprint print)
    {
        print.Add(_looking);
        print.Add(_round);
        ReceivedVotes.Add(ref print, _proposal);
        ReceivedVotes.Add(ref print, _leader.Vote);
        _proposed.AddTo(ref print);
        _found.AddTo(ref print);
        print.Add(_decideAt != Instant.Never);
        print.Add(_repeatAt != Instant.Never);
    }
}
