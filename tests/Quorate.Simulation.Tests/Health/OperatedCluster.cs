using Quorate.Primitives;
using Quorate.Protocols.PrimaryBackup;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Membership;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Tests.Groups;
using Quorate.Simulation.Time;
using Quorate.Storage;
using Quorate.Typed;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Health;

/// <summary>
/// Simulates machines whose operator makes mistakes, so that they may hold several clusters. After every turn, it checks that a replica
/// serves only when it has everything that its cluster had applied when its member started.
/// </summary>
internal sealed class OperatedCluster : IMemberWorld
{
    /// <summary>A time after which every lock of a stopped cluster has expired.</summary>
    public const long LockMicros = SimMember.LongestTimeoutMillis * Instant.MicrosPerMilli;

    private readonly List<SimMember> _members = [];
    private readonly Dictionary<SimMember, SimMember[]> _lists = [];
    private readonly Dictionary<(ulong Cluster, int Partition), long> _applied = [];
    private readonly Dictionary<SimMember, Dictionary<(ulong, int), long>> _appliedAtStart = [];
    private Prng _seeds;

    public OperatedCluster(int members, string protocol = "raft", ulong seed = 1)
    {
        _seeds = new Prng(seed);
        Protocol = protocol;
        Fabric = new SimFabric(Schedule, seed, new Trace(null));
        for (int i = 1; i <= members; i++)
            _members.Add(new SimMember(this, i, NewClock(), new SimDisk(_seeds.Next()), _seeds.Next()));
        Keys = protocol == "pbft" ? new ServedKeys(seed, Schedule) : null;
        Keys?.Give(_members);
    }

    public Schedule Schedule { get; } = new();

    public SimFabric Fabric { get; }

    public string Protocol { get; }

    public ServedKeys? Keys { get; }

    public bool FormWithQuorum { get; init; }

    /// <summary>Gets or sets a value indicating whether undetected older copies may serve, and write a second history.</summary>
    public bool AllowsConflicts { get; set; }

    /// <summary>Gets a checker without a history, because the clusters have different ones.</summary>
    public DigestChecker Digests => new() { AllowsConflicts = AllowsConflicts };

    public long SnapshotBytes { get; init; } = 16 * 1024;

    public long RecentBytes { get; init; } = 1 << 20;

    public long TrailingBytes => 4 * 1024;

    public IReadOnlyList<SimMember> Members => _members;

    public List<string> LogLines { get; } = [];

    public SimMember this[int id] => _members[id - 1];

    public SimMember Leader => _members.Single(static m => m.Alive && m.Member.Sessions.Leading);

