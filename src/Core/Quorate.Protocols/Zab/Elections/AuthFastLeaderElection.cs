namespace Quorate.Protocols.Zab;

/// <summary>
/// Implements AuthFastLeaderElection (zab.md §3.4) on top of <see cref="FastLeaderElection"/>. Each vote is resent until acknowledged, and
/// is trusted only with the challenge that the receiver issued for it, which proves that the sender receives at its claimed address. A new
/// vote replaces one that is still pending for the same voter.
/// </summary>
internal sealed class AuthFastLeaderElection : IElection
{
    /// <summary>An unacknowledged vote. The challenge is 0 until the receiver has issued one.</summary>
    private readonly record struct PendingVote(ReplicaId To, long Tag, VoterState Word, ulong Challenge, int Tries, long Deadline);

    /// <summary>The challenge that a peer must present with its vote of this tag.</summary>
    private readonly record struct IssuedChallenge(ReplicaId To, long Tag, ulong Number);

    private readonly ElectionOptions _options;
    private readonly Outbox _innerOutbox = new(); // collects the inner election's output during one step
    private IElection _votes;
    private List<PendingVote> _pendingVotes = [];
    private List<IssuedChallenge> _challenges = [];
    private Electorate? _electorate;
    private long _lastTag;
    private VoterState _own;
    private Prng _rng;

    public AuthFastLeaderElection(ElectionOptions options, ulong seed)
    {
        _options = options;
        _votes = new FastLeaderElection(options);
        _rng = new Prng(seed);
    }

    private AuthFastLeaderElection(AuthFastLeaderElection other)
    {
        _options = other._options;
        _votes = other._votes.Copy();
        _pendingVotes = [.. other._pendingVotes];
        _challenges = [.. other._challenges];
        _electorate = other._electorate;
        _lastTag = other._lastTag;
        _own = other._own;
        _rng = other._rng;
    }

    public long NextWake
    {
        get
        {
            long earliest = _votes.NextWake;
            foreach (var vote in _pendingVotes)
                earliest = Math.Min(earliest, vote.Deadline);
            return earliest;
        }
    }

    public Vote CurrentVote => _votes.CurrentVote;

    public Vote StartLooking(long now, in Vote own, Electorate electorate, Outbox outbox)
    {
        _electorate = electorate;
        _pendingVotes.Clear();
        return Post(now, _votes.StartLooking(now, own, electorate, _innerOutbox), outbox);
    }

    public void OnLeaderFound(ReplicaId leader, ulong epoch, in LogEnd end)
    {
        _votes.OnLeaderFound(leader, epoch, end);
        _own = VoterState.Settled(new Vote(leader, end), _electorate, _own.Round, epoch);
    }

    public void OnLinkUp(ReplicaId peer, Outbox outbox)
    {
        foreach (var vote in _pendingVotes)
            if (vote.To == peer)
                Send(vote, outbox);
    }

    public Vote Wake(long now, Outbox outbox)
    {
        // A voter that has decided keeps resending its pending votes, but only a limited number of times.
        _pendingVotes.RemoveAll(l => now >= l.Deadline && l.Tries >= 3 && _own.State != ElectionState.Looking);
        for (int i = 0; i < _pendingVotes.Count; i++)
        {
            if (now < _pendingVotes[i].Deadline)
                continue;
            int tries = Math.Min(_pendingVotes[i].Tries + 1, 5);
            ulong challenge = tries < 3 ? _pendingVotes[i].Challenge : 0; // the receiver may have restarted and lost the challenge
            _pendingVotes[i] = _pendingVotes[i] with
            {
                Tries = tries,
                Challenge = challenge,
                Deadline = now + (_options.AnswerMicros << tries),
            };
            Send(_pendingVotes[i], outbox);
        }
        return now >= _votes.NextWake ? Post(now, _votes.Wake(now, _innerOutbox), outbox) : Vote.None;
    }

