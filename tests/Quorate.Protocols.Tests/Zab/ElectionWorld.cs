using Quorate.Protocols.Zab;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>How messages between electing members travel.</summary>
internal enum Carrier
{
    /// <summary>ZooKeeper's (zab.md §3.2): one message on its way between two members and one in the slot behind it, where the newest replaces what waits; a new connection sends the last one again.</summary>
    LatestWins,

    /// <summary>Lossy, doubling, and in any order.</summary>
    Nasty,
}

/// <summary>What an electing world is like.</summary>
internal sealed record ElectionShape
{
    public ElectionKind Kind { get; init; }
    public Carrier Carrier { get; init; }
    public int Members { get; init; } = 3;
    public ElectionOptions Options { get; init; } = new();
    public long LeastDelay { get; init; } = 100;
    public long MostDelay { get; init; } = 1_000;

    /// <summary>Members begin to look within so many micros of each other.</summary>
    public long Spread { get; init; } = 3_000;

    /// <summary>Members that are never there.</summary>
    public int Absent { get; init; }

    /// <summary>Members come and go, and links break, for so long; then the rest is calm.</summary>
    public long Unrest { get; init; }
}

/// <summary>
/// Elections alone. Whoever decides for another turns to it, and whoever decides for itself leads when a quorum has turned to it; both look again when that does not come about, which is all that a wrong decision costs.
/// </summary>
internal sealed class ElectionWorld
{
    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private readonly ElectionShape _shape;
    private readonly Member[] _members;
    private readonly Link[,] _links;
    private readonly Outbox _outbox = new();
    private Prng _chance;
    private long _now,
        _order;
    private ulong _epoch;

    internal sealed class Member(ReplicaId id, IElection election)
    {
        public readonly ReplicaId Id = id;
        public IElection Election = election;
        public LogEnd End;
        public bool Up;
        public ReplicaId Leader;
        public bool Established;
        public readonly HashSet<ReplicaId> Followers = [];
        public long WakeAt = Instant.Never;
        public int Looks,
            Life;
    }

    private sealed class Link
    {
        public ElectionMessage? Flying,
            Waiting,
            Last;
    }

    public ElectionWorld(ulong seed, ElectionShape shape)
    {
        _shape = shape;
        _chance = new Prng(seed);
        _members = [.. Enumerable.Range(1, shape.Members).Select(i => new Member(new ReplicaId((byte)i), Make((ulong)i)))];
        _links = new Link[shape.Members, shape.Members];
        for (int i = 0; i < shape.Members; i++)
        for (int j = 0; j < shape.Members; j++)
            _links[i, j] = new Link();
        Voters = new ClusterConfiguration(_members.Select(m => new ConfiguredMember(m.Id, m.Id.Value, true, "")));
        foreach (var m in _members)
            m.End = new LogEnd((ulong)_chance.Below(3), _chance.Below(4));
        for (int i = 0; i < shape.Members - shape.Absent; i++)
        {
            var m = _members[i];
            At(_chance.Below(shape.Spread + 1), () => Rise(m));
        }
        if (shape.Unrest > 0)
            At(_chance.Below(20_000), Disturb);
    }

    public ClusterConfiguration Voters { get; }

    public IReadOnlyList<Member> Members => _members;

    public long Now => _now;

    /// <summary>For a person that looks at one seed.</summary>
    public Action<string>? Said { get; init; }

    private IElection Make(ulong seed) =>
        _shape.Kind switch
        {
            ElectionKind.Leader => new LeaderElection(_shape.Options),
            ElectionKind.Auth => new AuthFastLeaderElection(_shape.Options, seed),
            _ => new FastLeaderElection(_shape.Options),
        };

    public void Run(long until)
    {
        while (_events.TryPeek(out var action, out var key) && key.At <= until)
        {
            _events.Dequeue();
            _now = key.At;
            action();
        }
        _now = until;
    }

