using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>The client library whose behavior after a lost connection is imitated.</summary>
internal enum Habit
{
    /// <summary>Java's own: watches come along with setWatches; what was lost is lost.</summary>
    Plain,

    /// <summary>Watches are let go with the connection and set again by who reads again; pauses from 100 ms, doubled.</summary>
    Kazoo,

    /// <summary>As Java's; a create whose answer was lost is looked for behind a sync, and asked for again when it is not there (protected creates).</summary>
    Curator,
}

/// <summary>
/// A client of the mixed workload: versioned registers, node creation and deletion, sequential nodes, ephemeral locks and all three kinds
/// of watches. This part sends the requests.
/// </summary>
internal sealed partial class ChaosClient : Actor
{
    private enum Doing { Sync, Write, SyncedRead, Read, Number, Find, Raise, Lower, LookAtFlag, ListFlags, Lock, Unlock, LookAtLock, LastLook }

    private readonly record struct Asked(Doing What, int Key, string Path, Operation? Operation, long Session, long Called, bool Watch);

    private const int Pipelined = 3, ThinkMicros = 6_000;
    private readonly Habit _habit;
    private readonly SessionChecker _session;
    private readonly WatchChecker _watches;
    private readonly Dictionary<long, Asked> _asked = [];
    private readonly HashSet<string> _arming = new(StringComparer.Ordinal);
    private readonly Dictionary<int, int> _lastVersion = [];
    private readonly (long Session, long Token)[] _holds = new (long, long)[ClientWorld.Locks];
    private readonly bool[] _lockAsked = new bool[ClientWorld.Locks];
    private readonly List<(long Number, int Parent)> _lost = [];
    private Prng _prng;
    private long _tag, _nextAt, _lastSession, _lookAgainAt;
    private bool _finding, _finishing;

    public ChaosClient(ClientWorld world, int number, IReadOnlyList<string> servers, ulong seed) : base(world, OptionsOf(number, servers, seed))
    {
        Number = number;
        _habit = HabitOf(number);
        _prng = new Prng(seed);
        _session = new SessionChecker(number, 16);
        _watches = new WatchChecker(number);
    }

    public int Number { get; }

    /// <summary>Told to finish, and everything that it asked, its last looks included, was answered.</summary>
    public bool Done { get; private set; }

    public long Events => _watches.Events;

    public string Words => $"client {Number} ({_habit}) {Client.State} at {Client.Server}, session 0x{Client.Session:x}, {_asked.Count} unanswered, {_lost.Count} to find";

    public override long Act(long now)
    {
        if (Client.State != ClientState.Connected || Done) return Instant.Never;
        if (_lost.Count > 0 && !_finding) Find();
        if (_finishing)
        {
            if (_asked.Count == 0 && _lost.Count == 0 && now >= _lookAgainAt) LookForTheLastTime(now);
            return _lookAgainAt > now ? _lookAgainAt : Instant.Never;
        }
        if (!World.Loaded || _asked.Count >= 2 * Pipelined) return Instant.Never;
        if (now < _nextAt) return _nextAt;
        for (long n = 1 + _prng.Below(Pipelined); n > 0; n--) AskSomething();
        return _nextAt = now + 500 + _prng.Below(2 * ThinkMicros);
    }

    public void Finish() => _finishing = true;

    /// <summary>Walks away without a word; its session dies of its time-out.</summary>
    public void Vanish()
    {
        for (int i = 0; i < ClientWorld.Locks; i++) Doubt(i, forGood: true);
        Done = true;
        Leave(orderly: false);
    }

    private static Habit HabitOf(int number) => (Habit)(number % 3);

    private static ClientOptions OptionsOf(int number, IReadOnlyList<string> servers, ulong seed) => new()
    {
        Servers = servers, SessionTimeoutMillis = ClientWorld.SessionMillis, Seed = seed, ConnectMillis = 1_000,
        KeepWatches = HabitOf(number) != Habit.Kazoo, LongestPauseMillis = HabitOf(number) == Habit.Kazoo ? 1_600 : 400,
    };

    private void AskSomething()
    {
        switch (_prng.Below(24))
        {
            case < 6:
                Write(World.Registers.Take(ref _prng));
                break;
            case < 9:
                LookAt(World.Registers.Take(ref _prng));
                break;
            case < 12:
                Read(World.Registers.Take(ref _prng));
                break;
            case < 15:
                long number = World.NextValue();
                World.Once.Asked(number, Number);
                AskForNumber(number, World.Parents.Take(ref _prng));
                break;
            case < 19:
                AskOfFlag(World.Flags.Take(ref _prng));
                break;
            default:
                AskOfLock((int)_prng.Below(ClientWorld.Locks));
                break;
        }
    }

    private void Write(int key)
    {
        long expected = _prng.Chance(0.3) ? _lastVersion.GetValueOrDefault(key, -1) : -1, value = World.NextValue();
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        string path = ClientWorld.RegisterPath(key);
        Ask(Doing.Write, key, path, NewOperation(key, VersionedModel.Write, value, expected), tag => Client.SetData(Utf8(path), bytes, (int)expected, tag));
    }

