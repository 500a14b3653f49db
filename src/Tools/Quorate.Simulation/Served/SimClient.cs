using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Network;
using Quorate.Simulation.Time;
using Quorate.Simulation.ZooKeeperClients;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.Served;

/// <summary>
/// A machine with the ZooKeeper client that the benchmark and the shell also use. It reads and writes versioned registers, creates numbered
/// nodes, uses locks and sets watches, and reports all results to the checkers.
/// </summary>
internal sealed partial class SimClient : IClientListener, IServedClient
{
    /// <summary>The purpose of a pending request.</summary>
    private enum RequestPurpose
    {
        Nothing,
        Setup,
        Write,
        SyncedRead,
        Read,
        Sync,
        Number,
        Lock,
        Unlock,
        Own,
        LookAtLock,
        Find,
        Count,
        FinalRead,
    }

    private readonly ServedWorld _world;
    private readonly ZooKeeperTurns _turns;
    private readonly ZooKeeperClient _client;
    private readonly SessionChecker _checker;
    private readonly WatchChecker _watches;
    private readonly ClientLibraryBehavior _behavior;
    private readonly SortedDictionary<long, (RequestPurpose What, int Node, Operation? Operation, long Session, long Called)> _asked = [];
    private readonly SortedDictionary<long, long> _calledAt = []; // for the timeline
    private readonly bool[] _arming = new bool[ServedPlan.Registers];
    private readonly int[] _lastVersion = new int[ServedPlan.Registers];
    private readonly long[] _holds = new long[ServedPlan.Locks]; // per held lock, the session that created its node
    private readonly long[] _tokens = new long[ServedPlan.Locks]; // per held lock, the zxid that created its node
    private readonly bool[] _lockAsked = new bool[ServedPlan.Locks];
    private readonly bool[] _lockArming = new bool[ServedPlan.Locks];
    private readonly bool[] _watched = new bool[ServedPlan.Registers]; // the watches that a kazoo recipe restores after a reconnect
    private readonly List<long> _lost = []; // numbered writes whose replies were lost
    private Prng _draws,
        _prng; // each turn has its own stream, so that skipping one does not affect the others
    private long _tag,
        _restUntil,
        _session;
    private int _setup,
        _finalNode = -1,
        _outstanding,
        _turn;
    private bool _thinking,
        _gone,
        _lostWithAsked,
        _finding;
    private string? _lastServer;

    public SimClient(ServedWorld world, int number, SimClock clock, ulong seed)
    {
        _world = world;
        Number = number;
        _draws = new Prng(seed);
        _prng = new Prng(_draws.Next());
        _behavior = (ClientLibraryBehavior)(number % 3);
        _checker = new SessionChecker(number, ServedPlan.Registers);
        _watches = new WatchChecker(number);
        _turns = new ZooKeeperTurns(world.Fabric, clock);
        _client = new ZooKeeperClient(
            Network,
            new ClientOptions
            {
                Servers = world.ClientAddresses,
                SessionTimeoutMillis = world.Plan.SessionMillis,
                Seed = seed,
                LongestPauseMillis = _behavior == ClientLibraryBehavior.Kazoo ? 1_600 : 200,
                ConnectMillis = 700,
                KeepWatches = _behavior != ClientLibraryBehavior.Kazoo,
            },
            this
        );
        _turns.Client = _client;
    }

    public int Number { get; }
    public SimNetwork Network => _turns.Network;
    public SimClock Clock => _turns.Clock;
    public ZooKeeperClient Client => _client;
    public string Server => _client.Server;
    public string Status => $"{_client.State} {(Done ? "done" : $"{_client.Pending} pending")}";
    public bool IsSetUp { get; private set; }

    public bool Done { get; private set; }

    private Instant Now => _turns.Now;

    public void Begin(bool setsUp)
    {
        IsSetUp = !setsUp;
        _client.Start(Now);
        _turns.WakeSoon();
    }

    public void Finish()
    {
        _finalNode = 0;
        Think();
    }

