using Quorate.Runtime.Groups;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Scale;

/// <summary>A simulated cluster that starts with three members, and whose log entries can hold the catalog of large groups.</summary>
internal sealed class ScaleCluster : IMemberWorld
{
    public const int Founders = 3;
    private const long TimeoutMicros = 120_000_000,
        StepMicros = 20_000;
    private readonly List<SimMember> _members = [];
    private readonly SortedDictionary<int, DigestChecker> _digests = [];
    private readonly MemberChecker _checker;
    private readonly int _entryBytes,
        _segmentBytes,
        _inputDelayMicros;
    private Prng _seeds;
    private int _lastNumber;

    /// <summary>Creates a cluster that is sized for the highest numbers of members and partitions that it will have.</summary>
    public ScaleCluster(ulong seed, int members, int partitions, Trace trace, string protocol = "raft")
    {
        (_seeds, Protocol) = (new Prng(seed), protocol);
        _entryBytes = (64 + partitions / 8 * 4) * 1024;
        _segmentBytes = Limits.SegmentBytes / Limits.StreamWindowBytes * _entryBytes; // so windows shrink as they do by default
        _inputDelayMicros = 3 * members * members; // like a busy real member, it reads several packets in one turn
        Fabric = new SimFabric(Schedule, seed, trace) { Protocol = protocol };
        _checker = new MemberChecker(trace, Digests);
    }

    public Schedule Schedule { get; } = new();
    public SimFabric Fabric { get; }
    public DigestChecker Digests { get; } = new();
    public string Protocol { get; }
    public long SnapshotBytes => 8L * _entryBytes;
    public long TrailingBytes => 2L * _entryBytes;
    public long RecentBytes => 4L * _entryBytes;

    /// <summary>Gets the members that were started and not removed.</summary>
    public IReadOnlyList<SimMember> Members => _members;

    public List<string> Servers => _members.ConvertAll(static m => m.ClientAddress);

    public SimMember? Leader => _members.Find(static m => m is { Alive: true, Member.Sessions: { Leading: true, Serving: true } });

    /// <summary>Gets the groups in the newest catalog of any running member.</summary>
    public IReadOnlyList<GroupRow> Groups =>
        _members
            .Where(static m => m is { Alive: true, Member.Groups: not null })
            .Select(static m => m.Member.Groups!.Catalog)
            .MaxBy(static c => c.Version)
            ?.Groups
        ?? [];

    public IEnumerable<GroupPartition> Partitions => Groups.SelectMany(static g => g.Partitions);

    /// <summary>Gets whether no replica is moving, and every member serves exactly the replicas that the catalog gives it.</summary>
    public bool IsSettled =>
        _members.TrueForAll(static m => m.Alive && m.Member.Serving)
        && !Partitions.Any(static p => p.IsMoving)
        && _members.TrueForAll(m =>
            m.Member.Groups!.All.All(static p => p.Sessions.Serving)
            && m.Member.Groups.All.Select(static p => p.Number)
                .SequenceEqual(Partitions.Where(p => p.Names(IdOf(m))).Select(static p => p.Number).Order())
        );

    public static ReplicaId IdOf(SimMember member) => new((byte)member.Number);

    public SimClock NewClock() => new(_seeds.Below(1L << 40), 0, 1_700_000_000_000);

    public void Start()
    {
        while (_members.Count < Founders)
            _members.Add(NewMember());
        foreach (var member in _members)
            member.Start();
        RunUntil(() => _members.TrueForAll(static m => m.Member.Serving && m.Member.Rules.Level == RulesLevel.Latest), "all members serve");
    }

    /// <summary>Adds a member, which votes in the root if there are fewer voters than allowed.</summary>
    public void Add()
    {
        var added = NewMember();
        Change(MembershipChange.Add, added, static known => known is not null);
        _members.Add(added);
        added.Start();
        RunUntil(() => added.Alive && added.Member.Serving, $"n{added.Number} serves");
        if (_members.Count <= Limits.MaxVoters)
            Change(MembershipChange.Promote, added, static known => known is { Voter: true });
    }

    /// <summary>Drains and removes a member, and then stops it.</summary>
    public void Remove(SimMember member)
    {
        Change(MembershipChange.Remove, member, static known => known is null);
        _members.Remove(member);
        if (member.Alive)
            member.Kill();
    }

    /// <summary>Runs until a condition holds. Each move of a replica restarts the timeout.</summary>
    public void RunUntil(Func<bool> isReached, string what, long stepMicros = StepMicros)
    {
        long deadline = Schedule.NowMicros + TimeoutMicros;
        for (int moves = Partitions.Sum(static p => p.Moves); !isReached(); Schedule.RunFor(stepMicros))
        {
            int now = Partitions.Sum(static p => p.Moves);
            if (now > 100 * Partitions.Count())
                throw new BreachException("Progress", $"replicas keep moving before {what}");
            if (now > moves)
                (moves, deadline) = (now, Schedule.NowMicros + TimeoutMicros);
            if (Schedule.NowMicros < deadline)
                continue;
            throw new BreachException("Progress", $"timed out waiting until {what}" + string.Concat(Groups.Select(Describe)));
        }
        Fabric.Trace.Line(Schedule.NowMicros, "operator", what);
    }

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) =>
        _members.ConvertAll(static m => (IdOf(m), m.PeerAddress));

    public DigestChecker DigestsOf(int partition)
    {
        if (!_digests.TryGetValue(partition, out var digests))
            _digests.Add(partition, digests = new DigestChecker());
        return digests;
    }

    public void OnLogged(SimMember member, Severity level, string text)
    {
        if (level > Severity.Debug && Fabric.Trace.Verbose)
            Fabric.Trace.Line(Schedule.NowMicros, "n" + member.Number, text);
    }

    public void OnTurn(SimMember member)
    {
        _checker.After(member, Schedule.NowMicros);
        if (member.Member.Groups is not { } host)
            return;
        if (host.All.Count > Placement.MaxReplicas)
            throw new BreachException("ReplicaLimit", $"n{member.Number} holds {host.All.Count} replicas");
        if (host.Closed.Count > 0)
            throw new BreachException("ReplicasStayOpen", $"n{member.Number}: {host.Closed.First()}");
    }

    public void OnStopped(SimMember member) => throw new BreachException("MembersKeepRunning", $"n{member.Number} has stopped");

    private static string Describe(GroupRow group) =>
        $"; {group.Name} is {group.State} ({group.Trouble}), moving: "
        + string.Join(' ', group.Partitions.Where(static p => p.IsMoving).Select(static p => p.Number));

    private SimMember NewMember() =>
        new(this, ++_lastNumber, NewClock(), new SimDisk(_seeds.Next()), _seeds.Next())
        {
            EntryBytes = _entryBytes,
            SegmentBytes = _segmentBytes,

            InputDelayMicros = _inputDelayMicros,
        };

    /// <summary>Repeats a request until a leader has committed its effect, because faults lose requests and answers.</summary>
    private void Change(MembershipChange change, SimMember of, Func<ConfiguredMember?, bool> isDone) =>
        RunUntil(
            () =>
            {
                if (Leader is not { } leader)
                    return false;
                if (isDone(leader.Member.Sessions.Configuration.Find(IdOf(of))))
                    return true;
                leader.Member.Changes.Execute(change, IdOf(of), of.PeerAddress, answer =>
                    OnLogged(leader, Severity.Info, $"{change} n{of.Number}: {answer?.Text ?? "done"}")
                );
                leader.WakeAfter(1);
                return false;
            },
            $"{change} n{of.Number} is committed",
            10 * StepMicros
        );
}
