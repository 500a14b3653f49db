using Quorate.Simulation.Checkers;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Core;

/// <summary>
/// Simulates real protocol cores on real storage, one message at a time. Safety is checked after every step under faults and load. After a
/// quorum is healed, outstanding requests must complete and traffic must stop.
/// </summary>
internal sealed partial class CoreWorld
{
    public const int MaxEntryBytes = 6 * 1024;
    private const int SearchedOperations = 300, SearchedSteps = 20_000;
    private const long StepsASecond = 1_000_000; // the liveliest of a thousand worlds took 14,000
    private const long CheckEveryMicros = 1_000_000;

    private readonly SimOptions _options;
    private readonly List<CoreNode> _nodes = [];
    private readonly List<CoreClient> _clients = [];
    private readonly VersionedRegister[] _registers; // by key: what came of all operations
    private readonly List<Operation> _history = [];  // the operations themselves, where they are few
    private readonly Stack<CorePacket> _packets = new();
    private readonly LossyNetwork _network;
    private readonly CoreFaults _faults;
    private Prng _prng, _seeds;
    private readonly long _maxSteps;
    private long _order, _nextValue;

    public CoreWorld(ulong seed, SimOptions options)
    {
        _options = options;
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        _prng = new Prng(seed);
        _seeds = new Prng(seed ^ 0x5EED);
        Plan = new CorePlan(ref _prng, options);
        _registers = new VersionedRegister[Plan.Keys];
        for (int i = 0; i < _registers.Length; i++) _registers[i] = new VersionedRegister();
        bool calm = options.Script is { CalmNetwork: true };
        _network = new LossyNetwork(Schedule, NextSeed() ^ (options.Script?.Salt ?? 0), Plan.Members + Plan.Spares + 1)
        {
            Loss = calm ? 0 : Plan.Loss,
            Double = calm ? 0 : Plan.Double,
            Late = calm ? 0 : Plan.Late,
            LateMicros = Plan.LateMicros,
            Overtaking = Plan.Overtaking,
        };
        _faults = new CoreFaults(this, _network, _nodes, NextSeed()) { Script = options.Script, Record = options.Record };
        Protocol = ProtocolUnderTest.Of(options.Protocol, this);
        Seen = new Coverage.MessageCoverage(Protocol.Classifier);
        _maxSteps = options.World == WorldKind.Core ? StepsASecond * Math.Max(10, options.FaultMicros / 1_000_000) : long.MaxValue;
    }

    public CorePlan Plan { get; }
    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public CoreDigestOracle DigestOracle { get; } = new();
    public ProtocolUnderTest Protocol { get; }
    public Coverage.MessageCoverage Seen { get; }
    public FaultTally Faults => _faults.Tally;
    public long Operations { get; private set; }

    /// <summary>Nothing goes wrong any more.</summary>
    public bool Healed => _faults.Healed;

    /// <summary>False once the world is to become quiet.</summary>
    public bool Loaded { get; private set; } = true;

    public ulong NextSeed() => _seeds.Next();

    public void Run()
    {
        _faults.Forming = true;
        Form();
        _faults.Forming = false;
        for (int i = 1; i <= Plan.Clients; i++)
        {
            ulong seed = NextSeed(); // of those that a script leaves out, too: the others stay who they are
            if (_options.Script?.Has(i) == false) continue;
            _options.Record?.Client(i);
            _clients.Add(new CoreClient(this, i, _clients.Count, seed));
        }
        foreach (var client in _clients) client.Begin();
        _faults.Arrange();
        CheckAll();
        RunUntil(_options.FaultMicros);
        _faults.Heal();
        foreach (var client in _clients) client.Finish();
        if (RunUntilDone()) AwaitQuiescence();
        Check();
    }

    public void Log(CoreNode node, string what) => Trace.Line(Schedule.NowMicros, "n" + node.Number, what);

    /// <summary>Order numbers of calls and returns.</summary>
    public long NextOrder() => ++_order;

    public long NextValue() => ++_nextValue;

    /// <summary>A client's turn to ask for something: false when a script says that it lets this one pass.</summary>
    public bool Asks(int client, int turn) => _options.TakeTurn(client, turn);