    /// <summary>Runs until everybody that is up follows one that leads; how long it took, or -1.</summary>
    public long RunToAgreement(long bound)
    {
        long began = _now;
        while (_now < began + bound)
        {
            Run(_now + 100);
            if (Agreed is not null)
                return _now - began;
        }
        return -1;
    }

    /// <summary>Whom all that are up follow, and it knows that it leads.</summary>
    public Member? Agreed
    {
        get
        {
            var leader = _members.FirstOrDefault(m => m is { Up: true, Established: true } && m.Leader == m.Id);
            return leader is not null && _members.All(m => !m.Up || (m.Established && m.Leader == leader.Id)) ? leader : null;
        }
    }

    // ---- What members do

    /// <summary>Begins anew, with the end of its log as the only memory.</summary>
    public void Rise(Member m)
    {
        if (m.Up)
            return;
        m.Up = true;
        m.Life++;
        m.Election = Make(_chance.Next());
        for (int i = 0; i < _members.Length; i++)
        {
            _links[m.Id.Value - 1, i] = new Link();
            Reconnect(i, m.Id.Value - 1);
        }
        Look(m);
    }

    public void Fall(Member m)
    {
        Part(m);
        Said?.Invoke($"{_now, 9} {m.Id} falls");
        m.Up = false;
        m.Established = false;
        m.Leader = ReplicaId.None;
        m.WakeAt = Instant.Never;
        Desert(m);
    }

    /// <summary>It leads no more: the links to it are reset.</summary>
    private void Desert(Member leader)
    {
        foreach (var m in _members)
        {
            if (m == leader || !m.Up || m.Leader != leader.Id)
                continue;
            int life = m.Life,
                looks = m.Looks;
            At(_now + _chance.Below(_shape.Spread + 1), () =>
            {
                if (m.Up && m.Life == life && m.Looks == looks)
                    Look(m);
            });
        }
    }

    public void Look(Member m)
    {
        Part(m);
        Said?.Invoke($"{_now, 9} {m.Id} looks, {m.End}");
        if (m.Leader == m.Id)
            Desert(m);
        m.Looks++;
        m.Leader = ReplicaId.None;
        m.Established = false;
        m.Followers.Clear();
        Take(m, m.Election.StartLooking(_now, new Vote(m.Id, m.End), new Electorate(m.Id, m.Id.Value, Voters), _outbox));
    }

    /// <summary>It is with its leader no more, and one that no quorum is with leads no more, when it finds out.</summary>
    private void Part(Member m)
    {
        foreach (var leader in _members)
        {
            if (leader == m || !leader.Followers.Remove(m.Id) || !leader.Established || leader.Followers.Count > _members.Length / 2)
                continue;
            int life = leader.Life,
                looks = leader.Looks;
            At(_now + 30_000, () =>
            {
                if (leader.Up && leader.Life == life && leader.Looks == looks && leader.Followers.Count <= _members.Length / 2)
                    Look(leader);
            });
        }
    }

    private void Take(Member m, Vote decided)
    {
        foreach (ref readonly var v in _outbox.Actions)
            if (v.Kind == OutboxActionKind.Send)
                Send(m, v.To, (ElectionMessage)v.Message!);
        _outbox.Clear();
        if (!decided.Leader.IsNone)
            Decide(m, decided);
        if (m.Election.NextWake >= m.WakeAt)
            return;
        long at = m.WakeAt = Math.Max(m.Election.NextWake, _now);
        At(at, () =>
        {
            if (m.WakeAt != at || !m.Up)
                return;
            m.WakeAt = Instant.Never;
            Take(m, m.Election.Wake(_now, _outbox));
        });
    }

