using Quorate.Protocols.PrimaryBackup;
using Quorate.Simulation.Invariants;

namespace Quorate.Simulation.Core;

/// <summary>
/// Adapts primary-backup to the core simulation, with a simulated root. All but one replica may fail. Invariants are checked
/// against true simulated time.
/// </summary>
internal sealed class PrimaryBackupUnderTest : ProtocolUnderTest, IPrimaryBackupWitness
{
    private readonly PrimaryBackupOptions _options;
    private readonly Seen[] _seen;
    private readonly ulong _seed;
    private readonly byte _minInSync;
    private PrimaryBackupGlobalInvariants _all = null!; // created once the nodes have their directories
    private SimCatalog _catalog = null!;

    /// <summary>The node state at the previous check, so that only the changes of each step are checked.</summary>
    private struct Seen
    {
        public ulong Ordered;
        public long Commit,
            Permitted;
    }

    public PrimaryBackupUnderTest(CoreWorld world)
        : base(world, new PrimaryBackupCodec(), PrimaryBackupMessageClassifier.Instance)
    {
        var plan = world.Plan;
        _seed = world.NextSeed();
        var chance = new Prng(_seed);
        _seen = new Seen[plan.Members + 1];
        _minInSync = plan.Members >= 3 && chance.Chance(0.3) ? (byte)2 : (byte)1;
        _options = WithPlannedLimits(
            new PrimaryBackupOptions
            {
                JoinLagBytes = chance.Chance(0.5) ? 0 : 10_000,
                LeaseMicros = chance.Chance(0.7) ? 300_000 : 0, // without a lease, each read needs a round of messages
            }
        );
    }

    public override IProtocolCore CreateCore(CoreNode node) => new PrimaryBackupCore(_options);

    public override void Asked(CoreNode node, in Payload query) => _catalog.Ask(node, query);

    /// <summary>Another replica holds all committed entries, and no pending request can change that.</summary>
    public override bool MayDoWithoutOne => _catalog is { IsIdle: true } && _catalog.Row.InSync.Length > Math.Max(1, (int)_minInSync);

    private static PrimaryBackupCore Of(CoreNode node) => (PrimaryBackupCore)node.Core;

    public override void Starting(CoreNode node)
    {
        if (_catalog is null)
            CreateCatalog();
        _all.Started(node.Self, node.Applied);
        _seen[node.Number] = default;
    }

    private void CreateCatalog()
    {
        var replicas = Enumerable
            .Range(1, World.Plan.Members)
            .Select(i => new ReplicaIncarnation(World.NodeAt(i)!.Self, World.NodeAt(i)!.Directory, 0));
        var founded = View.CreateInitial(replicas, _minInSync);
        _all = new PrimaryBackupGlobalInvariants(this, founded);
        _catalog = new SimCatalog(World, founded, _all.Ruled, _seed ^ 0xCA7A);
    }

    public override void Stepped(CoreNode node)
    {
        var core = Of(node);
        var s = core.State;
        ref var seen = ref _seen[node.Number];
        if (s.MayServeUntil > seen.Permitted)
        {
            seen.Permitted = s.MayServeUntil;
            Permitted(node, s.Term, seen.Permitted - _options.ServeWithoutLeaderMicros);
        }
        if (!s.IsPrimary)
            return;
        if (s.Term != seen.Ordered)
        {
            (seen.Ordered, seen.Commit) = (s.Term, s.Commit);
            _all.Orders(s.Self, s.Term);
        }
        if (s.Commit <= seen.Commit)
            return;
        if (World.Trace.Verbose && World.Plan.Members > 2 && IsLast(node))
            World.Log(node, "commits, and all others are down");
        bool opens = seen.Commit < s.TermStart;
        seen.Commit = s.Commit;
        if (opens)
        {
            _all.Opened(s);
            OnLed(s.Term);
        }
        CheckLeases(s);
    }

    private bool IsLast(CoreNode node)
    {
        for (int i = 1; i <= World.NodeCount; i++)
            if (i != node.Number && World.NodeAt(i)!.Alive)
                return false;
        return true;
    }

    private void CheckLeases(PrimaryBackupState by)
    {
        for (int i = 1; i <= World.NodeCount; i++)
            if (World.NodeAt(i) is { Alive: true } other)
                PrimaryBackupGlobalInvariants.Answers(by, Of(other), other.Now.Micros);
    }

    protected override void CheckPermission(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherSince) =>
        PrimaryBackupGlobalInvariants.OnServePermitted(id, term, sentAt, higherTerm, higherSince);

    protected override void Appended(long index, ulong term, ulong termBefore, in Entry entry) =>
        _all.Appended(index, term, termBefore, entry.Kind, entry.Payload.Checksum);

    public override void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message) => _all.OnSend(node.Self, node.Directory, message);

    public override void Delivered(CoreNode node, in EntryView entry, uint checksum) =>
        _all.Delivered(node.Self, entry.Index, entry.Term, entry.Kind, checksum);

    public override void Installed(CoreNode node, in SnapshotIdentity snapshot) => _all.Installed(node.Self, snapshot);

    public override void CheckAll(IReadOnlyList<CoreNode> nodes)
    {
        foreach (var node in nodes)
            if (node.Alive && Of(node).State is { TermIsOpen: true } s && s.Term == _catalog.Row.Term)
                CheckLeases(s);
    }

    LogMap? IPrimaryBackupWitness.LogOfPrimary(ulong term)
    {
        for (int i = 1; i <= World.NodeCount; i++)
            if (World.NodeAt(i) is { Alive: true } node && Of(node).State is { IsPrimary: true } s && s.Term == term)
                return s.Log;
        return null;
    }

    public override string Describe(ProtocolMessage message) => PrimaryBackupMessageClassifier.Format(message);
}
