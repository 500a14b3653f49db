using Quorate.Simulation.Checkers;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation.Core;

/// <summary>
/// Simulates real protocol cores on real storage, one message at a time. Safety is checked after every step under faults and load. After a
/// quorum is healed, outstanding requests must complete and traffic must stop.
/// </summary>
internal sealed partial class CoreWorld : PacketWorld<CoreNode>
{
    public const int MaxEntryBytes = 6 * 1024;
    private const int SearchedOperations = 300,
        SearchedSteps = 20_000;
    private const long StepsASecond = 1_000_000; // the busiest of a thousand seeds took 14,000
    private const long CheckEveryMicros = 1_000_000;

    private readonly List<CoreClient> _clients = [];
    private readonly VersionedRegister[] _registers; // one checker per key
    private readonly List<Operation> _history = []; // kept for short runs only
    private readonly Stack<CorePacket> _packets = new();
    private readonly LossyNetwork _network;
    private readonly CoreFaults _faults;
    private readonly HealedGroupChecker? _healedGroup; // only in varied runs
    private readonly long _maxSteps;

    public CoreWorld(ulong seed, SimOptions options)
        : base(seed, 0x5EED, options)
    {
        Plan = new CorePlan(ref _prng, options);
        _registers = new VersionedRegister[Plan.Keys];
        for (int i = 0; i < _registers.Length; i++)
            _registers[i] = new VersionedRegister();
        _network = NewNetwork(Plan);
        if (Plan.Variant is not null)
        {
            _network.MaxDelayMicros = Plan.Variant.MaxDelayMicros;
            _healedGroup = new HealedGroupChecker(this);
        }
        _faults = new CoreFaults(this, _network, _nodes, NextSeed()) { Script = options.Script, Record = options.Record };
        Protocol = ProtocolUnderTest.Of(options.Protocol, this);
        Seen = new Coverage.MessageCoverage(Protocol.Classifier);
        _maxSteps = options.World == WorldKind.Core ? StepsASecond * Math.Max(10, options.FaultMicros / 1_000_000) : long.MaxValue;
    }

    public CorePlan Plan { get; }
    public CoreDigestOracle DigestOracle { get; } = new();
    public ProtocolUnderTest Protocol { get; }
    public Coverage.MessageCoverage Seen { get; }
    public FaultTally Faults => _faults.Tally;
    public long Operations { get; private set; }

    public bool Healed => _faults.Healed;

    public IReadOnlyList<CoreNode> Nodes => _nodes;

    /// <summary>The highest index that any core has delivered. It is maintained only in varied runs.</summary>
    public long HighestDelivered { get; set; }

    /// <summary>Whether the run is still in its load phase, before the idle check.</summary>
    public bool Loaded { get; private set; } = true;

    public void Run()
    {
        _faults.Forming = true;
        Form();
        _faults.Forming = false;
        for (int i = 1; i <= Plan.Clients; i++)
        {
            ulong seed = NextSeed(); // drawn for omitted clients too, so that the others keep their seeds
            if (_options.Script?.Has(i) == false)
                continue;
            _options.Record?.Client(i);
            _clients.Add(new CoreClient(this, i, _clients.Count, seed));
        }
        foreach (var client in _clients)
            client.Begin();
        _faults.Arrange();
        CheckAll();
        RunUntil(_options.FaultMicros);
        _faults.Heal();
        foreach (var client in _clients)
            client.Finish();
        if (RunUntilDone())
        {
            Loaded = false;
            AwaitQuiescence();
            if (_healedGroup is { HasIntactQuorums: true })
                _healedGroup.Check(RepeatFinalRequests);
        }
        Check();
    }

    public void Record(int key, in VersionedOperation operation)
    {
        Operations++;
        _registers[key].Add(operation);
        if (_options.World == WorldKind.Core)
            _history.Add(operation.At(key));
    }

    public CoreClient ClientAt(int place) => _clients[place];

    public int NodeCount => _nodes.Count;

    public bool Reaches(CoreNode from, CoreNode to) => !_network.IsBlocked(from.Number, to.Number);

    public void OnStopped(CoreNode node) => _faults.OnStopped(node);

    /// <summary>Takes a packet from the pool. <see cref="Recycle"/> returns it.</summary>
    public CorePacket NewPacket(int from, ulong directory, long link)
    {
        if (!_packets.TryPop(out var corePacket))
            corePacket = new CorePacket();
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
        if (NodeAt(to.Value) is not { } target)
            return;
        Trace.Add(Schedule.NowMicros, 1, from.Number * 16 + to.Value, Crc32C.Of(corePacket.Bytes.Written));
        if (corePacket.Body is null && Trace.Timeline is null)
            _network.Send(from.Number, to.Value, corePacket, target.Arriving);
        else
            TransmitTracked(from, target, corePacket, message);
    }

