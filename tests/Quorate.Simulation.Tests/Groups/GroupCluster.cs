using Quorate.Runtime;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Groups;

/// <summary>
/// Simulates a few members that share a group's partitions, with one writing client per partition. The only faults are those that a test
/// injects. The common checks of members and replica states run after every turn.
/// </summary>
internal sealed class GroupCluster : IMemberWorld
{
    /// <summary>The name of the invariant that <see cref="Break"/> violates.</summary>
    public const string Planted = "PlantedHere";

    private const string Name = "shop";
    private readonly List<SimMember> _members = [];
    private readonly List<PartitionWriter> _clients = [];
    private readonly MemberChecker _checker;
    private readonly SortedDictionary<int, DigestChecker> _digests = [];
    private readonly HashSet<(int Member, int Partition)> _breaks = [];
    private IReadOnlyList<(ReplicaId Id, string Address)> _listed;
    private Prng _seeds;
    private GroupOperator? _operator;

    public GroupCluster(int members, ulong seed = 1, Action<string>? line = null)
    {
        var trace = new Trace(line);
        _seeds = new Prng(seed);
        Fabric = new SimFabric(Schedule, seed, trace);
        _checker = new MemberChecker(trace, Digests);
        for (int i = 1; i <= members; i++)
            _members.Add(new SimMember(this, i, NewClock(), new SimDisk(_seeds.Next()), _seeds.Next()));
        _listed = _members.ConvertAll(m => (new ReplicaId((byte)m.Number), m.PeerAddress));
    }

    public Schedule Schedule { get; } = new();
    public SimFabric Fabric { get; }
    public DigestChecker Digests { get; } = new();
    public string Protocol { get; init; } = "raft";
    public ServedKeys? Keys { get; private set; }
    public long SnapshotBytes { get; init; } = 64 * 1024;
    public long TrailingBytes { get; init; } = 32 * 1024;
    public long RecentBytes { get; init; } = 128 * 1024;

    /// <summary>Gets the simulated time after which <see cref="Until"/> fails. A planted bug that blocks progress uses all of it.</summary>
    public long TimeoutMicros { get; init; } = 60_000_000;

    public IReadOnlyList<SimMember> Members => _members;

    /// <summary>One client per partition, in partition order.</summary>
    public IReadOnlyList<PartitionWriter> Clients => _clients;

    public SimMember MemberOf(PartitionWriter client) => _members.Find(m => m.ClientAddress == client.Server)!;

    /// <summary>The members' log lines, each prefixed with the member's name.</summary>
    public List<string> LogLines { get; } = [];

    /// <summary>The first group in the newest catalog of any running member.</summary>
    public GroupRow? Group =>
        _members
            .Where(static m => m is { Alive: true, Member.Groups: not null })
            .Select(static m => m.Member.Groups!.Catalog)
            .MaxBy(static c => c.Version)
            is { Groups: [var group, ..] }
            ? group
            : null;

    /// <summary>Gets the operator's client, which exists after <see cref="Start"/>.</summary>
    public GroupOperator Operator => _operator!;

    /// <summary>Creates the machine of a client that knows the present members.</summary>
    public ScriptedCaller NewCaller(string name) =>
        new(Fabric, _members.ConvertAll(static m => m.ClientAddress), NewClock(), name, _seeds.Next());

    /// <summary>Starts all members and the operator's client.</summary>
    public void Start()
    {
        if (Protocol == "pbft")
            (Keys = new ServedKeys(_seeds.Next(), Schedule)).Give(_members);
        foreach (var member in _members)
            member.Start();
        _operator = new GroupOperator(Fabric, _members.ConvertAll(static m => m.ClientAddress), NewClock());
    }

    /// <summary>Starts the cluster, creates the group with one client per partition, and runs until all clients have written.</summary>
    public void Form(int partitions, string protocol = "raft", int replicas = 0, string storage = GroupRow.Disk)
    {
        Start();
        var servers = _members.ConvertAll(static m => m.ClientAddress);
        Operator.Create(Name, protocol, partitions, replicas, storage);
        Until(() => Group is { State: GroupState.Listed }, "the group is listed");
        foreach (var p in Group!.Partitions)
            _clients.Add(new PartitionWriter(Fabric, servers, NewClock(), p.Number) { Concurrency = 1 });
        Until(() => _clients.TrueForAll(static c => c.Written > 0), "every partition serves");
    }

    /// <summary>Creates a client that writes to a partition, through any member or through one only.</summary>
    public PartitionWriter NewWriter(int partition, SimMember? at = null) =>
        new(Fabric, at is null ? _members.ConvertAll(static m => m.ClientAddress) : [at.ClientAddress], NewClock(), partition);

    /// <summary>Cuts a client off from all members.</summary>
    public void Isolate(PartitionWriter client) => _members.ForEach(member => Fabric.Block(client.Network.Number, member.Network.Number));