    public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox)
    {
        switch (message)
        {
            case ChallengeRequest m:
                outbox.Send(from.Id, new Challenge(m.Tag, ChallengeFor(from.Id, m.Tag)));
                return Vote.None;
            case Challenge m:
                TakeChallenge(now, from.Id, m, outbox);
                return Vote.None;
            case ChallengedVote m:
                return TakeVote(now, from, m, outbox);
            case VoteAck m:
                int at = _pendingVotes.FindIndex(l => l.Tag == m.Tag);
                if (at < 0 || _pendingVotes[at].To != from.Id)
                    return Vote.None;
                _pendingVotes.RemoveAt(at);
                // Unlike in ZooKeeper, a looking voter's state counts here, so a voter in an older round need not wait for a timeout.
                return Post(now, _votes.Receive(now, from, new Notification(m.Word), _innerOutbox), outbox);
            default:
                return Vote.None;
        }
    }

    /// <summary>Returns the challenge for a peer's vote. Repeated requests get the same one; only the latest tag is kept.</summary>
    private ulong ChallengeFor(ReplicaId peer, long tag)
    {
        foreach (var challenge in _challenges)
            if (challenge.To == peer && challenge.Tag == tag)
                return challenge.Number;
        _challenges.RemoveAll(g => g.To == peer);
        _challenges.Add(new IssuedChallenge(peer, tag, _rng.Next() | 1));
        return _challenges[^1].Number;
    }

    private void TakeChallenge(long now, ReplicaId from, Challenge m, Outbox outbox)
    {
        for (int i = 0; i < _pendingVotes.Count; i++)
        {
            if (_pendingVotes[i].To != from || _pendingVotes[i].Tag != m.Tag || _pendingVotes[i].Challenge != 0)
                continue;
            _pendingVotes[i] = _pendingVotes[i] with { Challenge = m.Number, Tries = 0, Deadline = now + _options.AnswerMicros };
            Send(_pendingVotes[i], outbox);
        }
    }

    private Vote TakeVote(long now, in Sender from, ChallengedVote m, Outbox outbox)
    {
        bool shown = _challenges.Contains(new IssuedChallenge(from.Id, m.Tag, m.Challenge));
        Mutants.Swap(Mutant.ElectionChallengeUnchecked, ref shown, true);
        if (!shown)
        {
            Rules.Reached(Rule.ZabVoteUnchallenged);
            return Vote.None;
        }
        var decided = Post(now, _votes.Receive(now, from, new Notification(m.Word), _innerOutbox), outbox);
        outbox.Send(from.Id, new VoteAck(m.Tag, _own));
        return decided;
    }

    /// <summary>
    /// Turns the inner election's notifications into pending votes. An identical pending vote is kept, because restarting its handshake
    /// each time could prevent it from ever arriving over a slow link.
    /// </summary>
    private Vote Post(long now, Vote decided, Outbox outbox)
    {
        foreach (ref readonly var v in _innerOutbox.Actions)
        {
            if (v.Kind != OutboxActionKind.Send || v.Message is not Notification { Word: var voterState })
                continue;
            _own = voterState;
            var to = v.To;
            // The acknowledgment reports a known leader.
            if (voterState.State != ElectionState.Looking || _pendingVotes.Exists(l => l.To == to && l.Word == _own))
                continue;
            _pendingVotes.RemoveAll(l => l.To == to);
            _pendingVotes.Add(new PendingVote(to, ++_lastTag, voterState, 0, 0, now + _options.AnswerMicros));
            Send(_pendingVotes[^1], outbox);
        }
        _innerOutbox.Clear();
        return decided;
    }

    private static void Send(in PendingVote vote, Outbox outbox) =>
        outbox.Send(
            vote.To,
            vote.Challenge == 0 ? new ChallengeRequest(vote.Tag) : new ChallengedVote(vote.Tag, vote.Challenge, vote.Word)
        );

    public IElection Copy() => new AuthFastLeaderElection(this);

    public void AddTo(ref Fingerprint print)
    {
        _votes.AddTo(ref print);
        foreach (var vote in _pendingVotes)
        {
            print.Add((ulong)vote.To.Value);
            print.Add(vote.Challenge != 0);
            ReceivedVotes.Add(ref print, vote.Word.Vote);
        }
    }
}