    public void Vanish()
    {
        for (int i = 0; i < ServedPlan.Locks; i++)
            StopAssumingHeld(i);
        _gone = true;
        _client.Abandon();
        Network.Collect();
        Done = true;
    }

    /// <summary>Pauses the process. It stops assuming that it holds its locks. Returns false if it has no active session.</summary>
    public bool Sleep(long micros)
    {
        if (_gone || Done || _client.State != ClientState.Connected)
            return false;
        for (int i = 0; i < ServedPlan.Locks; i++)
            StopAssumingHeld(i);
        _turns.PausedUntil = _world.Schedule.NowMicros + micros;
        return true;
    }

    public void Verify()
    {
        if (_gone)
            return;
        if (_client.ProtocolErrors > 0)
            throw new BreachException("RepliesFit", $"client {Number} received {_client.ProtocolErrors} replies that match no request");
        for (int i = 0; i < ServedPlan.Registers; i++)
            _checker.Check(i, _world.FinalVersion(i));
    }

    public void CloseSession()
    {
        if (!_gone)
            _client.Close();
        _turns.WakeSoon();
    }

    public void OnState(ZooKeeperClient client, ClientState state)
    {
        if (_world.Trace.Verbose)
            Log($"is {state}, session 0x{client.Session:x} at {client.Server}");
        _world.Trace.Add(_world.Schedule.NowMicros, 5, Number, (long)state);
        if (state == ClientState.Connected)
        {
            if (_lostWithAsked && client.Server != _lastServer)
                _world.Struck(Faults.FaultKind.ClientRetriesElsewhere);
            (_lastServer, _lostWithAsked) = (client.Server, false);
        }
        for (int i = 0; i < ServedPlan.Locks; i++)
        {
            if (_holds[i] == 0)
                continue;
            if (state == ClientState.Connected && _holds[i] == client.Session)
                _world.Locks.AssumeHeld(i, Number, client.Session, _tokens[i]);
            else if (state == ClientState.Connected || state == ClientState.Expired || state == ClientState.Closed)
                StopAssumingHeld(i);
            else
                _world.Locks.StopAssumingHeld(i, Number);
        }
        if (state == ClientState.Expired && _session != 0)
            _world.Ephemerals.Ended(_session, _world.NextOrder());
        if (state == ClientState.Expired || (state == ClientState.Disconnected && _behavior == ClientLibraryBehavior.Kazoo))
            ForgetWatches(expired: state == ClientState.Expired);
        if (state != ClientState.Connected)
            return;
        _session = client.Session;
        WatchAgain();
        Think();
    }

    public void OnEvent(ZooKeeperClient client, int type, ReadOnlySpan<byte> path, long zxid)
    {
        string name = Encoding.UTF8.GetString(path);
        if (_world.Trace.Verbose)
            Log($"event {type} at {name}");
        _world.Trace.Add(_world.Schedule.NowMicros, 6, Number, type);
        _watches.Fired(type, name, zxid);
        if (name.StartsWith("/r", StringComparison.Ordinal))
            _checker.Fired(int.Parse(name.AsSpan(2), CultureInfo.InvariantCulture));
    }

    public void OnReply(ZooKeeperClient client, in ClientReply reply)
    {
        if (!_asked.Remove(reply.Tag, out var asked))
            return;
        if (_world.Trace.Verbose)
            Log($"reply to {asked.What} {asked.Node}: error {reply.Error}, zxid 0x{reply.Zxid:x}");
        _world.Trace.Add(_world.Schedule.NowMicros, 7, Number, reply.Error * 256 + (int)asked.What);
        _outstanding--;
        if (_world.Trace.Timeline is { } timeline && _calledAt.Remove(reply.Tag, out long called))
            timeline.Lasts(
                "c" + Number,
                Picture.TimelineSpanKind.Operation,
                called,
                _world.Schedule.NowMicros,
                $"{asked.What} {asked.Node}: {(reply.Ok ? "done" : $"error {reply.Error}")}, zxid 0x{reply.Zxid:x}"
            );
        bool unknown = reply.Error is ErrorCode.ConnectionLoss or ErrorCode.SessionExpired;
        if (!unknown)
        {
            _checker.Replied(reply.Zxid);
            _watches.Replied(reply.Zxid);
            if (asked.Session == client.Session)
                _world.Ephemerals.Proved(asked.Session, asked.Called);
        }
        else
            _lostWithAsked = true;
        Take(asked.What, asked.Node, asked.Operation, asked.Session, reply, unknown);
        Think();
    }

