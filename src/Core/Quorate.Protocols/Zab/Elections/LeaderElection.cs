namespace Quorate.Protocols.Zab;

/// <summary>
/// Implements LeaderElection (zab.md §3.3). A looking voter polls the voters one by one, adopts the best vote, and repeats until a quorum
/// agrees. Voters only answer queries. Votes for a member that did not answer are dropped, which is the only protection against electing a
/// dead one. Unlike ZooKeeper, which ranked by zxid alone, it ranks by current epoch first; otherwise the winner could lack committed
/// entries and be refused forever.
/// </summary>
internal sealed class LeaderElection(ElectionOptions options) : IElection
{
    private ReceivedVotes _heard = new();
    private Electorate? _electorate;
    private bool _looking;
    private Vote _own;
    private Vote _vote;
    private VoterState _leader;
    private long _election; // replies from earlier elections are ignored
    private int _asked; // the index of the voter being polled; past the last voter, the pause between rounds
    private long _deadline = Instant.Never;

    public long NextWake => _deadline;

    public Vote CurrentVote => _looking ? _vote : Vote.None;

    private VoterState Own => _looking ? new VoterState(ElectionState.Looking, _vote, _election, 0) : _leader;

    public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox)
    {
        Rules.Reached(Rule.ZabLooked);
        _electorate = electorate;
        _looking = true;
        _leader = default;
        _own = _vote = own;
        _election++;
        return BeginRound(now, outbox);
    }

    public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end)
    {
        _looking = false;
        _deadline = Instant.Never;
        _leader = VoterState.Settled(new Vote(leader, end), _electorate, _election, epoch);
    }

    public void OnLinkUp(ReplicaId peer, Outbox outbox)
    {
        if (_looking && _asked < _electorate!.Voters.Length && _electorate.Voters[_asked] == peer)
            outbox.Send(peer, new VoteQuery(_election));
    }

    public Vote Wake(long now, Outbox outbox)
    {
        if (now < _deadline)
            return Vote.None;
        return _asked < _electorate!.Voters.Length ? AskNext(now, outbox) : BeginRound(now, outbox); // skip a voter that does not reply
    }

    public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox)
    {
        if (message is VoteQuery query)
        {
            if (!Own.Vote.Leader.IsNone || _looking)
                outbox.Send(from.Id, new VoteReply(query.Election, Own));
            return Vote.None;
        }
        if (message is not VoteReply reply || !_looking || reply.Election != _election || !_electorate!.Counts(from.Id, from.Directory))
            return Vote.None;
        _heard.Take(from.Id, from.Directory, reply.Word);
        return _asked < _electorate.Voters.Length && _electorate.Voters[_asked] == from.Id ? AskNext(now, outbox) : Vote.None;
    }

    private Vote BeginRound(long now, Outbox outbox)
    {
        _heard.Clear();
        _asked = -1;
        return AskNext(now, outbox);
    }

    private Vote AskNext(long now, Outbox outbox)
    {
        _asked++;
        if (_asked < _electorate!.Voters.Length && _electorate.Voters[_asked] == _electorate.Self)
        {
            _heard.Take(_electorate.Self, _electorate.Directory, Own);
            _asked++;
        }
        if (_asked >= _electorate.Voters.Length)
            return Tally(now);
        _deadline = now + options.AnswerMicros;
        outbox.Send(_electorate.Voters[_asked], new VoteQuery(_election));
        return Vote.None;
    }

    /// <summary>Elects a responsive candidate that has a quorum of votes. Otherwise adopts the best one as the next round's vote.</summary>
    private Vote Tally(long now)
    {
        var best = Vote.None;
        foreach (var h in _heard.All)
        {
            var vote = h.Word.Vote;
            if (vote.Leader.IsNone || Declines(vote) || !_electorate!.MayLead(vote.Leader))
                continue;
            if (_electorate.IsQuorum(new VotesFor(_heard, vote.Leader)))
                return Decide(vote);
            if (vote.Outranks(best))
                best = vote;
        }
        Mutants.Swap(Mutant.ElectionVoteKept, ref best, best.Leader.IsNone ? _vote : best);
        // If no candidate replied, revert to the initial vote. Otherwise voters could keep voting for a dead member (ZOOKEEPER-569).
        _vote = best.Leader.IsNone ? _own : best;
        _deadline = now + options.PauseMicros;
        return Vote.None;
    }

    /// <summary>Returns whether a candidate did not reply, or declines to lead by voting for a member that does not outrank it.</summary>
    private bool Declines(in Vote vote) =>
        _heard.Of(vote.Leader) is not { } w
        || (
            vote.Leader == _electorate!.Self
                ? _own.Leader.IsNone
                : w.State == ElectionState.Looking && w.Vote.Leader != vote.Leader && !w.Vote.Outranks(vote)
        );

    private Vote Decide(in Vote vote)
    {
        Rules.Reached(Rule.ZabDecided);
        OnLeaderFound(vote.Leader, 0, vote.End);
        return vote;
    }

    public IElection Copy()
    {
        var copy = (LeaderElection)MemberwiseClone();
        copy._heard = _heard.Copy();
        return copy;
    }

    public void AddTo(ref Fingerprint print)
    {
        print.Add(_looking);
        print.Add(_asked);
        ReceivedVotes.Add(ref print, _vote);
        ReceivedVotes.Add(ref print, _leader.Vote);
        _heard.AddTo(ref print);
        print.Add(_deadline != Instant.Never);
    }

    /// <summary>Supplies 1 for each voter that names this candidate, ignoring the log end, which varies over time (zab.md §3.3).</summary>
    private readonly struct VotesFor(ReceivedVotes heard, ReplicaId leader) : Quorums.IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => heard.Of(voter.Id, voter.Directory) is { } w && w.Vote.Leader == leader ? 1 : 0;
    }
}
