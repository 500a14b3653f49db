namespace Quorate.Protocols.Zab;

/// <summary>
/// Implements AuthFastLeaderElection (zab.md §3.4) on top of <see cref="FastLeaderElection"/>. Each vote is resent until acknowledged, and
/// is trusted only with the challenge that the receiver issued for it, which proves that the sender receives at its claimed address. A new
/// vote replaces one that is still pending for the same voter.
/// </summary>
internal sealed class AuthFastLeaderElection : IElection
{
    /// <summary>An unacknowledged vote. The challenge is 0 until the receiver has issued one.</summary>
    private readonly record struct Letter(ReplicaId To, long Tag, VoterState Word, ulong Challenge, int Tries, long Deadline);

    /// <summary>The challenge that a peer must present with its vote of this tag.</summary>
    private readonly record struct Given(ReplicaId To, long Tag, ulong Number);

    private readonly ElectionOptions _options;
    private readonly Outbox _said = new(); // of the election inside, within one step
    private IElection _votes;
    private List<Letter> _letters = [];
    private List<Given> _given = [];
    private Electorate? _electorate;
    private long _lastTag;
    private VoterState _own;
    private Prng _chance;

    public AuthFastLeaderElection(ElectionOptions options, ulong seed)
    {
        _options = options;
        _votes = new FastLeaderElection(options);
        _chance = new Prng(seed);
    }

    private AuthFastLeaderElection(AuthFastLeaderElection other)
    {
        _options = other._options;
        _votes = other._votes.Copy();
        _letters = [.. other._letters];
        _given = [.. other._given];
        _electorate = other._electorate;
        _lastTag = other._lastTag;
        _own = other._own;
        _chance = other._chance;
    }

    public long NextWake
    {
        get
        {
            long earliest = _votes.NextWake;
            foreach (var letter in _letters) earliest = Math.Min(earliest, letter.Deadline);
            return earliest;
        }
    }

    public Vote Leaning => _votes.Leaning;

    public Vote Look(long now, in Vote own, Electorate electorate, Outbox outbox)
    {
        _electorate = electorate;
        _letters.Clear();
        return Post(now, _votes.Look(now, own, electorate, _said), outbox);
    }

    public void Found(ReplicaId leader, ulong epoch, in LogEnd end)
    {
        _votes.Found(leader, epoch, end);
        _own = leader.IsNone ? default : new VoterState(leader == _electorate?.Self ? ElectionState.Leading : ElectionState.Following, new Vote(leader, end), _own.Round, epoch);
    }

    public void Linked(ReplicaId peer, Outbox outbox)
    {
        foreach (var letter in _letters)
            if (letter.To == peer) Send(letter, outbox);
    }

    public Vote Wake(long now, Outbox outbox)
    {
        // Who has decided still owes its vote to the others, but not for ever.
        _letters.RemoveAll(l => now >= l.Deadline && l.Tries >= 3 && _own.State != ElectionState.Looking);
        for (int i = 0; i < _letters.Count; i++)
        {
            if (now < _letters[i].Deadline) continue;
            int tries = Math.Min(_letters[i].Tries + 1, 5);
            ulong challenge = tries < 3 ? _letters[i].Challenge : 0; // its addressee may have begun a new life, which gave out no number yet
            _letters[i] = _letters[i] with { Tries = tries, Challenge = challenge, Deadline = now + (_options.AnswerMicros << tries) };
            Send(_letters[i], outbox);
        }
        return now >= _votes.NextWake ? Post(now, _votes.Wake(now, _said), outbox) : Vote.None;
    }

    public Vote Receive(long now, in Sender from, ElectionMessage message, Outbox outbox)
    {
        switch (message)
        {
            case ChallengeRequest m:
                outbox.Send(from.Id, new Challenge(m.Tag, NumberFor(from.Id, m.Tag)));
                return Vote.None;
            case Challenge m:
                TakeChallenge(now, from.Id, m, outbox);
                return Vote.None;
            case ChallengedVote m:
                return TakeVote(now, from, m, outbox);
            case VoteAck m:
                int at = _letters.FindIndex(l => l.Tag == m.Tag);
                if (at < 0 || _letters[at].To != from.Id) return Vote.None;
                _letters.RemoveAt(at);
                return Post(now, _votes.Receive(now, from, new Notification(m.Word), _said), outbox); // ZooKeeper leaves a looker's word out here, and who is in an older round learns of it by silence
            default:
                return Vote.None;
        }
    }

    /// <summary>The same number for the same letter, however often it is asked for; the newest letter of a peer counts.</summary>
    private ulong NumberFor(ReplicaId peer, long tag)
    {
        foreach (var given in _given)
            if (given.To == peer && given.Tag == tag) return given.Number;
        _given.RemoveAll(g => g.To == peer);
        _given.Add(new Given(peer, tag, _chance.Next() | 1));
        return _given[^1].Number;
    }

    private void TakeChallenge(long now, ReplicaId from, Challenge m, Outbox outbox)
    {
        for (int i = 0; i < _letters.Count; i++)
        {
            if (_letters[i].To != from || _letters[i].Tag != m.Tag || _letters[i].Challenge != 0) continue;
            _letters[i] = _letters[i] with { Challenge = m.Number, Tries = 0, Deadline = now + _options.AnswerMicros };
            Send(_letters[i], outbox);
        }
    }

    private Vote TakeVote(long now, in Sender from, ChallengedVote m, Outbox outbox)
    {
        bool shown = _given.Contains(new Given(from.Id, m.Tag, m.Challenge));
        Mutants.Swap(Mutant.ElectionChallengeUnchecked, ref shown, true);
        if (!shown)
        {
            Rules.Reached(Rule.ZabVoteUnchallenged);
            return Vote.None;
        }
        var decided = Post(now, _votes.Receive(now, from, new Notification(m.Word), _said), outbox);
        outbox.Send(from.Id, new VoteAck(m.Tag, _own));
        return decided;
    }

    /// <summary>Puts what the votes want said into letters. One that says the same and is on its way stays: begun anew each time, it would never arrive on a slow link.</summary>
    private Vote Post(long now, Vote decided, Outbox outbox)
    {
        foreach (ref readonly var v in _said.Verbs)
        {
            if (v.Kind != VerbKind.Send || v.Message is not Notification { Word: var voterState }) continue;
            _own = voterState;
            var to = v.To;
            if (voterState.State != ElectionState.Looking || _letters.Exists(l => l.To == to && l.Word == _own)) continue; // who leads is said in the acknowledgement
            _letters.RemoveAll(l => l.To == to);
            _letters.Add(new Letter(to, ++_lastTag, voterState, 0, 0, now + _options.AnswerMicros));
            Send(_letters[^1], outbox);
        }
        _said.Clear();
        return decided;
    }

    private static void Send(in Letter letter, Outbox outbox) =>
        outbox.Send(letter.To, letter.Challenge == 0 ? new ChallengeRequest(letter.Tag) : new ChallengedVote(letter.Tag, letter.Challenge, letter.Word));

    public IElection Copy() => new AuthFastLeaderElection(this);

    public void AddTo(ref Fingerprint print)
    {
        _votes.AddTo(ref print);
        foreach (var letter in _letters)
        {
            print.Add((ulong)letter.To.Value);
            print.Add(letter.Challenge != 0);
            ReceivedVotes.Add(ref print, letter.Word.Vote);
        }
    }
}