    private void Take(RequestPurpose what, int node, Operation? operation, long session, in ClientReply reply, bool unknown)
    {
        switch (what)
        {
            case RequestPurpose.Setup:
                if (reply.Ok || reply.Error == ErrorCode.NodeExists)
                    _setup++;
                break;
            case RequestPurpose.Write:
                TakeWrite(node, operation!, reply, unknown);
                break;
            case RequestPurpose.Read or RequestPurpose.SyncedRead or RequestPurpose.FinalRead:
                TakeRead(what, node, operation, reply, unknown);
                break;
            case RequestPurpose.Number:
                if (reply.Ok)
                    _world.Once.Acknowledged(operation!.Key, _world.NextOrder());
                else if (!unknown)
                    _world.Once.Refused(operation!.Key);
                else if (_behavior == ClientLibraryBehavior.Curator)
                    _lost.Add(operation!.Key);
                break;
            case RequestPurpose.Find:
                TakeFound(reply);
                break;
            case RequestPurpose.LookAtLock:
                TakeLookAtLock(node, operation!, reply, unknown);
                break;
            case RequestPurpose.Lock:
                _lockAsked[node] = false;
                if (!reply.Ok)
                    break;
                _holds[node] = _client.Session;
                _tokens[node] = reply.Zxid;
                _world.Ephemerals.Made(LockPath(node), _client.Session, _world.NextOrder());
                _world.Locks.AssumeHeld(node, Number, _client.Session, reply.Zxid);
                // An idle owner sends only pings, so no unanswered request reveals a failed member.
                if (_prng.Chance(0.3))
                    _restUntil = _world.Schedule.NowMicros + _prng.Between(500_000, _world.Plan.LongestRest);
                break;
            case RequestPurpose.Unlock:
                _lockAsked[node] = false;
                break;
            case RequestPurpose.Own:
                // The lock was held when the request was sent, and the session is unchanged, so its ephemeral node must exist.
                if (reply.Error == ErrorCode.NoNode && session == _client.Session && _holds[node] == session)
                    throw new BreachException(
                        "EphemeralLives",
                        $"client {Number} owns lock {node} in session 0x{session:x}, but the lock's node is missing"
                    );
                break;
            case RequestPurpose.Count:
                if (!reply.Ok)
                    break;
                var found = new List<(long, long)>();
                foreach (string name in reply.Names())
                {
                    int dot = name.IndexOf('.', StringComparison.Ordinal);
                    found.Add(
                        (
                            long.Parse(name.AsSpan(2, dot - 2), CultureInfo.InvariantCulture),
                            long.Parse(name.AsSpan(dot + 1), CultureInfo.InvariantCulture)
                        )
                    );
                }
                _world.Once.Check(found, operation!.Called);
                Done = true;
                break;
            default:
                break;
        }
    }

    private void TakeWrite(int node, Operation operation, in ClientReply reply, bool unknown)
    {
        if (unknown)
        {
            _world.Record(operation);
            return;
        }
        if (reply.Error is not (ErrorCode.Ok or ErrorCode.BadVersion))
            return; // refused before it was ordered, so it had no effect
        operation.Output = reply.Ok ? 1 : 0;
        operation.Output2 = reply.Ok ? reply.Stat.Version : 0;
        operation.Returned = _world.NextOrder();
        _world.Record(operation);
        if (!reply.Ok)
            return;
        _lastVersion[node] = reply.Stat.Version;
        _watches.Shown(RegisterPath(node), true, reply.Stat);
        _checker.Saw(node, reply.Stat.Version, own: true);
    }