    /// <summary>Ends the checks that all replicas are equal, because the test gives a log two histories.</summary>
    public void AllowConflicts()
    {
        foreach (var digests in _digests.Values.Append(Digests))
            digests.AllowsConflicts = true;
    }

    public void Delete() => _operator!.Delete(Name);

    /// <summary>Deletes the group and creates another one with the same name.</summary>
    public void Recreate()
    {
        long before = Group!.Partitions[^1].Number;
        Delete();
        Until(() => Group is null, "the group's name is free");
        _operator!.Create(Name, "raft", 1);
        Until(() => Group is { State: GroupState.Listed } next && next.Partitions[0].Number > before, "the new group is listed");
    }

    /// <summary>
    /// Damages the root entry that created the group on a majority of the members, and accepts the loss of it and all later entries. No
    /// snapshot may have been taken since that entry.
    /// </summary>
    public void LoseCatalog()
    {
        foreach (var client in _clients)
            client.Concurrency = 0;
        Run(500_000); // damage to the last batch would look like a torn write
        foreach (var member in _members)
            member.Kill();
        _checker.Reset(); // new entries will reuse the lost indexes
        var damaged = _members.GetRange(0, _members.Count / 2 + 1);
        foreach (var member in damaged)
        {
            string path = member.Disk.Paths.First(p =>
                p.EndsWith(".segment", StringComparison.Ordinal) && member.Disk.Peek(p).AsSpan().IndexOf("shop"u8) >= 0
            );
            member.Disk.FlipBit(path, member.Disk.Peek(path).AsSpan().IndexOf("shop"u8));
            member.Start();
        }
        Until(() => damaged.TrueForAll(static m => m.Marked > 0), "the members have detected the damage");
        foreach (var member in damaged)
        {
            long[] lost = [.. member.Store!.Damage.Where(static d => d.Partition == 0).SelectMany(static d => Indexes(d.First, d.Last))];
            member.Member.Host!.AcceptLoss(member.Now, lost, static (_, _) => { });
            member.WakeAfter(1);
        }
        Until(() => damaged.Exists(static m => m.Member.Sessions.Leading), "the root has a leader");
        foreach (var member in _members.Except(damaged))
            member.Start();
        Until(
            () => _members.TrueForAll(static m => m.Member.Sessions.Serving && m.Member.Groups!.Catalog.Groups.Count == 0),
            "all members have lost the group"
        );
        _operator = new GroupOperator(Fabric, _members.ConvertAll(static m => m.ClientAddress), NewClock());
        foreach (var client in _clients)
            (client.Concurrency, client.PauseMicros) = (1, 50_000);
    }

    /// <summary>Removes a member from the cluster, and retries until that succeeds.</summary>
    public void Remove(SimMember gone)
    {
        var id = new ReplicaId((byte)gone.Number);
        bool isDone = false;
        Until(
            () =>
            {
                if (_members.Find(static m => m.Alive && m.Member.Sessions.Leading) is not { } leader)
                    return false;
                if (leader.Member.Groups!.Drains.DrainForRemoval(id) is null)
                    leader.Member.Membership.Change(MembershipChange.Remove, id, "", reason => isDone |= reason is null);
                leader.WakeAfter(1);
                return isDone;
            },
            $"n{gone.Number} is removed"
        );
    }

    /// <summary>Starts a new member, adds it to the cluster and gives it its vote.</summary>
    public SimMember Add()
    {
        var added = AddLearner();
        Until(() => ChangeMembership(MembershipChange.Promote, added) is null, $"n{added.Number} votes");
        return added;
    }

    /// <summary>Starts a new member and adds it to the cluster without a vote.</summary>
    /// <param name="configure">Runs before the member's first start.</param>
    public SimMember AddLearner(Action<SimMember>? configure = null)
    {
        var added = new SimMember(this, _members.Count + 1, NewClock(), new SimDisk(_seeds.Next()), _seeds.Next());
        _members.Add(added);
        _listed = _members.ConvertAll(m => (new ReplicaId((byte)m.Number), m.PeerAddress));
        Until(() => ChangeMembership(MembershipChange.Add, added) is null, $"n{added.Number} is added");
        configure?.Invoke(added);
        added.Start();
        return added;
    }

    /// <summary>Requests a membership change from the root's leader, and runs until it responds.</summary>
    /// <returns>The refusal, or <see langword="null"/> if the change is done.</returns>
    public string? ChangeMembership(MembershipChange change, SimMember of)
    {
        Until(() => _members.Exists(Leads), "the root has a leader");
        var leader = _members.Find(Leads)!;
        (bool IsThere, string? Text) answer = default;
        leader.Member.Changes.Execute(change, new ReplicaId((byte)of.Number), of.PeerAddress, reason => answer = (true, reason?.Text));
        leader.WakeAfter(1);
        Until(() => answer.IsThere, "the leader answers");
        return answer.Text;
        static bool Leads(SimMember m) => m.Alive && m.Member.Sessions.Leading;
    }

