using Quorate.Protocols.Tests.Stage;
using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>The ring alone on the least host: what it delivers goes to the promises of extended virtual synchrony.</summary>
internal sealed class RingNode(ReplicaId id, ulong directory, TotemOptions options, RingWorld world) : LogNode(id, directory, world)
{
    public AgreedCore Core { get; private set; } = new(options);

    public override IProtocolCore Protocol
    {
        get => Core;
        protected set => Core = (AgreedCore)value;
    }

    protected override void MakeCore() => Core = new AgreedCore(options);

    protected override void OnStarted() => world.Runs[(Id, Directory)] = Run;

    protected override void OnDelivered(in EntryView entry)
    {
        if (entry.Kind == EntryKind.Command)
        {
            world.Ghost.Delivered(Id, RingGlobalInvariants.NumberOf(entry.Payload));
            return;
        }
        var change = ClusterConfiguration.Decode(entry.Payload)!;
        var members = default(MemberSet);
        foreach (var m in change.Members)
            members |= m.Id;
        if (change.Outgoing.Length > 0)
            world.Ghost.Transitional(Id, members);
        else
            world.Ghost.Installed(
                Id,
                new RingId(members.Lowest, world.Runs[(members.Lowest, change.Members[0].Directory)], entry.Term),
                members
            );
    }

    public override string ToString()
    {
        var s = Core.Ring.State;
        return $"{Id}{(Up ? "" : " down")} {s.Phase} on {s.Settled.Id} [{s.Settled.Members}] delivered {s.Settled.Delivered} of {s.Settled.High}; proposes [{s.Proposed}] without [{s.Failed}]";
    }
}

/// <summary>Rings in every component of a partition, in memory: who crashes comes back with nothing.</summary>
internal sealed class RingWorld : TotemWorld<RingNode>
{
    private readonly ConfigurationAt _formed;
    private long _nextMessage;

    public RingWorld(ulong seed, Weather weather)
        : base(seed, weather with { Spares = 0, Members = Math.Max(2, weather.Members) })
    {
        var options = new TotemOptions
        {
            Safe = weather.Safe,
            MessageBytes = (int)Chance.Between(1, 100),
            MaxMessages = (int)Chance.Between(1, 20),
            WindowMessages = (int)Chance.Between(10, 60),
            AcceleratedMessages = (int)Chance.Below(10),
        };
        Nodes =
        [
            .. Enumerable
                .Range(1, Math.Max(2, weather.Members))
                .Select(i => new RingNode(new ReplicaId((byte)i), (ulong)i * 1000, options, this)),
        ];
        _formed = new ConfigurationAt(
            0,
            new ClusterConfiguration(Nodes.Select(n => new ConfiguredMember(n.Id, n.Directory, true, $"{n.Id}")))
        );
        foreach (var n in Nodes)
            n.Formed = _formed;
        Begin();
    }

    protected override IProtocolCodec Codec { get; } = new TotemCodec();

    public RingGlobalInvariants Ghost { get; } = new();

    /// <summary>Which run a directory was drawn in.</summary>
    public Dictionary<(ReplicaId, ulong), ulong> Runs { get; } = [];

    public static RingWorld Run(ulong seed, Weather? weather = null, Action<string>? log = null)
    {
        var world = new RingWorld(seed, weather ?? Weather.Of(seed)) { Log = log };
        world.RunChaos();
        world.Heal();
        world.RunUntil(world.Now + 4_000_000);
        world.CheckProgress();
        return world;
    }

    protected override void Crashed(RingNode node)
    {
        Ghost.Stopped(node.Id);
        node.Wipe(node.Directory + 1);
        node.Formed = _formed;
    }

    /// <summary>Everybody hears everybody: one ring, and what is told on it comes to all.</summary>
    private void CheckProgress()
    {
        string State() => string.Join("\n  ", Nodes.AsEnumerable());
        var ring = Nodes[0].Core.Ring.State.Settled;
        foreach (var n in Nodes)
            Invariant.That(
                n.Core.Ring.State.Phase == RingPhase.Operational
                    && n.Core.Ring.State.Settled.Id == ring.Id
                    && ring.Members.Count == Nodes.Length,
                "OneRingOfAllConnected",
                $"\n  {State()}"
            );
        for (
            int patience = 0;
            patience < 100
                && Nodes.Any(n =>
                    n.Core.Ring.State.Waiting > 0 || n.Core.Ring.State.Settled.Delivered < Nodes.Max(m => m.Core.Ring.State.Settled.High)
                );
            patience++
        )
            RunUntil(Now + 100_000); // what waited for the ring
        long before = Ghost.Deliveries;
        for (int i = 0; i < Nodes.Length; i++)
            Propose(i, Message());
        RunUntil(Now + 200_000);
        Invariant.That(
            Ghost.Deliveries == before + Nodes.Length * Nodes.Length,
            "Progress",
            $"{Ghost.Deliveries - before} deliveries of {Nodes.Length} messages:\n  {State()}"
        );
        Invariant.That(
            Nodes.All(n => n.Core.Ring.State.Settled.Id == ring.Id),
            "StableRing",
            $"nothing failed, and there is another ring:\n  {State()}"
        );
    }

    protected override void ProposeSomething()
    {
        for (int i = 0; i < Nodes.Length; i++)
            if (Chance.Chance(0.5))
                Propose(i, [.. Enumerable.Range(0, (int)Chance.Between(1, 6)).Select(_ => Message())]);
    }

    private Proposal Message()
    {
        var bytes = new byte[8 + Chance.Below(20)];
        BitConverter.TryWriteBytes(bytes, ++_nextMessage);
        return new Proposal(_nextMessage, ProposalKind.Command, Payload.Of(bytes));
    }

    protected override void Leaves(RingNode from, ReplicaId to, ProtocolMessage message)
    {
        if (message is Regular m)
            Ghost.OnSend(from.Id, m);
    }

    protected override string Tell(ProtocolMessage message) => TotemWords.Tell(message);

    public override ConfigurationAt SnapshotConfiguration(in SnapshotIdentity snapshot) => _formed;
}