    public void Record(int key, in VersionedOperation operation)
    {
        Operations++;
        _registers[key].Add(operation);
        if (_options.World == WorldKind.Core) _history.Add(operation.At(key));
    }

    /// <summary>A client by its place among those that there are.</summary>
    public CoreClient ClientAt(int place) => _clients[place];

    public CoreNode? NodeAt(int number) => number >= 1 && number <= _nodes.Count ? _nodes[number - 1] : null;

    public int NodeCount => _nodes.Count;

    public void OnStopped(CoreNode node) => _faults.OnStopped(node);

    /// <summary>A message's room; <see cref="Recycle"/> takes it back when nobody reads it any more.</summary>
    public CorePacket NewPacket(int from, ulong directory, long link)
    {
        if (!_packets.TryPop(out var corePacket)) corePacket = new CorePacket();
        (corePacket.From, corePacket.Directory, corePacket.Link, corePacket.SentMicros) = (from, directory, link, Schedule.NowMicros);
        return corePacket;
    }

    public void Recycle(CorePacket corePacket)
    {
        corePacket.Bytes.Clear();
        corePacket.Body = null;
        _packets.Push(corePacket);
    }

    public void Transmit(CoreNode from, ReplicaId to, CorePacket corePacket, ProtocolMessage message)
    {
        if (NodeAt(to.Value) is not { } target) return;
        Trace.Add(Schedule.NowMicros, 1, from.Number * 16 + to.Value, Crc32C.Of(corePacket.Bytes.Written));
        if (corePacket.Body is null && Trace.Timeline is null) _network.Send(from.Number, to.Value, corePacket, target.Arriving);
        else TransmitTold(from, target, corePacket, message);
    }

    // A body that does not arrive is undelivered, and its link says so; a story hears of every arrival.
    private void TransmitTold(CoreNode from, CoreNode target, CorePacket corePacket, ProtocolMessage message)
    {
        long drawn = Trace.Timeline?.Sent("n" + from.Number, "n" + target.Number, Schedule.NowMicros, Protocol.Describe(message)) ?? 0;
        int life = from.Incarnation;
        bool arrived = false;
        _network.Send(from.Number, target.Number, corePacket, p =>
        {
            Trace.Timeline?.Arrived(drawn, Schedule.NowMicros);
            arrived = target.Alive;
            target.Arrive(p);
        });
        if (corePacket.Body is null) return;
        Schedule.After(200_000, () =>
        {
            if (!arrived && from.Incarnation == life) from.Notify(new Undelivered(target.Self));
        });
    }

    private void Form()
    {
        for (int i = 1; i <= Plan.Members + Plan.Spares; i++) _nodes.Add(NewNode(i));
        _faults.Attend();
        var list = new List<ConfiguredMember>();
        foreach (var node in _nodes)
        {
            node.Open();
            if (node.Number <= Plan.Members) list.Add(new ConfiguredMember(node.Self, node.Directory, true, "n" + node.Number));
        }
        foreach (var node in _nodes)
        {
            node.Form(node.Number <= Plan.Members ? new ClusterConfiguration(list) : ClusterConfiguration.None);
            node.Begin();
        }
        foreach (var node in _nodes) NotifyLinks(node);
    }

    private CoreNode NewNode(int number)
    {
        var clock = new SimClock(_prng.Below(1L << 40), (int)_prng.Between(-300, 300), 1_700_000_000_000 + _prng.Below(1_000_000));
        return new CoreNode(this, number, clock, Plan.NewDisk(NextSeed()), NextSeed()) { UsesV010 = (Plan.UseV010 >> number & 1) != 0 };
    }

    /// <summary>A node that has just begun hears of everybody, and everybody of it.</summary>
    public void NotifyLinks(CoreNode node) => node.NotifyLinks(_nodes);

    /// <summary>In full every simulated second: what the steps' own checks know by induction is looked at as it stands.</summary>
    private void CheckAll()
    {
        Protocol.CheckAll(_nodes);
        long called = _order + 1;
        foreach (var client in _clients) called = Math.Min(called, client.WaitsSince);
        foreach (var register in _registers) register.Settle(called);
        Schedule.After(CheckEveryMicros, CheckAll);
    }