    private static IEnumerable<long> Indexes(long first, long last)
    {
        for (long i = first; i <= last; i++)
            yield return i;
    }

    /// <summary>Creates a group, and runs until it is listed or reports a problem.</summary>
    public GroupRow CreateGroup(string name)
    {
        _operator!.Create(name, "raft", 1);
        Until(
            () => Group is { } group && group.Name == name && (group.State == GroupState.Listed || group.Trouble.Length > 0),
            "the group is listed or reports a problem"
        );
        return Group!;
    }

    /// <summary>Flips one bit in a partition's newest record, on the disk of a stopped member.</summary>
    public static void Damage(SimMember member, int partition)
    {
        foreach (string path in member.Disk.Paths.Where(static p => p.EndsWith(".segment", StringComparison.Ordinal)))
        {
            int at = member.Disk.Peek(path).AsSpan().LastIndexOf(PartitionWriter.NameOf(partition));
            if (at < 0)
                continue;
            member.Disk.FlipBit(path, at);
            return;
        }
        throw new BreachException("SeesEnough", $"n{member.Number} has no record of partition {partition}");
    }

    public PartitionWriter ClientOf(int partition) => _clients.Find(c => c.Partition == partition)!;

    public SimMember LeaderOf(int partition) =>
        _members.Find(m => m.Alive && m.Member.Groups!.Find(partition) is { Status.Role: Role.Leader })
        ?? throw new BreachException("SomebodyLeads", $"partition {partition}");

    /// <summary>Makes every entry that a member applies in a partition violate an invariant, until <see cref="Repair"/>.</summary>
    public void Break(SimMember member, int partition) => _breaks.Add((member.Number, partition));

    public void Repair(SimMember member, int partition) => _breaks.Remove((member.Number, partition));

    public void Run(long micros) => Schedule.RunFor(micros);

    public void Until(Func<bool> isReached, string what, long stepMicros = 5_000)
    {
        long deadline = Schedule.NowMicros + TimeoutMicros;
        while (!isReached())
        {
            if (Schedule.NowMicros >= deadline)
                throw new BreachException("Progress", $"timed out waiting until {what}; {Describe()}");
            Run(stepMicros);
        }
    }

    /// <summary>Runs until all partitions except the given ones have acknowledged this many more writes.</summary>
    public void AwaitWrites(int writes, params int[] except)
    {
        var others = _clients.FindAll(c => !except.Contains(c.Partition));
        var from = others.ConvertAll(static c => c.Written);
        Until(
            () => !others.Where((c, i) => c.Written < from[i] + writes).Any(),
            $"all partitions except {string.Join(", ", except)} accept writes"
        );
    }

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) => _listed;

    public DigestChecker DigestsOf(int partition)
    {
        if (!_digests.TryGetValue(partition, out var digests))
            _digests.Add(partition, digests = new DigestChecker());
        return digests;
    }

    public void OnLogged(SimMember member, Severity level, string text)
    {
        if (Fabric.Trace.Verbose)
            Fabric.Trace.Line(Schedule.NowMicros, "n" + member.Number, text);
        if (level > Severity.Debug)
            LogLines.Add($"n{member.Number} {text}");
    }

    public void OnApplied(SimMember member, int partition, long index)
    {
        if (_breaks.Contains((member.Number, partition)))
            throw new InvariantException(Planted, $"at index {index}");
    }

    public void OnBroken(SimMember member, int partition, Exception broken)
    {
        if (broken is not InvariantException { Name: Planted })
            System.Runtime.ExceptionServices.ExceptionDispatchInfo.Throw(broken);
    }

    public void OnTurn(SimMember member) => _checker.After(member, Schedule.NowMicros);

    public void OnStopped(SimMember member) => member.Kill();

    private SimClock NewClock() => new(_seeds.Below(1L << 40), 0, 1_700_000_000_000);

    private string Describe() =>
        string.Join("; ", _clients.Select(static c => $"{c.Partition}: {c.Written} written"))
        + string.Concat(
            _members
                .Where(static m => m.Alive)
                .Select(static m =>
                    $"; n{m.Number} {m.Disk.UsedBytes} bytes, {m.Store!.Journal.Segments}, "
                    + string.Join(", ", (m.Member.Groups?.All ?? []).Prepend(m.Member.FindPartition(0)!).Select(Describe))
                )
        );

    private static string Describe(Partition p) =>
        $"{p.Number} {p.Status.Role} t{p.Status.Term} applied {p.Sessions.AppliedIndex}{(p.Sessions.Serving ? ", serving" : "")}";
}
