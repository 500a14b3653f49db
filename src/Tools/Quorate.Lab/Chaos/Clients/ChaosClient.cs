using System.Buffers.Binary;
using System.Text;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Lab.Chaos.Clients;

/// <summary>The client library whose behavior after a lost connection is imitated.</summary>
internal enum ClientBehavior
{
    /// <summary>The Java client, which restores watches with setWatches and does not retry lost requests.</summary>
    Plain,

    /// <summary>Kazoo, which drops watches on a disconnect and backs off exponentially from 100 ms.</summary>
    Kazoo,

    /// <summary>Curator, whose protected creates look for the node after a sync if the reply was lost, and retry if it is absent.</summary>
    Curator,
}

/// <summary>
/// A client of the mixed workload: versioned registers, node creation and deletion, sequential nodes, ephemeral locks and all three kinds
/// of watches. This part sends the requests.
/// </summary>
internal sealed partial class ChaosClient(ChaosWorkload world, int id, IReadOnlyList<string> servers, ulong seed)
    : WorkloadClient(world, OptionsOf(id, servers, seed))
{
    private enum Doing
    {
        Sync,
        Write,
        SyncedRead,
        Read,
        Number,
        Find,
        Raise,
        Lower,
        LookAtFlag,
        ListFlags,
        Lock,
        Unlock,
        LookAtLock,
        LastLook,
    }

    private readonly record struct PendingRequest(
        Doing What,
        int Key,
        string Path,
        Operation? Operation,
        long Session,
        long Called,
        bool Watch
    );

    private const int Pipelined = 3;
    private const int ThinkMicros = 6_000;
    private readonly ClientBehavior _behavior = BehaviorOf(id);
    private readonly SessionChecker _session = new(id, 16);
    private readonly WatchChecker _watches = new(id);
    private readonly Dictionary<long, PendingRequest> _pending = [];
    private readonly HashSet<string> _arming = new(StringComparer.Ordinal);
    private readonly Dictionary<int, int> _lastVersion = [];
    private readonly (long Session, long Token)[] _holds = new (long, long)[ChaosWorkload.Locks];
    private readonly bool[] _lockAsked = new bool[ChaosWorkload.Locks];
    private readonly List<(long Number, int Parent)> _lost = [];
    private Prng _prng = new(seed);
    private long _tag;
    private long _nextAt;
    private long _lastSession;
    private long _lookAgainAt;
    private bool _finding;
    private bool _finishing;

    public int Number { get; } = id;

    /// <summary>Gets whether the client has finished and all of its requests, including the final reads, were answered.</summary>
    public bool Done { get; private set; }

    public long Events => _watches.Events;

    public string Description =>
        $"client {Number} ({_behavior}) {Client.State} at {Client.Server}, session 0x{Client.Session:x}, {_pending.Count} unanswered, {_lost.Count} to find";

    public override long Act(long now)
    {
        if (Client.State != ClientState.Connected || Done)
            return Instant.Never;
        if (_lost.Count > 0 && !_finding)
            Find();
        if (_finishing)
        {
            if (_pending.Count == 0 && _lost.Count == 0 && now >= _lookAgainAt)
                SendFinalReads(now);
            return _lookAgainAt > now ? _lookAgainAt : Instant.Never;
        }
        if (!World.Loaded || _pending.Count >= 2 * Pipelined)
            return Instant.Never;
        if (now < _nextAt)
            return _nextAt;
        for (long n = 1 + _prng.Below(Pipelined); n > 0; n--)
            SendRandomRequest();
        return _nextAt = now + 500 + _prng.Below(2 * ThinkMicros);
    }

    public void Finish() => _finishing = true;

    /// <summary>Stops without closing the session, which then expires.</summary>
    public void Abandon()
    {
        for (int i = 0; i < ChaosWorkload.Locks; i++)
            InvalidateLocks(i, forGood: true);
        Done = true;
        Leave(orderly: false);
    }

    private static ClientBehavior BehaviorOf(int number) => (ClientBehavior)(number % 3);

    private static ClientOptions OptionsOf(int number, IReadOnlyList<string> servers, ulong seed) =>
        new()
        {
            Servers = servers,
            SessionTimeoutMillis = ChaosWorkload.SessionMillis,
            Seed = seed,
            ConnectMillis = 1_000,
            KeepWatches = BehaviorOf(number) != ClientBehavior.Kazoo,
            LongestPauseMillis = BehaviorOf(number) == ClientBehavior.Kazoo ? 1_600 : 400,
        };

    private void SendRandomRequest()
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
                CreateSequential(number, World.Parents.Take(ref _prng));
                break;
            case < 19:
                SendFlagRequest(World.Flags.Take(ref _prng));
                break;
            default:
                SendLockRequest((int)_prng.Below(ChaosWorkload.Locks));
                break;
        }
    }

    private void Write(int key)
    {
        long expected = _prng.Chance(0.3) ? _lastVersion.GetValueOrDefault(key, -1) : -1;
        long value = World.NextValue();
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        string path = ChaosWorkload.RegisterPath(key);
        Send(Doing.Write, key, path, NewOperation(key, VersionedModel.Write, value, expected), tag =>
            Client.SetData(Utf8(path), bytes, (int)expected, tag)
        );
    }

    private void LookAt(int key)
    {
        string path = ChaosWorkload.RegisterPath(key);
        var operation = NewOperation(key, VersionedModel.Read, 0, 0);
        Sync(path);
        Send(Doing.SyncedRead, key, path, operation, tag => Client.GetData(Utf8(path), false, tag));
    }

    private void Read(int key)
    {
        string path = ChaosWorkload.RegisterPath(key);
        bool watch = MayWatch(path);
        Send(Doing.Read, key, path, null, tag => Client.GetData(Utf8(path), watch, tag), watch);
    }

    private void CreateSequential(long number, int parent)
    {
        string path = $"{ChaosWorkload.ParentPath(parent)}/n-{number}.";
        Send(
            Doing.Number,
            parent,
            path,
            new Operation
            {
                Client = Number,
                Key = number,
                Kind = 0,
                Called = 0,
            },
            tag => Client.Create(path, default, 2, tag)
        );
    }

    // After the session is reattached and synced, requests of earlier connections have taken effect or never will (sessions.md §4, §5).
    private void Find()
    {
        _finding = true;
        int parent = _lost[0].Parent;
        string path = ChaosWorkload.ParentPath(parent);
        Sync(path);
        Send(Doing.Find, parent, path, null, tag => Client.GetChildren(Utf8(path), false, tag));
    }

    private void SendFlagRequest(int key)
    {
        string path = ChaosWorkload.FlagPath(key);
        string parent = ChaosWorkload.Root + "/flags";
        switch (_prng.Below(8))
        {
            case < 3:
                Send(Doing.Raise, key, path, NewOperation(key, PresenceModel.Create, 0, 0), tag => Client.Create(path, default, 0, tag));
                break;
            case < 5:
                Send(Doing.Lower, key, path, NewOperation(key, PresenceModel.Delete, 0, 0), tag => Client.Delete(Utf8(path), -1, tag));
                break;
            case < 7:
                bool watch = MayWatch(path);
                var operation = NewOperation(key, PresenceModel.Look, 0, 0);
                Sync(path);
                Send(Doing.LookAtFlag, key, path, operation, tag => Client.Exists(Utf8(path), watch, tag), watch);
                break;
            default:
                bool list = MayWatch(parent);
                Send(Doing.ListFlags, 0, parent, null, tag => Client.GetChildren2(Utf8(parent), list, tag), list);
                break;
        }
    }

    private void SendLockRequest(int number)
    {
        if (_lockAsked[number])
            return;
        string path = ChaosWorkload.LockPath(number);
        if (_holds[number].Session != 0 && _prng.Chance(0.4))
        {
            World.Ephemerals.Leaving(path, _holds[number].Session, World.NextOrder());
            InvalidateLocks(number, forGood: true);
            _lockAsked[number] = true;
            Send(Doing.Unlock, number, path, null, tag => Client.Delete(Utf8(path), -1, tag));
        }
        else if (_holds[number].Session == 0 && _prng.Chance(0.6))
        {
            _lockAsked[number] = true;
            Send(Doing.Lock, number, path, null, tag => Client.Create(Utf8(path), default, 1, tag, op: OpCode.Create2));
        }
        else
        {
            bool watch = MayWatch(path);
            long called = World.NextOrder();
            Sync(path);
            Send(
                Doing.LookAtLock,
                number,
                path,
                new Operation
                {
                    Client = Number,
                    Key = number,
                    Kind = 0,
                    Called = called,
                },
                tag => Client.Exists(Utf8(path), watch, tag),
                watch
            );
        }
    }

    // Reads all watched nodes. A lost watch shows up as a change without an event.
    private void SendFinalReads(long now)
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
            bool children = name == ChaosWorkload.Root + "/flags";
            Send(Doing.LastLook, children ? 1 : 0, name, null, tag =>
                _ = children ? Client.GetChildren2(Utf8(name), false, tag) : Client.Exists(Utf8(name), false, tag)
            );
        }
    }

    private bool MayWatch(string path) => !_watches.Watches(path) && _arming.Add(path);

    private void Sync(string path) => Send(Doing.Sync, 0, path, null, tag => Client.Sync(Utf8(path), tag));

    private Operation NewOperation(int key, int kind, long input, long input2) =>
        new()
        {
            Client = Number,
            Key = key,
            Kind = kind,
            Input = input,
            Input2 = input2,
            Called = World.NextOrder(),
        };

    private void Send(Doing what, int key, string path, Operation? operation, Action<long> send, bool watch = false)
    {
        long tag = ++_tag;
        _pending.Add(tag, new PendingRequest(what, key, path, operation, Client.Session, World.NextOrder(), watch));
        send(tag);
    }

    /// <summary>Stops assuming that a lock is held; with <paramref name="forGood"/>, even if the session reconnects.</summary>
    private void InvalidateLocks(int number, bool forGood)
    {
        if (forGood)
            _holds[number] = default;
        World.LockOwners.StopAssumingHeld(number, Number);
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);
}