    // The slow path: records arrivals in the timeline, and reports a lost snapshot body to its sender.
    private void TransmitTracked(CoreNode from, CoreNode target, CorePacket corePacket, ProtocolMessage message)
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
        if (corePacket.Body is null)
            return;
        Schedule.After(200_000, () =>
        {
            if (!arrived && from.Incarnation == life)
                from.Notify(new Undelivered(target.Self));
        });
    }

    private void Form()
    {
        for (int i = 1; i <= Plan.Members + Plan.Spares; i++)
            _nodes.Add(NewNode(i));
        _faults.Attend();
        var list = new List<ConfiguredMember>();
        foreach (var node in _nodes)
        {
            node.Open();
            if (node.Number <= Plan.Members)
                list.Add(MemberOf(node, voter: true));
        }
        foreach (var node in _nodes)
        {
            bool knowsMembers = node.Number <= Plan.Members || Plan.Variant is { SparesKnowMembers: true };
            node.Form(knowsMembers ? new ClusterConfiguration(list, rule: Plan.Variant?.Rule ?? default) : ClusterConfiguration.None);
            node.Begin();
        }
        foreach (var node in _nodes)
            node.NotifyLinks(_nodes);
    }

    private ConfiguredMember MemberOf(CoreNode node, bool voter)
    {
        var member = new ConfiguredMember(node.Self, node.Directory, voter, "n" + node.Number);
        return Plan.Variant?.Place(member) ?? member;
    }

    private CoreNode NewNode(int number) =>
        new(
            this,
            number,
            Plan.Variant is { } variant ? NewClock(variant.MaxDriftPerMillion) : NewClock(),
            Plan.NewDisk(NextSeed()),
            NextSeed()
        )
        {
            UsesV010 = (Plan.UseV010 >> number & 1) != 0,
        };

    /// <summary>Checks in full, once per simulated second, what each step checks only incrementally.</summary>
    private void CheckAll()
    {
        Protocol.CheckAll(_nodes);
        long called = _order + 1;
        foreach (var client in _clients)
            called = Math.Min(called, client.WaitsSince);
        foreach (var register in _registers)
            register.Settle(called);
        Schedule.After(CheckEveryMicros, CheckAll);
    }

    protected override void RunUntil(long until)
    {
        while (Schedule.Step(until))
            if (Schedule.Steps > _maxSteps)
                throw new BreachException("Progress", $"livelock: {_maxSteps} steps in {Schedule.NowMicros} us; {DescribeMembers()}");
    }

    // Returns false if corruption makes progress impossible.
    private bool RunUntilDone()
    {
        long deadline = Schedule.NowMicros + _options.HealMicros;
        while (!AllDone())
        {
            if (Schedule.NowMicros >= deadline && MarksPreventElection())
                return false;
            if (Schedule.NowMicros >= deadline)
                throw NoProgress(_clients.Count(c => !c.Done));
            RunUntil(Math.Min(deadline, Schedule.NowMicros + 50_000));
        }
        return true;
    }

    private void RepeatFinalRequests()
    {
        foreach (var client in _clients)
            client.FinishAgain();
        RunUntilDone();
        RunUntil(Schedule.NowMicros + 300_000);
    }

    private bool DamagePreventsProgress() =>
        _healedGroup is not null
            ? !_healedGroup.HasIntactQuorums
            : Plan.Rot > 0 && (Protocol.LostBasesForbidProgress(_nodes) || (Leader() is null && Protocol.MarksForbidProgress(_nodes)));

    private bool MarksPreventElection()
    {
        if (!DamagePreventsProgress())
            return false;
        if (Trace.Verbose)
            Trace.Line(Schedule.NowMicros, "", "*** so much rotted that nobody may lead, or decide");
        return true;
    }

    private bool AllDone()
    {
        foreach (var client in _clients)
            if (!client.Done)
                return false;
        _faults.Calm();
        return AllCaughtUp();
    }

    // Whether every running member that the leader reaches has applied all decided entries.
    private bool AllCaughtUp()
    {
        long end = DigestOracle.Last;
        foreach (var node in _nodes)
            if (
                node.Alive
                && Leader() is { } leader
                && leader.Core.Configuration.Find(node.Self) is { } me
                && me.Directory == node.Directory
                && node.Applied < end
                && Reaches(leader, node)
            )
                return false;
        return true;
    }

    /// <summary>Returns the leader with the highest term or, in a leaderless protocol, a node that accepts proposals.</summary>
    public CoreNode? Leader()
    {
        CoreNode? best = null;
        foreach (var node in _nodes)
            if (
                node.Alive
                && node.Status is { Role: Role.Leader } or { Role: Role.Peer, MayPropose: > 0 }
                && (best is null || node.Status.Term > best.Status.Term)
            )
                best = node;
        return best;
    }

    private void Check()
    {
        for (int key = 0; key < _registers.Length; key++)
            if (_registers[key].Check() is { } reason)
                throw new BreachException(
                    "Linearizable",
                    string.Join("\n  ", _history.FindAll(o => o.Key == key).Prepend((object)$"no order explains key {key}: {reason}"))
                );
        // For short histories, an independent search with a step limit cross-checks the result.
        if (
            _history.Count <= SearchedOperations
            && Linearizability.Check(new VersionedModel(refusalsShowVersion: true), _history, out var broken, SearchedSteps)
                == LinearizabilityResult.Broken
        )
            throw new BreachException(
                "Linearizable",
                string.Join("\n  ", broken.Prepend((object)$"no order explains key {broken[0].Key} (found by the search alone):"))
            );
    }

    protected override string DescribeMembers() =>
        string.Join(
            "; ",
            _nodes.Select(n =>
                n.Alive
                    ? $"n{n.Number} {n.Status.Role} t{n.Status.Term} applied {n.Applied} "
                        + $"log {n.Log.Map.BeginIndex}..{n.Log.Map.Last} of [{n.Core.Configuration}]"
                    : $"n{n.Number} down"
            )
        );
}
