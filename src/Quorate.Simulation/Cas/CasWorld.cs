using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Core;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Time;

namespace Quorate.Simulation.Cas;

/// <summary>
/// Simulates real CASPaxos cores on real storage, one message at a time. Safety is checked after every step. After a quorum is healed,
/// outstanding requests must complete, deleted registers must be collected if all members are up, and traffic must stop.
/// </summary>
internal sealed class CasWorld : ICasPaxosWitness
{
    private readonly SimOptions _options;
    private readonly List<CasNode> _nodes = [];
    private readonly List<CasClient> _clients = [];
    private readonly List<Operation> _history = [];
    private readonly LossyNetwork _network;
    private readonly CasFaults _faults;
    private Prng _prng, _seeds;
    private long _order, _nextValue;

    public CasWorld(ulong seed, SimOptions options)
    {
        _options = options;
        Trace = new Trace(options.Line) { Timeline = options.Timeline };
        _prng = new Prng(seed);
        _seeds = new Prng(seed ^ 0xCA5);
        Plan = new CasPlan(ref _prng);
        bool calm = options.Script is { CalmNetwork: true };
        _network = new LossyNetwork(Schedule, NextSeed() ^ (options.Script?.Salt ?? 0), Plan.Members + Plan.Spares + 1)
        {
            Loss = calm ? 0 : Plan.Loss,
            Double = calm ? 0 : Plan.Double,
            Late = calm ? 0 : Plan.Late,
            LateMicros = Plan.LateMicros,
        };
        _faults = new CasFaults(this, _network, _nodes, NextSeed()) { Script = options.Script, Record = options.Record };
        CoreOptions = new CasPaxosOptions
        {
            OneRoundTrip = Plan.OneRoundTrip,
            MaxClients = Plan.MaxClients,
            CollectAfterMicros = Plan.CollectMicros,
            CollectPauseMicros = 400_000,
            RequestTimeoutMicros = 1_500_000,
            RoundTimeoutMicros = 60_000,
            MaxGroupCheckMicros = 400_000,
            RescanKeys = Plan.RescanKeys,
            EpochRounds = Plan.EpochRounds,
        };
    }

    public CasPlan Plan { get; }
    public Schedule Schedule { get; } = new();
    public Trace Trace { get; }
    public CasPaxosGlobalInvariants Global { get; private set; } = null!; // once the group is formed
    public CasPaxosOptions CoreOptions { get; }
    public CasPaxosCodec Codec { get; } = new();
    public FaultTally Faults => _faults.Tally;
    public long Operations => _history.Count;
    public int Undecided { get; private set; }

    public ulong NextSeed() => _seeds.Next();

    public void Run()
    {
        _faults.Forming = true;
        Form();
        _faults.Attend();
        _faults.Forming = false;
        for (int i = 1; i <= Plan.Clients; i++)
        {
            ulong seed = NextSeed();
            if (_options.Script?.Has(i) == false) continue;
            _options.Record?.Client(i);
            _clients.Add(new CasClient(this, i, seed));
        }
        foreach (var client in _clients) client.Begin();
        _faults.Arrange();
        Schedule.RunUntil(_options.FaultMicros);
        _faults.Heal();
        foreach (var client in _clients) client.Finish();
        RunUntilDone();
        AwaitQuiescence();
        Check();
    }

    public void Log(CasNode node, string what) => Trace.Line(Schedule.NowMicros, "n" + node.Number, what);

    /// <summary>Order numbers of calls and returns.</summary>
    public long NextOrder() => ++_order;

    public long NextValue() => ++_nextValue;

    public bool Asks(int client, int turn) => _options.TakeTurn(client, turn);

    public void Record(Operation operation) => _history.Add(operation);

    public CasNode? NodeAt(int number) => number >= 1 && number <= _nodes.Count ? _nodes[number - 1] : null;

    public void OnStopped(CasNode node) => _faults.OnStopped(node);

    public void Transmit(CasNode from, ReplicaId to, CorePacket corePacket, ProtocolMessage message)
    {
        Trace.Add(Schedule.NowMicros, 1, from.Number * 16 + to.Value, Crc32C.Of(corePacket.Bytes.Written));
        var target = NodeAt(to.Value)!;
        if (Trace.Timeline is not { } timeline)
        {
            _network.Send(from.Number, to.Value, corePacket, target.Arrive);
            return;
        }
        long drawn = timeline.Sent("n" + from.Number, "n" + to.Value, Schedule.NowMicros, CasNode.Describe(message));
        _network.Send(from.Number, to.Value, corePacket, p =>
        {
            timeline.Arrived(drawn, Schedule.NowMicros);
            target.Arrive(p);
        });
    }

    Acceptor? ICasPaxosWitness.DurableAcceptor(ReplicaId id, string key) => NodeAt(id.Value)!.Shadow.Of(key);

    Ballot? ICasPaxosWitness.HeldBy(ReplicaId id, ulong directory, string key) => NodeAt(id.Value)!.HeldUnder(directory, key);

