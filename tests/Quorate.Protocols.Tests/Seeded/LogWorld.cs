using Quorate.Protocols.Quorums;

namespace Quorate.Protocols.Tests.Seeded;

/// <summary>What a world looks at in a core, by whatever names its protocol has for it.</summary>
/// <param name="Term">Grows from leader to leader.</param>
/// <param name="Settled">Of a leader: all that it has is decided.</param>
internal readonly record struct LogView(bool Leads, ulong Term, bool Settled, long Snapshot, long MayServeUntil, bool SoleVoter);

/// <summary>
/// Under every seeded world of real cores that order a log: a network that loses, delays, doubles and reorders, disks that are slow and lose what was not synced, stopped processes, lying hints, changes of membership, snapshots. One thread, virtual time; the same seed gives the same trace.
/// Global promises are checked at every step; at the end everything heals and progress is demanded. A protocol adds faults of its own, its promises and its words. Time and phases stand here, clients, faults, network and disks in the partials.
/// </summary>
internal abstract partial class LogWorld<TNode> : ILogEnvironment
    where TNode : LogNode
{
    protected const long HealMicros = 4_000_000;
    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private readonly LogWorldShape _shape;
    private readonly IProtocolCodec _codec;
    private readonly long[] _stalledUntil,
        _wakeAt,
        _permission;
    private readonly bool[] _syncing;
    private long _order;
    protected Prng Chance;

    protected LogWorld(ulong seed, LogWorldShape shape, IProtocolCodec codec)
    {
        (_shape, _codec) = (shape, codec);
        Chance = new Prng(seed);
        int count = shape.Members + shape.Spares;
        Offset = new long[count];
        _stalledUntil = new long[count];
        _wakeAt = new long[count];
        Array.Fill(_wakeAt, Instant.Never);
        _permission = new long[count];
        _syncing = new bool[count];
        Cut = new bool[count, count];
    }

    /// <summary>A print of everything that left anybody.</summary>
    public Fingerprint Trace;

    /// <summary>Whoever looks for what went wrong in a seed hears every message and note.</summary>
    public Action<string>? Says { get; init; }

    public int Steps { get; private set; }

    protected TNode[] Nodes { get; private set; } = [];
    protected long Now { get; private set; }
    protected bool Healed { get; set; }

    /// <summary>From whom to whom nothing passes.</summary>
    protected bool[,] Cut { get; }

    /// <summary>What each clock shows when the world begins.</summary>
    protected long[] Offset { get; }

    protected abstract LogView ViewOf(TNode node);

    /// <summary>Configurations that a node may have to gather a quorum of.</summary>
    protected virtual IEnumerable<ClusterConfiguration> RulingAt(TNode node) => [node.Protocol.Configuration];

    /// <summary>Nothing but a fault ends a leadership.</summary>
    protected virtual bool LeadersStay => true;

    /// <summary>Some links may stay as they are when everything else is healed.</summary>
    protected virtual void HealLinks() => Array.Clear(Cut);

    /// <summary>The members' first starts; joiners come without the formed list unless it is said to be everybody's (docs/decisions/0007).</summary>
    protected void Populate(
        Func<ReplicaId, ulong, TNode> make,
        Func<IEnumerable<ConfiguredMember>, ClusterConfiguration> form,
        bool joinersKnow = false
    )
    {
        Nodes = [.. Enumerable.Range(1, Offset.Length).Select(i => make(new ReplicaId((byte)i), (ulong)i * 1000))];
        Formed = new ConfigurationAt(
            0,
            form(Nodes.Take(_shape.Members).Select(n => new ConfiguredMember(n.Id, n.Directory, true, $"{n.Id}")))
        );
        for (int i = 0; i < Nodes.Length; i++)
        {
            if (i < _shape.Members || joinersKnow)
                Nodes[i].Formed = Formed;
            DrawClock(i);
            int n = i;
            At(Chance.Below(50_000), () => Restart(n));
        }
    }

    protected ConfigurationAt Formed { get; private set; } = new(0, ClusterConfiguration.None);

    // ---- Phases

    protected void RunWhole()
    {
        At(_shape.FaultMicros, Fault);
        At(_shape.ProposeMicros, ProposeSomething);
        RunUntil(_shape.ChaosMicros);
        RunHealed();
    }

    /// <summary>Safety was demanded so far; now a healed world owes progress.</summary>
    private void RunHealed()
    {
        Healed = true;
        HealLinks();
        for (int i = 0; i < Nodes.Length; i++)
        {
            _stalledUntil[i] = Math.Min(_stalledUntil[i], Now);
            if (!Nodes[i].Up)
                Restart(i);
        }
        bool links = Chance.Chance(0.5); // progress must not hang on them: what was lost on a link that stayed has no other sign
        for (int i = 0; i < Nodes.Length && links; i++)
        for (int j = 0; j < Nodes.Length; j++)
            if (i != j)
                LinkUp(i, j);
        RunUntil(Now + HealMicros);
        if (!CanElect())
            return;
        var leader = Leader() ?? throw new InvariantException("Progress", $"no leader though a quorum is well:\n  {Everybody()}");
        ulong term = ViewOf(leader).Term;
        for (int k = 0; k < 3; k++)
        {
            Propose(leader.Id.Value - 1, Command());
            RunUntil(Now + 300_000);
        }
        Invariant.That(
            !LeadersStay || (Leader() == leader && ViewOf(leader).Term == term),
            "StableLeader",
            $"{leader.Id} led {term} and nothing failed:\n  {Everybody()}"
        );
        CheckProgress(Leader() ?? leader);
    }

    private void CheckProgress(TNode leader)
    {
        Invariant.That(ViewOf(leader).Settled, "Progress", $"not all is decided at {leader.Id}:\n  {Everybody()}");
        foreach (var m in leader.Protocol.Configuration.Members)
        {
            var node = Node(m.Id);
            if (node.Directory != m.Directory || (node != leader && Cut[node.Id.Value - 1, leader.Id.Value - 1]))
                continue;
            Invariant.That(
                node.Delivered == leader.Delivered && node.Digest == leader.Digest,
                "Progress",
                $"{node.Id} delivered {node.Delivered}, its leader {leader.Delivered}:\n  {Everybody()}"
            );
            Invariant.That(
                ViewOf(node).MayServeUntil > Local(node).Micros || ViewOf(leader).SoleVoter,
                "Progress",
                $"{node.Id} may not serve, by {Local(node).Micros - ViewOf(node).MayServeUntil} micros:\n  {Everybody()}"
            );
        }
    }

    /// <summary>Every configuration that may rule can gather its quorums: a wiped directory never votes again, and what is damaged may be what the others lack.</summary>
    private bool CanElect()
    {
        foreach (var node in Nodes)
        foreach (var c in RulingAt(node))
            if (
                c.VoterCount > 0
                && (
                    QuorumSystem.Reached(c, QuorumPhase.Election, new Well(this)) < 1
                    || QuorumSystem.Reached(c, QuorumPhase.Write, new Well(this)) < 1
                )
            )
                return false;
        return true;
    }

    private readonly struct Well(LogWorld<TNode> world) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            world.Node(voter.Id) is var n && n.Directory == voter.Directory && n.Mark.Count == 0 ? 1 : 0;
    }

    protected void RunUntil(long end)
    {
        while (_events.TryPeek(out var action, out var key) && key.At <= end)
        {
            _events.Dequeue();
            Now = key.At;
            if (++Steps > 400_000)
                throw new InvariantException("Progress", $"livelock at {Now} micros:\n  {Everybody()}");
            action();
        }
        Now = end;
    }

    // ---- Time and names

    protected virtual void DrawClock(int n) => Offset[n] = Chance.Below(1_000_000_000);

    protected virtual Instant LocalAt(int n, long at) => new(at + Offset[n], 0);

    /// <summary>The first instant of the world at which this clock shows as much.</summary>
    protected virtual long WorldAt(int n, long local) => local - Offset[n];

    protected Instant Local(LogNode node) => LocalAt(node.Id.Value - 1, Now);

    protected void At(long at, Action action) => _events.Enqueue(action, (at, _order++));

    protected TNode? Leader() => Nodes.Where(n => n.Up && ViewOf(n).Leads).MaxBy(n => ViewOf(n).Term);

    protected TNode Node(ReplicaId id) => Nodes[id.Value - 1];

    protected string Everybody() => string.Join("\n  ", Nodes.AsEnumerable());

    private ReplicaId Other(int n) => Nodes[(n + 1 + (int)Chance.Below(Math.Max(1, Nodes.Length - 1))) % Nodes.Length].Id;

    // ---- What promises about all replicas ask

    public LogMap? DurableLog(ReplicaId id, ulong directory) => Node(id).Directory == directory ? Node(id).Disk.Map : null;

    public Promise DurablePromise(ReplicaId id) => Node(id).Disk.Promise;

    public bool IsDamaged(ReplicaId id, long index) => Node(id).Mark.Any(d => d.Index == index);
}
