using Quorate.Protocols.Raft;
using Quorate.Protocols.Tests.Stage;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Raft;

/// <summary>What a seed's world may do.</summary>
internal sealed record WorldShape : LogWorldShape
{
    public static WorldShape Of(ulong seed)
    {
        var chance = new Prng(seed * 7919 + 17);
        int members = (int)(seed % 8) switch
        {
            0 => 5,
            1 => 1,
            2 => 2,
            3 => 4,
            _ => 3,
        };
        bool membership = chance.Chance(0.5);
        return new WorldShape
        {
            Members = members,
            Spares = membership ? (int)chance.Between(1, 3) : 0,
            Membership = membership,
            Snapshots = chance.Chance(0.5),
            Wipes = membership && chance.Chance(0.3),
            Damage = chance.Chance(0.3),
            FalseHints = chance.Chance(0.5),
            Loss = chance.Chance(0.5) ? 0 : chance.Below(10) * 0.01,
            Straggle = chance.Below(10) * 0.01,
            Duplicate = chance.Below(6) * 0.01,
            DiskMicros = chance.Between(500, 30_000),
            DiskStall = chance.Below(6) * 0.02,
            FaultMicros = chance.Between(40_000, 300_000),
            ProposeMicros = chance.Between(2_000, 30_000),
        };
    }
}

/// <summary>Raft in a seeded world: its names, and its promises about all replicas.</summary>
internal sealed class RaftWorld : LogWorld<RaftNode>, IRaftTheatre, IRaftWitness
{
    private readonly List<(ulong Term, long At)> _led = [];

    private RaftWorld(ulong seed, WorldShape shape)
        : base(seed, shape, new RaftCodec())
    {
        Ghost = new RaftGlobalInvariants(this);
        var options = new RaftOptions
        {
            TrailingBytes = Chance.Below(400),
            MaxAppendBytes = (int)Chance.Between(1, 200),
            MaxInflightMessages = (int)Chance.Between(1, 12),
            MaxInflightBytes = Chance.Between(1, 1_000),
            MaxUncommittedBytes = Chance.Between(100, 2_000),
            MaxEntryBytes = 100,
            MaxPendingReads = 20,
        };
        Populate((id, directory) => new RaftNode(id, directory, options, this), members => new ClusterConfiguration(members));
    }

    public RaftGlobalInvariants Ghost { get; }

    /// <summary>Entries that left a mark because the voters never had them.</summary>
    public int Denied { get; private set; }

    protected override long DecidedLast => Ghost.DecidedLast;

    public static RaftWorld Run(ulong seed, WorldShape? shape = null)
    {
        var world = new RaftWorld(seed, shape ?? WorldShape.Of(seed));
        world.RunWhole();
        return world;
    }

    protected override LogView ViewOf(RaftNode node)
    {
        var s = node.Core.State;
        return new LogView(s.Role == Role.Leader, s.Term, s.Commit == s.Log.Last, s.Snapshot.Index, s.MayServeUntil, s.SoleVoter);
    }

    protected override void Leaves(LogNode from, ReplicaId to, ProtocolMessage message) =>
        Ghost.OnSend(from.Id, from.Directory, to, message);

    protected override void Stepped(int n, RaftNode node)
    {
        var s = node.Core.State;
        if (s.Role == Role.Leader && !_led.Exists(l => l.Term == s.Term))
            _led.Add((s.Term, Now));
        if (!HasNewProof(n, out long sentAt))
            return;
        foreach (var (term, at) in _led)
            RaftGlobalInvariants.OnServePermitted(node.Id, s.Term, sentAt, term, at);
    }

    public override void Noted(LogNode node, in OutboxAction note)
    {
        base.Noted(node, note);
        if (note.Text!.StartsWith("damaged entry leaves the mark", StringComparison.Ordinal))
            Denied++;
    }

    public LogMap? LogOfLeader(ulong term) =>
        Nodes.FirstOrDefault(n => n.Up && n.Core.State.Role == Role.Leader && n.Core.State.Term == term)?.Core.State.Log;
}
