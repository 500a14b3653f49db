using Quorate.Protocols.CasPaxos;
using Quorate.Protocols.Paxos;
using Quorate.Simulation.Checkers;
using Quorate.Simulation.Core;
using Quorate.Simulation.Faults;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Cas;

/// <summary>
/// Simulates real CASPaxos cores on real storage, one message at a time. Safety is checked after every step. After a quorum is healed,
/// outstanding requests must complete, deleted registers must be collected if all members are up, and traffic must stop.
/// </summary>
internal sealed class CasWorld : PacketWorld<CasNode>, ICasPaxosWitness
{
    private readonly List<CasClient> _clients = [];
    private readonly List<Operation> _history = [];
    private readonly LossyNetwork _network;
    private readonly CasFaults _faults;

    public CasWorld(ulong seed, SimOptions options)
        : base(seed, 0xCA5, options)
    {
        Plan = new CasPlan(ref _prng);
        _network = NewNetwork(Plan);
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
    public CasPaxosGlobalInvariants Global { get; private set; } = null!; // created once the group is formed
    public CasPaxosOptions CoreOptions { get; }
    public CasPaxosCodec Codec { get; } = new();
    public FaultTally Faults => _faults.Tally;
    public long Operations => _history.Count;
    public int Undecided { get; private set; }

    public void Run()
    {
        _faults.Forming = true;
        Form();
        _faults.Attend();
        _faults.Forming = false;
        for (int i = 1; i <= Plan.Clients; i++)
        {
            ulong seed = NextSeed();
            if (_options.Script?.Has(i) == false)
                continue;
            _options.Record?.Client(i);
            _clients.Add(new CasClient(this, i, seed));
        }
        foreach (var client in _clients)
            client.Begin();
        _faults.Arrange();
        Schedule.RunUntil(_options.FaultMicros);
        _faults.Heal();
        foreach (var client in _clients)
            client.Finish();
        RunUntilDone();
        AwaitQuiescence();
        Check();
    }

    public void Record(Operation operation) => _history.Add(operation);

    public void OnStopped(CasNode node) => _faults.OnStopped(node);

    public void Transmit(CasNode from, ReplicaId to, CorePacket corePacket, ProtocolMessage message)
    {
        Trace.Add(Schedule.NowMicros, 1, from.Number * 16 + to.Value, Crc32C.Of(corePacket.Bytes.Written));
        var target = NodeAt(to.Value)!;
        long drawn = Trace.Timeline?.Sent("n" + from.Number, "n" + to.Value, Schedule.NowMicros, CasNode.Describe(message)) ?? 0;
        _network.Send(from.Number, to.Value, corePacket, p =>
        {
            Trace.Timeline?.Arrived(drawn, Schedule.NowMicros);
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
            var node = new CasNode(this, i, NewClock(), Plan.NewDisk(NextSeed()), NextSeed());
            _nodes.Add(node);
            node.Open();
            if (i <= Plan.Members)
                list.Add(new ConfiguredMember(node.Self, node.Directory, true, "n" + i));
        }
        Formed = new ClusterConfiguration(list);
        Global = new CasPaxosGlobalInvariants(this, Formed, Plan.EpochRounds);
        foreach (var node in _nodes)
            node.Begin();
        foreach (var node in _nodes)
            node.NotifyLinks(_nodes);
    }

    public ClusterConfiguration Formed { get; private set; } = ClusterConfiguration.None;

    /// <summary>Asks a node to remove the member if it is in the group, and to add it otherwise.</summary>
    public bool ChangeGroup(CasNode asked, CasNode member)
    {
        if (!asked.TakesPart)
            return false;
        var present = asked.Cas.Configuration;
        asked.Ask(
            present.Find(member.Self) is null
                ? present.With(
                    new ConfiguredMember(
                        member.Self,
                        member.Alive && _prng.Chance(0.5) ? member.Directory : 0,
                        false,
                        "n" + member.Number,
                        true
                    )
                )
                : present.Without(member.Self)
        );
        return true;
    }

    /// <summary>Whether all nodes are running in the newest epoch, all members vote, and no change is pending.</summary>
    public bool Settled =>
        Global.Newest.Configuration.Members.All(m => m.Voter) && _nodes.TrueForAll(n => n.Alive && n.Knows(Global.Newest) && !n.Changes);

    private void RunUntilDone()
    {
        long deadline = Schedule.NowMicros + _options.HealMicros;
        while (!AllDone())
        {
            if (Schedule.NowMicros >= deadline)
                throw NoProgress(_clients.Count(c => !c.Done));
            Schedule.RunUntil(Math.Min(deadline, Schedule.NowMicros + 50_000));
        }
    }

    private bool AllDone()
    {
        foreach (var client in _clients)
            if (!client.Done)
                return false;
        var group = Global.Newest.Configuration.Members;
        foreach (var m in group)
            if (NodeAt(m.Id.Value) is { Alive: true } node && !node.Cas.State.Votes)
                return false; // every running member must vote
        _faults.Calm();
        if (Plan.Retries || !group.All(m => NodeAt(m.Id.Value)!.TakesPart))
            return _nodes.TrueForAll(n => !n.TakesPart || n.Cas.State.Proposers.Values.All(p => p.Attempt is null));
        return _nodes.TrueForAll(n =>
            n.Cas.State.Deleted.Count == 0 && n.Cas.State.Collecting is null && n.Cas.State.Proposers.Values.All(p => p.Attempt is null)
        );
    }

    private void Check()
    {
        RegisterVersionModel.LearnVersions(_history);
        switch (Linearizability.Check(new RegisterVersionModel(), _history, out var broken))
        {
            case LinearizabilityResult.Broken:
                throw new BreachException(
                    "Linearizable",
                    string.Join("\n  ", broken.Prepend((object)$"no order explains key {broken[0].Key}:"))
                );
            case LinearizabilityResult.Undecided:
                Undecided++;
                break;
        }
    }

    protected override string DescribeMembers() => string.Join("; ", _nodes.Select(Describe));

    private static string Describe(CasNode node)
    {
        if (!node.Alive)
            return $"n{node.Number} down";
        if (node.Cas?.State is not { } s)
            return $"n{node.Number} starting";
        var registers = s.Registers.Select(r => $"{r.Key}:{r.Value.Acceptor.Promised}/{r.Value.Acceptor.Accepted}");
        return $"n{node.Number} {s.InactiveReason ?? "active"} in epoch {s.Epoch.Number} ({node.Cas.Configuration})"
            + $"{(s.Change is { } c ? $", changing to ({c.Next})" : "")}, registers {string.Join(" ", registers)}, "
            + $"{s.Deleted.Count} deleted, proposing {string.Join(" ", s.Proposers.Select(p => $"{p.Key}:{p.Value.Attempt?.Phase}"))}";
    }
}
