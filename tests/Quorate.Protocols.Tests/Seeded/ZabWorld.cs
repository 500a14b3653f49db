using Quorate.Protocols.Zab;
using Quorate.Simulation.Invariants;

namespace Quorate.Protocols.Tests.Seeded;

/// <summary>ZAB in a seeded world: its names and promises, zones, links that keep their order, changes of any voters, members that stop while they synchronise.</summary>
internal sealed partial class ZabWorld : LogWorld<ZabNode>, IZabEnvironment, IZabWitness
{
    private readonly List<(ulong Epoch, long At)> _led = [];
    private readonly ZabWorldShape _shape;
    private readonly long[,] _lastArrival;

    private ZabWorld(ulong seed, ZabWorldShape shape)
        : base(seed, shape, new ZabCodec())
    {
        _shape = shape;
        _lastArrival = new long[shape.Members + shape.Spares, shape.Members + shape.Spares];
        Invariants = new ZabGlobalInvariants(this);
        var options = new ZabOptions
        {
            Election = shape.Election,
            TrailingBytes = Chance.Below(400),
            MaxAppendBytes = (int)Chance.Between(1, 200),
            MaxInflightMessages = (int)Chance.Between(1, 12),
            MaxInflightBytes = Chance.Between(1, 1_000),
            MaxUncommittedBytes = Chance.Between(100, 2_000),
            MaxEntryBytes = 100,
            MaxPendingReads = 20,
            CounterLimit = shape.CounterLimit,
        };
        Populate((id, directory) => new ZabNode(id, directory, options, this), Form, joinersKnow: true);
    }

    public ZabGlobalInvariants Invariants { get; }

    protected override long DecidedLast => Invariants.DecidedLast;
    protected override bool LeadersStay => _shape.CounterLimit > 1000;
    protected override int OwnFaults => 1;

    public static ZabWorld Run(ulong seed, ZabWorldShape? shape = null, Action<string>? says = null)
    {
        var world = new ZabWorld(seed, shape ?? ZabWorldShape.Of(seed)) { Says = says };
        world.RunWhole();
        return world;
    }

    /// <summary>How long a calm group is without an established leader when its leader dies; -1: for ever. Its links are reset with it, or nothing says so but silence.</summary>
    public static long TimeToReplace(ulong seed, ElectionKind election, bool linksReset)
    {
        var world = new ZabWorld(seed, new ZabWorldShape { Election = election }) { Healed = true };
        world.RunUntil(1_000_000);
        if (world.Leader() is not { } leader)
            return -1;
        leader.Crash(0);
        world.Died(leader.Id.Value - 1, heard: linksReset ? 1 : 0, within: 1_000);
        long died = world.Now;
        while (world.Now < died + 3_000_000)
        {
            world.RunUntil(world.Now + 500);
            if (world.Leader() is not null)
                return world.Now - died;
        }
        return -1;
    }

    private ClusterConfiguration Form(IEnumerable<ConfiguredMember> members) => new(members.Select(Placed), rule: _shape.Rule);

    /// <summary>Two zones, or three: members stand in them by turns; so with weights, of which one is 0.</summary>
    private ConfiguredMember Placed(ConfiguredMember member) =>
        _shape.Rule.Kind switch
        {
            QuorumKind.Zones => member with { Zone = (byte)(member.Id.Value % 3) },
            QuorumKind.Weighted => member with { Weight = (byte)(member.Id.Value % 3) },
            _ => member,
        };

    protected override LogView ViewOf(ZabNode node)
    {
        var s = node.Core.State;
        return new LogView(s.IsEstablished, s.Accepted, s.Commit == s.Log.Last, s.Snapshot.Index, s.MayServeUntil, s.SoleVoter);
    }

    protected override IEnumerable<ClusterConfiguration> RulingAt(ZabNode node) =>
        node.Core.State.Outgoing is { } outgoing ? [node.Core.Configuration, outgoing] : [node.Core.Configuration];

    /// <summary>Half of all known bugs stand between the first word of a stream and its opening (zab.md §6).</summary>
    protected override void OwnFault(int which, int n)
    {
        if (Array.Find(Nodes, x => x.Up && x.Core.State.Phase is ZabPhase.Discovery or ZabPhase.Synchronisation) is { } node)
            Crash(node.Id.Value - 1);
    }

    protected override void Wipe(ZabNode node)
    {
        base.Wipe(node);
        node.Formed = Formed;
    }

    protected override bool MayLose(ZabNode node) =>
        _shape.Rule.Kind == QuorumKind.Majority
        && base.MayLose(node)
        && Array.TrueForAll(Nodes, x =>
            x.Core.Configuration.VoterCount is 0 or >= 3 && x.Core.State.Outgoing is null or { VoterCount: >= 3 }
        );

    /// <summary>Any number of voters at once, in some worlds another directory in a voter's place.</summary>
    protected override ClusterConfiguration? NextAfter(ClusterConfiguration present)
    {
        var next = present;
        for (long k = Chance.Between(1, 4); k > 0; k--)
        {
            var node = Nodes[Chance.Below(Nodes.Length)];
            var known = next.Find(node.Id);
            if (known is null || known.Directory != node.Directory)
                next = next.With(
                    Placed(new ConfiguredMember(node.Id, node.Directory, known is { Voter: true } && Chance.Chance(0.5), $"{node.Id}"))
                );
            else if (!known.Voter)
                next = Chance.Chance(0.8) ? next.With(known with { Voter = true }) : next.Without(node.Id);
            else if (next.VoterCount > (_shape.Wipes ? 3 : 1))
                next = Chance.Chance(0.5) ? next.Without(node.Id) : next.With(known with { Voter = false });
        }
        return next;
    }

    protected override long ArrivalOf(int from, int to, long at, bool body)
    {
        if (!_shape.Ordered || body)
            return at;
        return _lastArrival[from, to] = Math.Max(at, _lastArrival[from, to]);
    }

    protected override void Leaves(LogNode from, ReplicaId to, ProtocolMessage message) =>
        Invariants.OnSend(from.Id, from.Directory, to, message);

    protected override string WordsOf(ProtocolMessage message) => ZabMessageText.Format(message);

    protected override void Stepped(int n, ZabNode node)
    {
        var s = node.Core.State;
        if (s.Role == Role.Leader && !_led.Exists(l => l.Epoch == s.Accepted))
            _led.Add((s.Accepted, Now));
        if (!HasNewProof(n, out long sentAt))
            return;
        foreach (var (epoch, at) in _led)
            ZabGlobalInvariants.OnServePermitted(node.Id, s.Accepted, sentAt, epoch, at);
    }

    public override bool Counts(ReadOnlySpan<byte> command) => (command[0] & 3) != 0;

    public LogMap? LogOfLeader(ulong epoch) =>
        Nodes.FirstOrDefault(n => n.Up && n.Core.State.Role == Role.Leader && n.Core.State.Accepted == epoch)?.Core.State.Log;
}