    private void RunUntil(long until)
    {
        while (Schedule.Step(until))
            if (Schedule.Steps > _maxSteps) throw new BreachException("Progress", $"{_maxSteps} steps, and it is {Schedule.NowMicros} us: messages beget messages; {DescribeMembers()}");
    }

    // False when so much rotted that nobody may lead, or decide.
    private bool RunUntilDone()
    {
        long deadline = Schedule.NowMicros + _options.HealMicros;
        while (!AllDone())
        {
            if (Schedule.NowMicros >= deadline && MarksPreventElection()) return false;
            if (Schedule.NowMicros >= deadline)
                throw new BreachException("Progress", $"healed at {deadline - _options.HealMicros} us, and {_clients.Count(c => !c.Done)} clients still wait {_options.HealMicros} us later; {DescribeMembers()}");
            RunUntil(Math.Min(deadline, Schedule.NowMicros + 50_000));
        }
        return true;
    }

    private bool MarksPreventElection()
    {
        if (Plan.Rot == 0 || !(Protocol.LostBasesForbidProgress(_nodes) || (Leader() is null && Protocol.MarksForbidProgress(_nodes)))) return false;
        if (Trace.Verbose) Trace.Line(Schedule.NowMicros, "", "*** so much rotted that nobody may lead, or decide");
        return true;
    }

    private bool AllDone()
    {
        foreach (var client in _clients)
            if (!client.Done) return false;
        _faults.Calm();
        return Level();
    }

    // Every replica that lives and is configured has reached the end of what is decided.
    private bool Level()
    {
        long end = DigestOracle.Last;
        foreach (var node in _nodes)
            if (node.Alive && Configuration()?.Find(node.Self) is { } me && me.Directory == node.Directory && node.Applied < end) return false;
        return true;
    }

    /// <summary>What the leader of the highest term believes, if anybody leads; where nobody does, whoever takes proposals in it.</summary>
    private ClusterConfiguration? Configuration() => Leader()?.Core.Configuration;

    public CoreNode? Leader()
    {
        CoreNode? best = null;
        foreach (var node in _nodes)
            if (node.Alive && node.Status is { Role: Role.Leader } or { Role: Role.Peer, MayPropose: > 0 } && (best is null || node.Status.Term > best.Status.Term)) best = node;
        return best;
    }

    // DESIGN §3: an idle group costs beats and nothing else.
    private void AwaitQuiescence()
    {
        Loaded = false;
        RunUntil(Schedule.NowMicros + 1_500_000);
        var before = _nodes.ConvertAll(n => n.Busy);
        RunUntil(Schedule.NowMicros + 1_000_000);
        for (int i = 0; i < _nodes.Count; i++)
            if (_nodes[i].Busy != before[i]) throw new BreachException("IdleIsQuiet", $"n{i + 1} wrote or delivered {_nodes[i].Busy - before[i]} times in an idle second; {DescribeMembers()}");
    }

    private void Check()
    {
        for (int key = 0; key < _registers.Length; key++)
            if (_registers[key].Check() is { } reason) throw new BreachException("Linearizable", string.Join("\n  ", _history.FindAll(o => o.Key == key).Prepend((object)$"no order explains key {key}: {reason}")));
        // Short histories are searched as well, for a while: a second opinion of a checker that knows nothing of the first.
        if (_history.Count <= SearchedOperations && Linearizability.Check(new VersionedModel(refusalsShowVersion: true), _history, out var broken, SearchedSteps) == LinearizabilityResult.Broken)
            throw new BreachException("Linearizable", string.Join("\n  ", broken.Prepend((object)$"no order explains key {broken[0].Key} (found by the search alone):")));
    }

    private string DescribeMembers() => string.Join("; ", _nodes.Select(n => n.Alive ? $"n{n.Number} {n.Status.Role} t{n.Status.Term} applied {n.Applied} log {n.Log.Map.BeginIndex}..{n.Log.Map.Last} of [{n.Core.Configuration}]" : $"n{n.Number} down"));
}