    private void TakeRead(RequestPurpose what, int node, Operation? operation, in ClientReply reply, bool unknown)
    {
        bool watched = _arming[node] && operation is { Input: 1 };
        if (watched)
            _arming[node] = false;
        if (unknown || !reply.Ok)
            return;
        int version = reply.Stat.Version;
        _lastVersion[node] = version;
        _watches.Shown(RegisterPath(node), true, reply.Stat);
        _checker.Saw(node, version, own: false);
        if (watched)
        {
            _watches.Armed(RegisterPath(node), true, reply.Zxid);
            _checker.Armed(node, version);
            _watched[node] = true;
        }
        if (what == RequestPurpose.Read)
            return;
        operation!.Output = reply.Data.Length == 8 ? BinaryPrimitives.ReadInt64LittleEndian(reply.Data) : 0;
        operation.Output2 = version;
        operation.Returned = _world.NextOrder();
        _world.Record(operation);
        if (what != RequestPurpose.FinalRead)
            return;
        _world.SawFinal(node, version);
        _finalNode++;
    }

    private void Think()
    {
        if (_thinking || Done || _gone)
            return;
        _thinking = true;
        _world.Schedule.After(1 + _prng.Below(_finalNode >= 0 || !IsSetUp ? 2_000 : _world.Plan.ThinkMicros), () =>
        {
            _thinking = false;
            Act();
            _turns.WakeAt(_world.Schedule.NowMicros);
        });
    }

    private void Act()
    {
        if (_world.Schedule.NowMicros < _turns.PausedUntil)
        {
            // Continue when the pause ends.
            _thinking = true;
            _world.Schedule.At(_turns.PausedUntil, () =>
            {
                _thinking = false;
                Think();
            });
            return;
        }
        if (Done || _gone || _client.State != ClientState.Connected)
            return;
        if (!IsSetUp)
        {
            SetUp();
            return;
        }
        if (_finalNode >= 0)
        {
            if (_outstanding > 0)
                return;
            if (_lost.Count > 0)
                Find();
            else if (_finalNode < ServedPlan.Registers)
                LookAt(_finalNode, RequestPurpose.FinalRead);
            else
            {
                var look = NewOperation(0, VersionedModel.Read, 0, 0);
                Ask(RequestPurpose.Sync, 0, null, tag => _client.Sync("/seq"u8, tag));
                Ask(RequestPurpose.Count, 0, look, tag => _client.GetChildren("/seq"u8, false, tag));
            }
            return;
        }
        if (_world.Loaded && _world.Schedule.NowMicros < _restUntil)
        {
            Think();
            return;
        }
        if (_lost.Count > 0 && !_finding)
            Find();
        if (!_world.Loaded || _outstanding >= _world.Plan.Pipelined * 2)
            return;
        _prng = new Prng(_draws.Next());
        if (_world.Asks(Number, ++_turn))
            for (int n = 1 + (int)_prng.Below(_world.Plan.Pipelined); n > 0; n--)
                SendRandomRequest();
        Think();
    }

    private void SetUp()
    {
        if (_outstanding > 0)
            return;
        string[] paths =
        [
            "/seq",
            "/locks",
            .. Enumerable.Range(0, ServedPlan.Registers).Select(i => "/r" + i.ToString(CultureInfo.InvariantCulture)),
        ];
        if (_setup == paths.Length)
        {
            IsSetUp = true;
            return;
        }
        string path = paths[_setup];
        Ask(RequestPurpose.Setup, 0, null, tag => _client.Create(path, new byte[8], 0, tag));
    }