    private void LookAt(int key)
    {
        string path = ClientWorld.RegisterPath(key);
        var operation = NewOperation(key, VersionedModel.Read, 0, 0);
        Sync(path);
        Ask(Doing.SyncedRead, key, path, operation, tag => Client.GetData(Utf8(path), false, tag));
    }

    private void Read(int key)
    {
        string path = ClientWorld.RegisterPath(key);
        bool watch = MayWatch(path);
        Ask(Doing.Read, key, path, null, tag => Client.GetData(Utf8(path), watch, tag), watch);
    }

    private void AskForNumber(long number, int parent)
    {
        string path = string.Create(CultureInfo.InvariantCulture, $"{ClientWorld.ParentPath(parent)}/n-{number}.");
        Ask(Doing.Number, parent, path, new Operation { Client = Number, Key = number, Kind = 0, Called = 0 }, tag => Client.Create(path, default, 2, tag));
    }

    // Behind this session's attachment and a sync: what its earlier connections had sent took effect before, or never will (sessions.md §4, §5).
    private void Find()
    {
        _finding = true;
        int parent = _lost[0].Parent;
        string path = ClientWorld.ParentPath(parent);
        Sync(path);
        Ask(Doing.Find, parent, path, null, tag => Client.GetChildren(Utf8(path), false, tag));
    }

    private void AskOfFlag(int key)
    {
        string path = ClientWorld.FlagPath(key), parent = ClientWorld.Root + "/flags";
        switch (_prng.Below(8))
        {
            case < 3:
                Ask(Doing.Raise, key, path, NewOperation(key, PresenceModel.Create, 0, 0), tag => Client.Create(path, default, 0, tag));
                break;
            case < 5:
                Ask(Doing.Lower, key, path, NewOperation(key, PresenceModel.Delete, 0, 0), tag => Client.Delete(Utf8(path), -1, tag));
                break;
            case < 7:
                bool watch = MayWatch(path);
                var operation = NewOperation(key, PresenceModel.Look, 0, 0);
                Sync(path);
                Ask(Doing.LookAtFlag, key, path, operation, tag => Client.Exists(Utf8(path), watch, tag), watch);
                break;
            default:
                bool list = MayWatch(parent);
                Ask(Doing.ListFlags, 0, parent, null, tag => Client.GetChildren2(Utf8(parent), list, tag), list);
                break;
        }
    }

    private void AskOfLock(int number)
    {
        if (_lockAsked[number]) return;
        string path = ClientWorld.LockPath(number);
        if (_holds[number].Session != 0 && _prng.Chance(0.4))
        {
            World.Ephemerals.Leaving(path, _holds[number].Session, World.NextOrder());
            Doubt(number, forGood: true);
            _lockAsked[number] = true;
            Ask(Doing.Unlock, number, path, null, tag => Client.Delete(Utf8(path), -1, tag));
        }
        else if (_holds[number].Session == 0 && _prng.Chance(0.6))
        {
            _lockAsked[number] = true;
            Ask(Doing.Lock, number, path, null, tag => Client.Create(Utf8(path), default, 1, tag, op: OpCode.Create2));
        }
        else
        {
            bool watch = MayWatch(path);
            long called = World.NextOrder();
            Sync(path);
            Ask(Doing.LookAtLock, number, path, new Operation { Client = Number, Key = number, Kind = 0, Called = called }, tag => Client.Exists(Utf8(path), watch, tag), watch);
        }
    }

    // A lost watch would show here as a change that nobody told of.
    private void LookForTheLastTime(long now)
    {
        var watched = _watches.Watched;
        if (watched.Count == 0)
        {
            Done = true;
            return;
        }
        _lookAgainAt = now + 100_000;
        Sync("/");
        foreach (string path in watched)
        {
            string name = path;
            bool children = name == ClientWorld.Root + "/flags";
            Ask(Doing.LastLook, children ? 1 : 0, name, null, tag => _ = children ? Client.GetChildren2(Utf8(name), false, tag) : Client.Exists(Utf8(name), false, tag));
        }
    }

    private bool MayWatch(string path) => !_watches.Watches(path) && _arming.Add(path);

    private void Sync(string path) => Ask(Doing.Sync, 0, path, null, tag => Client.Sync(Utf8(path), tag));

    private Operation NewOperation(int key, int kind, long input, long input2) => new() { Client = Number, Key = key, Kind = kind, Input = input, Input2 = input2, Called = World.NextOrder() };

    private void Ask(Doing what, int key, string path, Operation? operation, Action<long> send, bool watch = false)
    {
        long tag = ++_tag;
        _asked.Add(tag, new Asked(what, key, path, operation, Client.Session, World.NextOrder(), watch));
        send(tag);
    }

    /// <summary>Nothing is believed any more; for good: not even when the session comes back.</summary>
    private void Doubt(int number, bool forGood)
    {
        if (forGood) _holds[number] = default;
        World.LockOwners.Doubts(number, Number);
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