    /// <summary>Determines whether a member serves the root or any other partition.</summary>
    public static bool Serves(SimMember m) =>
        m.Alive && (m.Member.Serving || m.Member.Groups?.All.Any(static p => p.Sessions.Serving) == true);

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) =>
        [.. (_lists.GetValueOrDefault(member) ?? [.. _members]).Select(static m => (new ReplicaId((byte)m.Number), m.PeerAddress))];

    /// <summary>Sets the ids in a member's list at its next start. Without ids, it lists all members.</summary>
    public void List(int member, params int[] ids) => _lists[this[member]] = [.. Chosen(ids)];

    /// <summary>Sets the machines in the list of a machine that <see cref="AddTwin"/> has created.</summary>
    public void List(SimMember twin, params SimMember[] listed) => _lists[twin] = listed;

    /// <summary>Replaces the disks of running members, one at a time, and returns the former disks.</summary>
    public SimDisk[] Replace(params int[] ids) => Array.ConvertAll(ids, id =>
        {
            var former = this[id].Disk;
            Kill(id);
            Wipe(id);
            StartReady(id);
            Run(1_000_000);
            return former;
        });

    /// <summary>Restarts members on the specified disks, and returns the former disks.</summary>
    public SimDisk[] RestartOn(SimDisk[] disks, params int[] ids)
    {
        var former = Array.ConvertAll(ids, id => this[id].Disk);
        Kill(ids);
        foreach (var (id, disk) in ids.Zip(disks))
            this[id].Disk = disk;
        Start(ids);
        return former;
    }

    /// <summary>Starts a second cluster with the same ids on further machines, and runs until it is ready.</summary>
    public SimMember[] StartNeighbor()
    {
        SimMember[] others = [.. _members.Select(m => AddTwin(m.Number, new SimDisk(_seeds.Next())))];
        foreach (var member in others)
        {
            _lists[member] = others;
            member.Start();
        }
        Until(() => others.All(MaintenanceSimulation.IsReady), "the second cluster is ready");
        return others;
    }

    /// <summary>Starts these members, or all.</summary>
    public void Start(params int[] ids)
    {
        foreach (var member in Chosen(ids))
        {
            _appliedAtStart[member] = new(_applied);
            member.Start();
        }
    }

    /// <summary>Starts these members, or all, and runs until they are ready.</summary>
    public void StartReady(params int[] ids)
    {
        Start(ids);
        Until(() => Chosen(ids).All(MaintenanceSimulation.IsReady), "the members are ready");
    }

    public void Kill(params int[] ids)
    {
        foreach (var member in Chosen(ids))
            member.Kill();
    }

    /// <summary>Empties the disks of stopped members.</summary>
    public void Wipe(params int[] ids)
    {
        foreach (var member in Chosen(ids))
            member.Disk = new SimDisk(_seeds.Next());
    }

    /// <summary>Adds a machine that runs a member with an id that is already in use, on the specified disk.</summary>
    public SimMember AddTwin(int id, SimDisk disk) => new(this, id, NewClock(), disk, _seeds.Next());

    /// <summary>Blocks both directions between two members.</summary>
    public void Separate(SimMember first, SimMember second)
    {
        Fabric.Block(first.Network.Number, second.Network.Number);
        Fabric.Block(second.Network.Number, first.Network.Number);
    }

    /// <summary>Creates a group with one partition, and returns the number of that partition.</summary>
    public int CreateGroup(string protocol, int replicas = 0)
    {
        new GroupOperator(Fabric, Servers(), NewClock()).Create("shop", protocol, 1, replicas);
        Until(() => this[1].Member.Groups!.Catalog.Groups is [{ State: GroupState.Listed }], "the group is listed");
        return this[1].Member.Groups!.Catalog.Groups[0].Partitions[0].Number;
    }

    /// <summary>Writes values, by default enough for a snapshot and a log after it, and closes the session.</summary>
    /// <param name="at">The member that the client uses, or 0 for any.</param>
    public void Write(int partition = 0, int minWrites = 20, int valueBytes = 1_000, int at = 0)
    {
        var writer = new PartitionWriter(Fabric, at == 0 ? Servers() : [this[at].ClientAddress], NewClock(), partition)
        {
            Concurrency = 1,
            ValueBytes = valueBytes,
            PauseMicros = 100,
        };
        long writes = minWrites + _seeds.Below(10);
        Until(() => writer.Written >= writes, "the client has written");
        writer.Close();
        Run(300_000);
    }

    /// <summary>Reads the disk of a stopped member without changing it.</summary>
    public static Survivor ReadSurvivor(SimMember member) =>
        Survivor.Read(
            member.Disk,
            FindDirectory(member),
            new PartitionStateMachine(views: CatalogedViews.Instance),
            member,
            new GroupReader(static root => new CatalogView(((PartitionStateMachine)root).Store), static () => new PartitionStateMachine())
        );

    /// <summary>Does what <c>quorate recover</c> does on the disk of a stopped member.</summary>
    public void Recover(int id)
    {
        var member = this[id];
        using var held = MemberStore.Hold(member.Disk, FindDirectory(member));
        using var survivor = ReadSurvivor(member);
        using var cluster = new NewCluster(survivor, member.Disk, new SimSeed(_seeds.Next()), member);
        while (!cluster.Poll(member.Now))
        {
            Run(1_000);
            member.Disk.RunDue(Schedule.NowMicros);
        }
    }

    /// <summary>Requests a membership change from a member until it succeeds.</summary>
    public void Change(MembershipChange change, int id, int at = 1)
    {
        bool isDone = false;
        Until(
            () =>
            {
                this[at]
                    .Member.Changes.Execute(change, new ReplicaId((byte)id), this[id].PeerAddress, refusal => isDone |= refusal is null);
                this[at].WakeAfter(1);
                return isDone;
            },
            $"{change} {id}"
        );
    }

    public void Run(long micros) => Schedule.RunFor(micros);

    /// <summary>Runs for some time, and fails as soon as the condition is false.</summary>
    public void Keep(Func<bool> holds, string invariant, long micros)
    {
        for (long end = Schedule.NowMicros + micros; Schedule.NowMicros < end; Run(2_000))
            if (!holds())
                throw new BreachException(invariant, EndOfLog());
    }

    public void Until(Func<bool> isReached, string what, long timeoutMicros = 3 * LockMicros, long stepMicros = 2_000)
    {
        for (long end = Schedule.NowMicros + timeoutMicros; !isReached(); Run(stepMicros))
            if (Schedule.NowMicros >= end)
                throw new BreachException("Progress", $"timed out waiting until {what}: {EndOfLog()}");
    }

    public void OnLogged(SimMember member, Severity level, string text)
    {
        if (level > Severity.Debug)
            LogLines.Add($"{Schedule.NowMicros / 1_000} ms n{member.Number} {text}");
    }

    public void OnTurn(SimMember member)
    {
        if (AllowsConflicts || member.Member.Host is null || !_appliedAtStart.TryGetValue(member, out var atStart))
            return;
        foreach (var partition in (member.Member.Groups?.All ?? []).Prepend(member.Member.FindPartition(0)!))
        {
            var key = (member.Member.ClusterId, partition.Number);
            long applied = partition.Sessions.AppliedIndex;
            _applied[key] = Math.Max(_applied.GetValueOrDefault(key), applied);
            if (partition.Sessions.Serving && applied < atStart.GetValueOrDefault(key))
                throw new BreachException(
                    "ServesCaughtUp",
                    $"n{member.Number} serves partition {key.Number} at {applied}, not {atStart[key]}"
                );
        }
    }

    public void OnStopped(SimMember member) => member.Kill();

    private static StorageOptions FindDirectory(SimMember member) =>
        Survivor.Find(member.Disk, member.Storage.DataDirectory, null) with
        {
            SegmentBytes = member.Storage.SegmentBytes,
            MaxEntryBytes = member.Storage.MaxEntryBytes,
        };

    private IEnumerable<SimMember> Chosen(int[] ids) => ids.Length == 0 ? _members : ids.Select(id => this[id]);

    private List<string> Servers() => _members.ConvertAll(static m => m.ClientAddress);

    private SimClock NewClock() => new(_seeds.Below(1L << 40), 0, 1_700_000_000_000);

    private string EndOfLog() => string.Join('\n', LogLines.TakeLast(20).Prepend($"at {Schedule.NowMicros / 1_000} ms"));
}