    private void Decide(Member m, Vote vote)
    {
        m.Leader = vote.Leader;
        Said?.Invoke($"{_now, 9} {m.Id} decides for {vote.Leader}");
        m.Election.OnLeaderFound(vote.Leader, 0, vote.End);
        int looks = m.Looks,
            life = m.Life;
        var leader = _members[vote.Leader.Value - 1];
        if (leader == m)
            Turn(m, m);
        else
            At(_now + Delay(), () => Turn(leader, m));
        At(_now + 40_000, () =>
        {
            if (m.Up && m.Life == life && m.Looks == looks && !m.Established)
                Look(m);
        });
    }

    /// <summary>CEPOCH, and all that follows when a quorum has sent it; it waits at one that has not decided yet.</summary>
    private void Turn(Member leader, Member m)
    {
        if (!leader.Up || !m.Up || m.Leader != leader.Id || (!leader.Leader.IsNone && leader.Leader != leader.Id))
            return;
        if (leader.Leader.IsNone)
        {
            At(_now + 500, () => Turn(leader, m));
            return;
        }
        leader.Followers.Add(m.Id);
        if (leader.Followers.Count <= _members.Length / 2)
            return;
        if (!leader.Established)
            _epoch++;
        ulong epoch = _epoch;
        foreach (var f in _members)
        {
            if (!f.Up || !leader.Followers.Contains(f.Id) || f.Leader != leader.Id || f.Established)
                continue;
            f.Established = true;
            f.Election.OnLeaderFound(leader.Id, epoch, leader.End);
        }
    }

    // ---- The carrier

    private long Delay() => _chance.Between(_shape.LeastDelay, _shape.MostDelay + 1);

    private void Send(Member from, ReplicaId to, ElectionMessage message)
    {
        int n = from.Id.Value - 1,
            target = to.Value - 1;
        Said?.Invoke($"{_now, 9} {from.Id}->{to} {ZabWords.Tell(message)}");
        if (_shape.Carrier == Carrier.Nasty)
        {
            if (_chance.Chance(0.1))
                return;
            Fly(n, target, message);
            if (_chance.Chance(0.1))
                Fly(n, target, message);
            return;
        }
        var link = _links[n, target];
        if (link.Flying is null)
        {
            link.Flying = message;
            Fly(n, target, message);
        }
        else
            link.Waiting = message; // the newest replaces what waits
    }

    private void Fly(int n, int target, ElectionMessage message) => At(_now + Delay(), () => Arrive(n, target, message));

    private void Arrive(int n, int target, ElectionMessage message)
    {
        var link = _links[n, target];
        if (link.Flying == message)
        {
            link.Last = message;
            (link.Flying, link.Waiting) = (link.Waiting, null);
            if (link.Flying is { } next)
                Fly(n, target, next);
        }
        var m = _members[target];
        if (m.Up)
            Take(m, m.Election.Receive(_now, new Sender(_members[n].Id, _members[n].Id.Value), message, _outbox));
    }

    /// <summary>What was on its way is lost, and the last that arrived comes once more.</summary>
    private void Reconnect(int n, int target)
    {
        var last = _links[n, target].Last;
        _links[n, target] = new Link { Last = last };
        if (last is not null && _members[n].Up)
            Fly(n, target, last);
        if (_members[n].Up && n != target)
        {
            _members[n].Election.OnLinkUp(_members[target].Id, _outbox);
            Take(_members[n], Vote.None);
        }
    }

    // ---- Unrest

    private void Disturb()
    {
        if (_now > _shape.Unrest)
        {
            foreach (var up in _members.Take(_members.Length - _shape.Absent))
                Rise(up);
            return;
        }
        At(_now + _chance.Below(40_000), Disturb);
        var m = _members[_chance.Below(_members.Length - _shape.Absent)];
        switch (_chance.Below(3))
        {
            case 0 when m.Up:
                Fall(m);
                break;
            case 1:
                Rise(m);
                break;
            default:
                Reconnect((int)_chance.Below(_members.Length), m.Id.Value - 1);
                break;
        }
    }

    private void At(long at, Action action) => _events.Enqueue(action, (at, _order++));
}
