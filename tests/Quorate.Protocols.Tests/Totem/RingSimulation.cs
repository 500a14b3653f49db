using Quorate.Protocols.Totem;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Totem;

/// <summary>
/// Simulates rings without a durable log, which form in every component of a partitioned network. A node that crashes loses all of its
/// state. After healing, all nodes must form one ring.
/// </summary>
internal sealed class RingSimulation : TimedCluster<RingNode>
{
    private const long FaultPhaseMicros = 2_500_000;

    private readonly long _faultMicros;
    private readonly long _proposalMicros;
    private readonly bool _hasFalseHints;
    private long _messages;
    private bool _isHealed;

    private RingSimulation(ulong seed)
        : base(seed, new TotemCodec(), DrawConditions(new Prng(seed * 7919 + 17)))
    {
        _faultMicros = Random.Between(40_000, 400_000);
        _proposalMicros = Random.Between(2_000, 30_000);
        _hasFalseHints = Random.Chance(0.5);
        var options = new TotemOptions
        {
            Safe = Random.Chance(0.5),
            MessageBytes = (int)Random.Between(1, 100),
            MaxMessages = (int)Random.Between(1, 20),
            WindowMessages = (int)Random.Between(10, 60),
            AcceleratedMessages = (int)Random.Below(10),
        };
        int members = ((ReadOnlySpan<int>)[5, 2, 2, 4, 3, 3, 3, 3])[(int)(seed % 8)];
        Form(members, (id, directory) => new RingNode(id, directory, options, this));
    }

    public RingGlobalInvariants Invariants { get; } = new();

    /// <summary>The run in which each directory was used.</summary>
    public Dictionary<(ReplicaId, ulong), ulong> Runs { get; } = [];

    public static void Run(ulong seed)
    {
        var simulation = new RingSimulation(seed);
        simulation.RunWithFaults();
        simulation.Heal();
        simulation.RunFor(4_000_000);
        simulation.CheckProgress();
    }

    protected override void OnSend(LogNode from, ReplicaId to, ProtocolMessage message)
    {
        if (message is Regular regular)
            Invariants.OnSend(from.Id, regular);
    }

    private static ClusterConditions DrawConditions(Prng random) =>
        new((30, random.Between(100, 3_000)), (100, random.Between(500, 30_000)))
        {
            Loss = random.Chance(0.5) ? 0 : random.Below(10) * 0.01,
            Late = random.Chance(0.3) ? 0 : random.Below(10) * 0.01,
            Duplicate = random.Below(6) * 0.01,
            DiskStall = random.Below(6) * 0.02,
        };

    private void RunWithFaults()
    {
        RepeatUntilHealed(_faultMicros / 4, _faultMicros * 2, InjectFault);
        RepeatUntilHealed(1, _proposalMicros * 2, ProposeMessages);
        RunFor(FaultPhaseMicros);
    }

    private void RepeatUntilHealed(long minMicros, long maxMicros, Action action) =>
        Schedule.After(Random.Between(minMicros, maxMicros), () =>
        {
            if (_isHealed)
                return;
            action();
            RepeatUntilHealed(minMicros, maxMicros, action);
        });

    private void InjectFault()
    {
        var node = AnyNode();
        var other = AnyNode();
        switch (Random.Below(12))
        {
            case 0 or 1 or 2 when node.Up:
                CrashAndRestart(node);
                break;
            case 3:
                Pause(node, Random.Between(20_000, 600_000));
                break;
            case 4:
                Block((from, to) => from == node.Id || to == node.Id);
                break;
            case 5:
                BlockedLinks.Add((node.Id, other.Id));
                break;
            case 6:
                BlockedLinks.UnionWith([(node.Id, other.Id), (other.Id, node.Id)]);
                break;
            case 7:
                Partition();
                break;
            case 8 or 9:
                BlockedLinks.Clear();
                break;
            case 10 or 11 when _hasFalseHints && other != node:
                Notify(node, Random.Chance(0.5) ? new LinkDown(other.Id) : new Undelivered(other.Id));
                break;
        }
    }

    private RingNode AnyNode() => Nodes[(int)Random.Below(Nodes.Count)];

    private void Block(Func<ReplicaId, ReplicaId, bool> isBlocked) =>
        BlockedLinks.UnionWith(
            Nodes.SelectMany(_ => Nodes, (from, to) => (from.Id, to.Id)).Where(link => isBlocked(link.Item1, link.Item2))
        );

    private void Partition()
    {
        ulong sides = Random.Next();
        BlockedLinks.Clear();
        Block((from, to) => (sides >> from.Value & 1) != (sides >> to.Value & 1));
    }

    private void CrashAndRestart(RingNode node)
    {
        Crash(node, notifyChance: 0.8, notifyMicros: 5_000);
        Invariants.Stopped(node.Id);
        node.Wipe(node.Directory + 1);
        node.Formed = Formed;
        Schedule.After(Random.Below(400_000), () => Start(node));
    }

    private void ProposeMessages()
    {
        foreach (var node in Nodes)
            if (Random.Chance(0.5))
                Propose(node, [.. Enumerable.Range(0, (int)Random.Between(1, 6)).Select(_ => NewMessage())]);
    }

    private Proposal NewMessage()
    {
        var bytes = new byte[8 + Random.Below(20)];
        BitConverter.TryWriteBytes(bytes, ++_messages);
        return new Proposal(_messages, ProposalKind.Command, Payload.Of(bytes));
    }

    private void Heal()
    {
        _isHealed = true;
        Conditions = new ClusterConditions(Conditions.DelayMicros, SyncMicros: (100, 2_000));
        BlockedLinks.Clear();
        foreach (var node in Nodes)
        {
            Pause(node, 0);
            Start(node);
        }
        if (Random.Chance(0.5)) // progress must not depend on the notifications
            Nodes.ForEach(AnnounceLinks);
    }

    /// <summary>Checks that all nodes are on one stable ring, and that each delivers a new message from every node.</summary>
    private void CheckProgress()
    {
        var ring = Nodes[0].State.Settled;
        bool isOneRing = Nodes.TrueForAll(node => node.State.Phase == RingPhase.Operational && node.State.Settled.Id == ring.Id);
        Invariant.That(isOneRing && ring.Members.Count == Nodes.Count, "OneRingOfAllConnected", $"the rings did not merge:{Describe()}");
        RunUntil(() => !Nodes.Exists(HasBacklog), intervalMicros: 100_000, timeoutMicros: 10_000_000);

        long before = Invariants.Deliveries;
        foreach (var node in Nodes)
            Propose(node, NewMessage());
        RunFor(200_000);
        long deliveries = Invariants.Deliveries - before;
        Invariant.That(
            deliveries == Nodes.Count * Nodes.Count,
            "Progress",
            $"{deliveries} deliveries of {Nodes.Count} messages:{Describe()}"
        );
        Invariant.That(
            Nodes.TrueForAll(node => node.State.Settled.Id == ring.Id),
            "StableRing",
            $"the ring changed without a fault:{Describe()}"
        );
    }

    private bool HasBacklog(RingNode node) => node.State.Waiting > 0 || node.State.Settled.Delivered < Nodes.Max(n => n.State.Settled.High);
}
