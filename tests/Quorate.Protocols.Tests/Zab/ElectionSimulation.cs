using Quorate.Protocols.Zab;
using Quorate.Simulation.Time;

namespace Quorate.Protocols.Tests.Zab;

/// <summary>The ways in which election messages are delivered.</summary>
internal enum Transport
{
    /// <summary>
    /// As in ZooKeeper (zab.md §3.2), each link has one message in flight and one waiting, which a newer message replaces. A new connection
    /// resends the last message.
    /// </summary>
    LatestWins,

    /// <summary>Messages are lost, duplicated and reordered.</summary>
    Lossy,
}

/// <summary>The parameters of an <see cref="ElectionSimulation"/>.</summary>
internal sealed record ElectionPlan
{
    public ElectionKind Kind { get; init; }
    public Transport Transport { get; init; }
    public int Members { get; init; } = 3;
    public ElectionOptions Options { get; init; } = new();
    public long MinDelay { get; init; } = 100;
    public long MaxDelay { get; init; } = 1_000;

    /// <summary>The microseconds within which all members start an election.</summary>
    public long Spread { get; init; } = 3_000;

    /// <summary>The number of members that do not start by themselves.</summary>
    public int Absent { get; init; }

    /// <summary>The length of the phase in which members stop and start, and links are reset.</summary>
    public long FaultMicros { get; init; }
}