    private void Form()
    {
        var list = new List<ConfiguredMember>();
        for (int i = 1; i <= Plan.Members + Plan.Spares; i++)
        {
            var clock = new SimClock(_prng.Below(1L << 40), (int)_prng.Between(-300, 300), 1_700_000_000_000 + _prng.Below(1_000_000));
            var node = new CasNode(this, i, clock, Plan.NewDisk(NextSeed()), NextSeed());
            _nodes.Add(node);
            node.Open();
            if (i <= Plan.Members) list.Add(new ConfiguredMember(node.Self, node.Directory, true, "n" + i));
        }
        Formed = new ClusterConfiguration(list);
        Global = new CasPaxosGlobalInvariants(this, Formed, Plan.EpochRounds);
        foreach (var node in _nodes) node.Begin();
        foreach (var node in _nodes) NotifyLinks(node);
    }

    /// <summary>The list that the group was formed with.</summary>
    public ClusterConfiguration Formed { get; private set; } = ClusterConfiguration.None;

    /// <summary>A node that has just begun hears of everybody, and everybody of it.</summary>
    public void NotifyLinks(CasNode node) => node.NotifyLinks(_nodes);

    /// <summary>An operator's word at any member: who is in the group goes, who is not comes.</summary>
    public bool ChangeGroup(CasNode asked, CasNode member)
    {
        if (!asked.TakesPart) return false;
        var present = asked.Cas.Configuration;
        asked.Ask(present.Find(member.Self) is null ? present.With(new ConfiguredMember(member.Self, member.Alive && _prng.Chance(0.5) ? member.Directory : 0, false, "n" + member.Number, true)) : present.Without(member.Self));
        return true;
    }

    /// <summary>Everybody runs, knows the newest epoch, and has its vote in it or is not in it; and no other one is on its way.</summary>
    public bool Settled => Global.Newest.Configuration.Members.All(m => m.Voter) && _nodes.TrueForAll(n => n.Alive && n.Knows(Global.Newest) && !n.Changes);

    private void RunUntilDone()
    {
        long deadline = Schedule.NowMicros + _options.HealMicros;
        while (!AllDone())
        {
            if (Schedule.NowMicros >= deadline)
                throw new BreachException("Progress", $"healed at {deadline - _options.HealMicros} us, and {_clients.Count(c => !c.Done)} clients still wait {_options.HealMicros} us later; {DescribeMembers()}");
            Schedule.RunUntil(Math.Min(deadline, Schedule.NowMicros + 50_000));
        }
    }

    private bool AllDone()
    {
        foreach (var client in _clients)
            if (!client.Done) return false;
        var group = Global.Newest.Configuration.Members;
        foreach (var m in group)
            if (NodeAt(m.Id.Value) is { Alive: true } node && !node.Cas.State.Votes) return false; // whoever is there and in the group comes to its vote
        _faults.Calm();
        if (Plan.Retries || !group.All(m => NodeAt(m.Id.Value)!.TakesPart)) return _nodes.TrueForAll(n => !n.TakesPart || n.Cas.State.Proposers.Values.All(p => p.Attempt is null));
        return _nodes.TrueForAll(n => n.Cas.State.Deleted.Count == 0 && n.Cas.State.Collecting is null && n.Cas.State.Proposers.Values.All(p => p.Attempt is null));
    }

    // DESIGN §3: an idle group costs nothing but looking whether who is away came back.
    private void AwaitQuiescence()
    {
        Schedule.RunUntil(Schedule.NowMicros + 1_500_000);
        var before = _nodes.ConvertAll(n => n.Busy);
        Schedule.RunUntil(Schedule.NowMicros + 1_000_000);
        for (int i = 0; i < _nodes.Count; i++)
            if (_nodes[i].Busy != before[i]) throw new BreachException("IdleIsQuiet", $"n{i + 1} wrote or delivered {_nodes[i].Busy - before[i]} times in an idle second; {DescribeMembers()}");
    }

    private void Check()
    {
        RegisterVersionModel.LearnVersions(_history);
        switch (Linearizability.Check(new RegisterVersionModel(), _history, out var broken))
        {
            case LinearizabilityResult.Broken:
                throw new BreachException("Linearizable", string.Join("\n  ", broken.Prepend((object)$"no order explains key {broken[0].Key}:")));
            case LinearizabilityResult.Undecided:
                Undecided++;
                break;
            default:
                break;
        }
    }

    private string DescribeMembers() => string.Join("; ", _nodes.Select(n => !n.Alive ? $"n{n.Number} down" : n.Cas is null ? $"n{n.Number} starts" : $"n{n.Number} {n.Cas.State.InactiveReason ?? "takes part"} in epoch {n.Cas.State.Epoch.Number} ({n.Cas.Configuration}){(n.Cas.State.Change is { } c ? $", changes it to ({c.Next})" : "")}, registers {string.Join(" ", n.Cas.State.Registers.Select(r => $"{r.Key}:{r.Value.Acceptor.Promised}/{r.Value.Acceptor.Accepted}"))}, {n.Cas.State.Deleted.Count} deleted, at work on {string.Join(" ", n.Cas.State.Proposers.Select(p => $"{p.Key}:{p.Value.Attempt?.Phase}"))}"));
}
