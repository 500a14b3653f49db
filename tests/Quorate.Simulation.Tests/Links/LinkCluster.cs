using System.Runtime.CompilerServices;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Groups;
using Quorate.Simulation.Network;
using Quorate.Simulation.Served;
using Quorate.Simulation.Time;
using Quorate.Wire;

namespace Quorate.Simulation.Tests.Links;

/// <summary>A simulated cluster whose links a test can throttle. Primary-backup runs in a group, and the other protocols in the root.</summary>
internal sealed class LinkCluster : IMemberWorld
{
    /// <summary>2 Mbit/s.</summary>
    public const long SlowRate = 250_000;
    public const long Second = 1_000_000;

    private readonly SortedDictionary<int, DigestChecker> _digests = [];
    private readonly MemberChecker _checker;
    private Prng _seeds;

    public LinkCluster(
        string protocol = "raft",
        int entryBytes = 1100 * 1024,
        long snapshotBytes = 64_000_000,
        ulong seed = 1,
        long serveMicros = SimMember.DefaultServeMicros,
        int? members = null
    )
    {
        _seeds = new Prng(seed);
        Protocol = protocol == GroupRow.PrimaryBackup ? "raft" : protocol;
        SnapshotBytes = snapshotBytes;
        var trace = new Trace(Log.Add);
        Fabric = new SimFabric(Schedule, seed, trace) { Protocol = Protocol, WindowBytes = 16 * 1024 * 1024 };
        _checker = new MemberChecker(trace, Digests);
        Keys = protocol == "pbft" ? new ServedKeys(seed, Schedule) : null;
        int windowEntries = protocol == "totem" ? 4 : 1; // for the writes that accumulate while a ring forms
        for (int number = 1; number <= (members ?? (Keys is null ? 3 : 4)); number++)
            Members.Add(
                new(this, number, NewClock(), NewDisk(), _seeds.Next())
                {
                    EntryBytes = entryBytes,
                    SegmentBytes = 12 * windowEntries * entryBytes,
                    WindowEntries = windowEntries,
                    ServeMicros = serveMicros,
                    CheckpointEvery = Limits.PbftCheckpointEvery,
                }
            );
        Keys?.Give(Members);
        foreach (var member in Members)
            member.Start();
        Until(() => Members.TrueForAll(static m => m.Member.Serving && m.Member.Rules.Level == RulesLevel.Latest));
        if (protocol == GroupRow.PrimaryBackup)
            CreateGroup(protocol);
    }

    public static byte[] Map => "map"u8.ToArray();

    public Schedule Schedule { get; } = new();
    public SimFabric Fabric { get; }
    public DigestChecker Digests { get; } = new();
    public string Protocol { get; }
    public ServedKeys? Keys { get; }
    public int Partition { get; private set; }
    public long SnapshotBytes { get; }
    public long TrailingBytes => SnapshotBytes / 4;
    public List<SimMember> Members { get; } = [];
    public List<string> Log { get; } = [];
    public long Now => Schedule.NowMicros;

    /// <summary>Gets the leader, or the first member if the protocol has none.</summary>
    public SimMember Leader => Members.Find(m => m.Alive && ReplicaOf(m)?.Host?.Status.Role == Role.Leader) ?? Members[0];

    public SimMember Follower => Members.FindLast(m => m != Leader)!;

    public Runtime.Partition? ReplicaOf(SimMember member) => member.Member.FindPartition(Partition);

    public SimDisk NewDisk() => new(_seeds.Next());

    /// <summary>Connects a client to one member, and waits until it is served.</summary>
    public ScriptedCaller Connect(SimMember member, string name = "client")
    {
        var client = new ScriptedCaller(Fabric, [member.ClientAddress], NewClock(), name, _seeds.Next()) { SessionMillis = 4_000 };
        var core = client.CoreOf(Partition);
        client.WakeSoon();
        Until(() => core.IsServed);
        return client;
    }

    /// <summary>Limits and delays both directions of a machine's traffic with the members.</summary>
    public void Throttle(SimNetwork machine, long bytesPerSecond, long delayMicros = 0)
    {
        Fabric.Throttle(machine.Number, isInbound: true, bytesPerSecond, Members.Count);
        Fabric.Throttle(machine.Number, isInbound: false, bytesPerSecond, Members.Count);
        foreach (var member in Members.Where(_ => delayMicros > 0))
        {
            Fabric.Slow(machine.Number, member.Network.Number, new(delayMicros, 100));
            Fabric.Slow(member.Network.Number, machine.Number, new(delayMicros, 100));
        }
    }

    public CallResult Put(ScriptedCaller client, long key, int bytes)
    {
        client.WakeSoon();
        return client.Change(Partition, Map, new MapChange(DataAction.Set, MapChange.KeyOf(key), new byte[bytes]));
    }

    public CallResult Get(ScriptedCaller client, long key)
    {
        client.WakeSoon();
        return client.Read(Partition, Map, DataOperation.Get, w => w.Sized(MapChange.KeyOf(key)));
    }

    /// <summary>Runs until a request has succeeded.</summary>
    public CallResult Await(CallResult result)
    {
        Until(result.IsOver);
        Assert.True(result.IsDone, $"the request ended with {result}\n{Tail}");
        return result;
    }

    public void Until(Func<bool> isReached, long micros = 60 * Second, [CallerArgumentExpression(nameof(isReached))] string what = "")
    {
        for (long deadline = Now + micros; !isReached(); Schedule.RunFor(5_000))
            if (Now >= deadline)
                Assert.Fail(
                    $"Timed out waiting until {what}; applied: {string.Join(' ', Members.Select(static m => m.AppliedIndex))}\n{Tail}"
                );
    }

    public int Count(string text) => Log.Count(line => line.Contains(text, StringComparison.Ordinal));

    public string Tail =>
        string.Join('\n', Log.Where(static line => !line.Contains("snapshot at index") || line.Contains("ing ")).TakeLast(30));

    public IReadOnlyList<(ReplicaId Id, string Address)> ListedFor(SimMember member) =>
        Members.ConvertAll(static m => (new ReplicaId((byte)m.Number), m.PeerAddress));

    public DigestChecker DigestsOf(int partition) =>
        _digests.TryGetValue(partition, out var digests) ? digests : _digests[partition] = new DigestChecker();

    public void OnLogged(SimMember member, Severity level, string text)
    {
        if (level > Severity.Debug)
            Fabric.Trace.Line(Now, "n" + member.Number, text);
    }

    public void OnTurn(SimMember member) => _checker.After(member, Now);

    public void OnStopped(SimMember member) => throw new BreachException("MembersKeepRunning", $"n{member.Number} has stopped");

    private SimClock NewClock() => new(_seeds.Below(1L << 40), 0, 1_700_000_000_000);

    private void CreateGroup(string protocol)
    {
        var client = new GroupOperator(Fabric, Members.ConvertAll(static m => m.ClientAddress), NewClock());
        client.Create("slow", protocol, 1, 3);
        Until(() => Members.TrueForAll(static m => m.Member.Groups?.All is [{ Sessions.Serving: true }]));
        Partition = Members[0].Member.Groups!.All[0].Number;
        client.Leave();
    }
}