/// <summary>
/// Simulates elections without the rest of ZAB. A member joins the leader that it elects, and a member that elects itself leads once a
/// quorum has joined. If that does not happen, both start another election, which is the only cost of a wrong result.
/// </summary>
internal sealed class ElectionSimulation
{
    private readonly Schedule _schedule = new();
    private readonly ElectionPlan _plan;
    private readonly Member[] _members;
    private readonly Link[,] _links;
    private readonly Outbox _outbox = new();
    private Prng _chance;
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
        public int Elections,
            Incarnation;
    }

    private sealed class Link
    {
        public ElectionMessage? InFlight,
            Waiting,
            Last;
    }

    public ElectionSimulation(ulong seed, ElectionPlan plan)
    {
        _plan = plan;
        _chance = new Prng(seed);
        _members = [.. Enumerable.Range(1, plan.Members).Select(i => new Member(new ReplicaId((byte)i), CreateElection((ulong)i)))];
        _links = new Link[plan.Members, plan.Members];
        for (int i = 0; i < plan.Members; i++)
        for (int j = 0; j < plan.Members; j++)
            _links[i, j] = new Link();
        Voters = new ClusterConfiguration(_members.Select(m => new ConfiguredMember(m.Id, m.Id.Value, true, "")));
        foreach (var m in _members)
            m.End = new LogEnd((ulong)_chance.Below(3), _chance.Below(4));
        for (int i = 0; i < plan.Members - plan.Absent; i++)
        {
            var m = _members[i];
            _schedule.At(_chance.Below(plan.Spread + 1), () => Start(m));
        }
        if (plan.FaultMicros > 0)
            _schedule.At(_chance.Below(20_000), InjectFault);
    }

    public ClusterConfiguration Voters { get; }

    public IReadOnlyList<Member> Members => _members;

    public long Now => _schedule.NowMicros;

    /// <summary>Receives a trace for debugging.</summary>
    public Action<string>? Log { get; init; }

    private IElection CreateElection(ulong seed) =>
        _plan.Kind switch
        {
            ElectionKind.Leader => new LeaderElection(_plan.Options),
            ElectionKind.Auth => new AuthFastLeaderElection(_plan.Options, seed),
            _ => new FastLeaderElection(_plan.Options),
        };

    public void Run(long until) => _schedule.RunUntil(until);

    /// <summary>Runs until all running members follow one leader. Returns the elapsed time, or -1 after the bound.</summary>
    public long RunToAgreement(long bound)
    {
        long began = Now;
        while (Now < began + bound)
        {
            Run(Now + 100);
            if (Agreed is not null)
                return Now - began;
        }
        return -1;
    }

    /// <summary>The established leader that all running members follow, or null.</summary>
    public Member? Agreed
    {
        get
        {
            var leader = _members.FirstOrDefault(m => m is { Up: true, Established: true } && m.Leader == m.Id);
            return leader is not null && _members.All(m => !m.Up || (m.Established && m.Leader == leader.Id)) ? leader : null;
        }
    }

    // ---- Members

    /// <summary>Starts a member, which remembers only the end of its log.</summary>
    public void Start(Member m)
    {
        if (m.Up)
            return;
        m.Up = true;
        m.Incarnation++;
        m.Election = CreateElection(_chance.Next());
        for (int i = 0; i < _members.Length; i++)
        {
            _links[m.Id.Value - 1, i] = new Link();
            Reconnect(i, m.Id.Value - 1);
        }
        StartElection(m);
    }

    public void Stop(Member m)
    {
        LeaveLeader(m);
        Log?.Invoke($"{Now, 9} {m.Id} stops");
        m.Up = false;
        m.Established = false;
        m.Leader = ReplicaId.None;
        m.WakeAt = Instant.Never;
        DisconnectFollowers(m);
    }

    /// <summary>Resets the links to a member that has stopped leading.</summary>
    private void DisconnectFollowers(Member leader)
    {
        foreach (var m in _members)
        {
            if (m == leader || !m.Up || m.Leader != leader.Id)
                continue;
            int incarnation = m.Incarnation,
                elections = m.Elections;
            _schedule.At(Now + _chance.Below(_plan.Spread + 1), () =>
            {
                if (m.Up && m.Incarnation == incarnation && m.Elections == elections)
                    StartElection(m);
            });
        }
    }

    public void StartElection(Member m)
    {
        LeaveLeader(m);
        Log?.Invoke($"{Now, 9} {m.Id} starts an election, {m.End}");
        if (m.Leader == m.Id)
            DisconnectFollowers(m);
        m.Elections++;
        m.Leader = ReplicaId.None;
        m.Established = false;
        m.Followers.Clear();
        Process(m, m.Election.StartLooking(Now, new Vote(m.Id, m.End), new Electorate(m.Id, m.Id.Value, Voters), _outbox));
    }

    /// <summary>Removes a member from its leader's followers. A leader that loses its quorum steps down after a delay.</summary>
    private void LeaveLeader(Member m)
    {
        foreach (var leader in _members)
        {
            if (leader == m || !leader.Followers.Remove(m.Id) || !leader.Established || leader.Followers.Count > _members.Length / 2)
                continue;
            int incarnation = leader.Incarnation,
                elections = leader.Elections;
            _schedule.At(Now + 30_000, () =>
            {
                if (
                    leader.Up
                    && leader.Incarnation == incarnation
                    && leader.Elections == elections
                    && leader.Followers.Count <= _members.Length / 2
                )
                    StartElection(leader);
            });
        }
    }

    private void Process(Member m, Vote decided)
    {
        foreach (ref readonly var v in _outbox.Actions)
            if (v.Kind == OutboxActionKind.Send)
                Send(m, v.To, (ElectionMessage)v.Message!);
        _outbox.Clear();
        if (!decided.Leader.IsNone)
            Decide(m, decided);
        if (m.Election.NextWake >= m.WakeAt)
            return;
        long at = m.WakeAt = Math.Max(m.Election.NextWake, Now);
        _schedule.At(at, () =>
        {
            if (m.WakeAt != at || !m.Up)
                return;
            m.WakeAt = Instant.Never;
            Process(m, m.Election.Wake(Now, _outbox));
        });
    }

    private void Decide(Member m, Vote vote)
    {
        m.Leader = vote.Leader;
        Log?.Invoke($"{Now, 9} {m.Id} decides for {vote.Leader}");
        m.Election.OnLeaderFound(vote.Leader, 0, vote.End);
        int elections = m.Elections,
            incarnation = m.Incarnation;
        var leader = _members[vote.Leader.Value - 1];
        if (leader == m)
            Join(m, m);
        else
            _schedule.At(Now + Delay(), () => Join(leader, m));
        _schedule.At(Now + 40_000, () =>
        {
            if (m.Up && m.Incarnation == incarnation && m.Elections == elections && !m.Established)
                StartElection(m);
        });
    }

    /// <summary>
    /// Models CEPOCH and the phases that follow once a quorum has sent it. The message waits at a member that is still electing.
    /// </summary>
    private void Join(Member leader, Member m)
    {
        if (!leader.Up || !m.Up || m.Leader != leader.Id || (!leader.Leader.IsNone && leader.Leader != leader.Id))
            return;
        if (leader.Leader.IsNone)
        {
            _schedule.At(Now + 500, () => Join(leader, m));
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

    // ---- Transport

    private long Delay() => _chance.Between(_plan.MinDelay, _plan.MaxDelay + 1);

    private void Send(Member from, ReplicaId to, ElectionMessage message)
    {
        int n = from.Id.Value - 1,
            target = to.Value - 1;
        Log?.Invoke($"{Now, 9} {from.Id}->{to} {ZabMessageText.Format(message)}");
        if (_plan.Transport == Transport.Lossy)
        {
            if (_chance.Chance(0.1))
                return;
            Transmit(n, target, message);
            if (_chance.Chance(0.1))
                Transmit(n, target, message);
            return;
        }
        var link = _links[n, target];
        if (link.InFlight is null)
        {
            link.InFlight = message;
            Transmit(n, target, message);
        }
        else
            link.Waiting = message; // the newest replaces what waits
    }

    private void Transmit(int n, int target, ElectionMessage message) => _schedule.At(Now + Delay(), () => Arrive(n, target, message));

    private void Arrive(int n, int target, ElectionMessage message)
    {
        var link = _links[n, target];
        if (link.InFlight == message)
        {
            link.Last = message;
            (link.InFlight, link.Waiting) = (link.Waiting, null);
            if (link.InFlight is { } next)
                Transmit(n, target, next);
        }
        var m = _members[target];
        if (m.Up)
            Process(m, m.Election.Receive(Now, new Sender(_members[n].Id, _members[n].Id.Value), message, _outbox));
    }

    /// <summary>Discards the messages in flight, and resends the last one that arrived.</summary>
    private void Reconnect(int n, int target)
    {
        var last = _links[n, target].Last;
        _links[n, target] = new Link { Last = last };
        if (last is not null && _members[n].Up)
            Transmit(n, target, last);
        if (_members[n].Up && n != target)
        {
            _members[n].Election.OnLinkUp(_members[target].Id, _outbox);
            Process(_members[n], Vote.None);
        }
    }

    // ---- Faults

    private void InjectFault()
    {
        if (Now > _plan.FaultMicros)
        {
            foreach (var up in _members.Take(_members.Length - _plan.Absent))
                Start(up);
            return;
        }
        _schedule.At(Now + _chance.Below(40_000), InjectFault);
        var m = _members[_chance.Below(_members.Length - _plan.Absent)];
        switch (_chance.Below(3))
        {
            case 0 when m.Up:
                Stop(m);
                break;
            case 1:
                Start(m);
                break;
            default:
                Reconnect((int)_chance.Below(_members.Length), m.Id.Value - 1);
                break;
        }
    }
}
