using Quorate.Protocols.MultiPaxos;
using Quorate.Simulation.Invariants;
using Ballot = Quorate.Protocols.Paxos.Ballot;

namespace Quorate.Protocols.Tests.Seeded;

/// <summary>Multi-Paxos in a seeded world: its names and promises, clocks of different pace for its lease, and links that are not transitive.</summary>
internal sealed class MultiPaxosWorld : LogWorld<MultiPaxosNode>, IMultiPaxosEnvironment, IMultiPaxosWitness
{
    private readonly List<(Ballot Ballot, long At)> _led = [];
    private readonly WorldShape _shape;
    private readonly double[] _rate; // of each clock: within the bound that leases count with

    private MultiPaxosWorld(ulong seed, WorldShape shape)
        : base(seed, shape, new MultiPaxosCodec())
    {
        _shape = shape;
        _rate = new double[shape.Members + shape.Spares];
        Invariants = new MultiPaxosGlobalInvariants(this);
        var options = new MultiPaxosOptions
        {
            TrailingBytes = Chance.Below(400),
            MaxAppendBytes = (int)Chance.Between(1, 200),
            MaxInflightMessages = (int)Chance.Between(1, 12),
            MaxInflightBytes = Chance.Between(1, 1_000),
            MaxUncommittedBytes = Chance.Between(100, 2_000),
            MaxOpenSlots = (int)Chance.Between(1, 40),
            MaxPromiseRuns = (int)Chance.Between(1, 8),
            MaxEntryBytes = 100,
            MaxPendingReads = 20,
            LeaseMicros = shape.LeaseMicros,
        };
        Populate((id, directory) => new MultiPaxosNode(id, directory, options, this), Form);
    }

    public MultiPaxosGlobalInvariants Invariants { get; }

    public int HolesClosed { get; private set; }

    protected override long DecidedLast => Invariants.DeliveredLast;
    protected override int RottenReach => 8;
    protected override int OwnFaults => 2;

    public static MultiPaxosWorld Run(ulong seed, WorldShape? shape = null, Action<string>? says = null)
    {
        var world = new MultiPaxosWorld(seed, shape ?? WorldShape.Of(seed)) { Says = says };
        world.RunWhole();
        return world;
    }

    private ClusterConfiguration Form(IEnumerable<ConfiguredMember> members) =>
        new(
            members.Select(
                (m, i) =>
                    m with
                    {
                        Weight = (byte)(_shape.Rule.Kind == QuorumKind.Weighted ? 1 + i % 3 : 1),
                        Zone = (byte)(_shape.Rule.Kind == QuorumKind.Zones ? i / 2 : 0),
                    }
            ),
            rule: _shape.Rule
        );

    protected override LogView ViewOf(MultiPaxosNode node)
    {
        var s = node.Core.State;
        return new LogView(
            s.Role == Role.Leader,
            s.Promised.Term,
            s.Chosen == s.LastProposed && s.TermIsOpen,
            s.Snapshot.Index,
            s.MayServeUntil,
            s.SoleVoter
        );
    }

    protected override IEnumerable<ClusterConfiguration> RulingAt(MultiPaxosNode node) =>
        node.Core.State.Configurations.Where(c => c.Index >= node.Core.State.ActiveConfigSlot).Select(c => c.Configuration);

    protected override void OwnFault(int which, int n)
    {
        for (int i = 0; i < Nodes.Length; i++)
        for (int j = i + 1; j < Nodes.Length; j++)
            if (which == 1)
                Cut[i, j] = Cut[j, i] = Chance.Chance(0.4);
            else if (i != n && j != n)
                Cut[i, j] = Cut[j, i] = true; // everybody reaches n, and nobody anybody else
    }

    /// <summary>Also where only a hub is left that reaches a quorum, a world owes progress.</summary>
    protected override void HealLinks()
    {
        base.HealLinks();
        int hub = _shape.Hub ? (int)Chance.Below(Nodes.Length) : -1;
        for (int i = 0; i < Nodes.Length && hub >= 0; i++)
        for (int j = 0; j < Nodes.Length; j++)
            Cut[i, j] = i != hub && j != hub;
    }

    protected override void Leaves(LogNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, message);

    public override void Noted(LogNode node, in OutboxAction note)
    {
        base.Noted(node, note);
        if (note.Text!.StartsWith("a hole is closed", StringComparison.Ordinal))
            HolesClosed++;
    }

    public void Led(MultiPaxosNode node)
    {
        _led.Add((node.Core.State.Promised, Now));
        foreach (var n in Nodes)
            if (n.Up)
                MultiPaxosGlobalInvariants.Leased(n.Core, Local(n), node.Core.State);
    }

    protected override void Stepped(int n, MultiPaxosNode node)
    {
        if (!HasNewProof(n, out long sentAt))
            return;
        foreach (var (ballot, at) in _led)
            MultiPaxosGlobalInvariants.OnServePermitted(node.Id, node.Core.State.Promised, sentAt, ballot, at + 1);
    }

    // ---- Clocks

    protected override void DrawClock(int n)
    {
        base.DrawClock(n);
        _rate[n] = 1 + (Chance.Below(19) - 9) * 0.001;
    }

    protected override Instant LocalAt(int n, long at) => new((long)(at * _rate[n]) + Offset[n], 0);

    protected override long WorldAt(int n, long local)
    {
        long at = (long)((local - Offset[n]) / _rate[n]);
        while (LocalAt(n, at).Micros < local)
            at++;
        return at;
    }
}