    private void SendRandomRequest()
    {
        int node = (int)_prng.Below(ServedPlan.Registers);
        switch (_prng.Below(20))
        {
            case < 6:
                long expected = _prng.Chance(0.3) ? _lastVersion[node] : -1,
                    value = _world.NextValue();
                var bytes = new byte[8];
                BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
                Ask(RequestPurpose.Write, node, NewOperation(node, VersionedModel.Write, value, expected), tag =>
                    _client.SetData(Path(node), bytes, (int)expected, tag)
                );
                break;
            case < 9:
                LookAt(node, RequestPurpose.SyncedRead);
                break;
            case < 13:
                bool watch = !_arming[node] && !_checker.IsArmed(node);
                _arming[node] |= watch;
                Ask(RequestPurpose.Read, node, NewOperation(node, VersionedModel.Read, watch ? 1 : 0, 0), tag =>
                    _client.GetData(Path(node), watch, tag)
                );
                break;
            case < 16:
                long number = _world.NextValue();
                _world.Once.Asked(number, Number);
                string name = NameOf(number);
                if (_world.Trace.Verbose)
                    Log($"asks for number {number}");
                Ask(
                    RequestPurpose.Number,
                    0,
                    new Operation
                    {
                        Client = Number,
                        Key = number,
                        Kind = 0,
                        Called = 0,
                    },
                    tag => _client.Create(name, default, 2, tag)
                );
                break;
            default:
                Lock((int)_prng.Below(ServedPlan.Locks));
                break;
        }
    }

    private void Lock(int number)
    {
        if (_lockAsked[number])
            return;
        string path = LockPath(number);
        byte[] name = Encoding.UTF8.GetBytes(path);
        if (_holds[number] == 0 && _prng.Chance(0.35))
            LookAtLock(number);
        else if (_holds[number] == 0)
        {
            _lockAsked[number] = true;
            Ask(RequestPurpose.Lock, number, null, tag => _client.Create(path, default, 1, tag));
        }
        else if (_prng.Chance(0.5))
            Ask(RequestPurpose.Own, number, null, tag => _client.Exists(name, false, tag));
        else
        {
            _world.Ephemerals.Leaving(path, _holds[number], _world.NextOrder());
            StopAssumingHeld(number);
            _lockAsked[number] = true;
            Ask(RequestPurpose.Unlock, number, null, tag => _client.Delete(name, -1, tag));
        }
    }

    // A read after a sync on the same connection sees everything that was committed before the sync was sent.
    private void LookAt(int node, RequestPurpose what)
    {
        var operation = NewOperation(node, VersionedModel.Read, 0, 0);
        Ask(RequestPurpose.Sync, node, null, tag => _client.Sync(Path(node), tag));
        Ask(what, node, operation, tag => _client.GetData(Path(node), false, tag));
    }

    /// <summary>Returns the path prefix of a sequential node, which identifies the write that created it.</summary>
    public static string NameOf(long number) => string.Create(CultureInfo.InvariantCulture, $"/seq/n-{number}.");

    private Operation NewOperation(int node, int kind, long input, long input2) =>
        new()
        {
            Client = Number,
            Key = node,
            Kind = kind,
            Input = input,
            Input2 = input2,
            Called = _world.NextOrder(),
        };

    private void Ask(RequestPurpose what, int node, Operation? operation, Action<long> send)
    {
        long tag = ++_tag;
        if (_world.Trace.Timeline is not null)
            _calledAt[tag] = _world.Schedule.NowMicros;
        _outstanding++;
        _asked.Add(tag, (what, node, operation, _client.Session, _world.NextOrder()));
        send(tag);
    }

    private void StopAssumingHeld(int number)
    {
        _holds[number] = 0;
        _world.Locks.StopAssumingHeld(number, Number);
    }

    private void Log(string what) => _world.Trace.Line(_world.Schedule.NowMicros, "c" + Number, what);

    private static byte[] Path(int node) => Encoding.UTF8.GetBytes(RegisterPath(node));

    private static string RegisterPath(int node) => "/r" + node.ToString(CultureInfo.InvariantCulture);

    private static string LockPath(int number) => "/locks/" + number.ToString(CultureInfo.InvariantCulture);
}
