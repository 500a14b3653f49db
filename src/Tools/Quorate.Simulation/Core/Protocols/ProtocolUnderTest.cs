using Quorate.Protocols.Leading;
using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>
/// Adapts a protocol to the core simulation by supplying its options, codec, trace text and global invariants. Each simulation has one
/// instance and calls it in event order. A violation throws <see cref="InvariantException"/> or <see cref="BreachException"/>.
/// </summary>
internal abstract class ProtocolUnderTest(CoreWorld world, IProtocolCodec codec, MessageClassifier classifier)
{
    private readonly List<(ulong Term, long At)> _led = []; // ascending by term

    public static IReadOnlyList<string> Names { get; } = ["raft", "multi-paxos", "zab", "totem", "primary-backup"];

    public MessageClassifier Classifier => classifier;

    protected CoreWorld World { get; } = world;

    public static ProtocolUnderTest Of(string name, CoreWorld world) =>
        name switch
        {
            "raft" => new RaftUnderTest(world),
            "multi-paxos" => new MultiPaxosUnderTest(world),
            "zab" => new ZabUnderTest(world),
            "totem" => new TotemUnderTest(world),
            "primary-backup" => new PrimaryBackupUnderTest(world),
            _ => throw new ArgumentException($"the core simulation does not support the protocol '{name}'", nameof(name)),
        };

    /// <summary>The value of <see cref="Quorate.Storage.StorageOptions.EntriesAreVotes"/> for this protocol.</summary>
    public virtual bool EntriesAreVotes => false;

    /// <summary>
    /// Whether progress is impossible if a majority lost the snapshots that their logs start from and no member has a replacement. This
    /// applies to protocols that can elect a leader without one.
    /// </summary>
    public virtual bool LostBasesForbidProgress(IReadOnlyList<CoreNode> nodes) => false;

    /// <summary>Whether the leader's latest configuration is in effect alone, without a quorum of the previous one.</summary>
    public virtual bool RulesAlone(CoreNode leader) => true;

    /// <summary>Whether the others can continue if a node that is currently down stays down permanently.</summary>
    public virtual bool MayDoWithoutOne => true;

    /// <summary>Whether only a fault ends a term.</summary>
    public virtual bool KeepsLeader => true;

    /// <summary>Whether learners also get the permission to serve clients.</summary>
    public virtual bool LearnersServe => true;

    /// <summary>Returns the configurations of which a node may need a quorum.</summary>
    public virtual IEnumerable<ClusterConfiguration> ConfigurationsOf(CoreNode node) => [node.Core.Configuration];

    /// <summary>Returns whether a node is between finding a new leader and following it.</summary>
    public virtual bool IsJoining(CoreNode node) => false;

    /// <summary>Returns whether a command consumes a zxid when it is applied.</summary>
    public virtual bool TakesZxid(in RegisterCommand command) => false;

    /// <summary>Handles a node's query to the root.</summary>
    public virtual void Asked(CoreNode node, in Payload query) { }

    public abstract IProtocolCore CreateCore(CoreNode node);

    public virtual IProtocolCodec CodecOf(CoreNode node) => codec;

    public abstract string Describe(ProtocolMessage message);

    /// <summary>Called after a node has recovered and created its core, before the core receives any input.</summary>
    public virtual void Starting(CoreNode node) { }

    /// <summary>Called after the core's Start has returned.</summary>
    public virtual void Started(CoreNode node, Recovered recovered) { }

    /// <summary>Checks everything that the last step of a node's core changed.</summary>
    public abstract void Stepped(CoreNode node);

    /// <summary>
    /// Called when entries or promises are submitted to the disk. <paramref name="termBefore"/> is the term of the preceding entry.
    /// </summary>
    public virtual void Persisted(CoreNode node, in OutboxAction action, ReadOnlySpan<Entry> entries, ulong termBefore)
    {
        if (action.Persist != PersistKind.Append)
            return;
        for (int i = 0; i < entries.Length; i++)
            Appended(action.First + i, action.Term, i == 0 ? termBefore : action.Term, entries[i]);
    }

    /// <summary>Called for each appended entry, unless <see cref="Persisted"/> is overridden.</summary>
    protected virtual void Appended(long index, ulong term, ulong termBefore, in Entry entry) { }

    /// <summary>Called when a message is sent. Checks that its claims would survive a crash at this moment.</summary>
    public abstract void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message);

    public abstract void Delivered(CoreNode node, in EntryView entry, uint checksum);

    public abstract void Installed(CoreNode node, in SnapshotIdentity snapshot);

    /// <summary>Checks all invariants in full. It is called once per simulated second.</summary>
    public abstract void CheckAll(IReadOnlyList<CoreNode> nodes);

    /// <summary>
    /// Whether damage prevents every member from leading until an operator intervenes (storage.md §2.4). Progress is not required then.
    /// </summary>
    public virtual bool MarksForbidProgress(IReadOnlyList<CoreNode> nodes) => false;

    public LogMap? DurableLog(ReplicaId id, ulong directory) =>
        World.NodeAt(id.Value) is { } node && node.ShadowOf == directory ? node.Shadow.Log : null;

    public Promise DurablePromise(ReplicaId id) => World.NodeAt(id.Value)!.Shadow.Promise;

    /// <summary>Returns the options with the sizes and windows that the seed selected.</summary>
    protected T WithPlannedLimits<T>(T options)
        where T : ReplicationOptions =>
        World.Plan.Variant is { } variant
            ? WithTinyLimits(options, variant)
            : options with
            {
                TrailingBytes = World.Plan.TrailingBytes,
                MaxEntryBytes = CoreWorld.MaxEntryBytes,
                MaxInflightMessages = World.Plan.SmallWindows ? 3 : Limits.MaxInflightMessages,
                MaxInflightBytes = World.Plan.SmallWindows ? 8_000 : Limits.MaxInflightBytes,
                MaxAppendBytes = World.Plan.SmallWindows ? 3_000 : Limits.MaxAppendBytes,
                MaxUncommittedBytes = World.Plan.SmallWindows ? 40_000 : Limits.MaxUncommittedBytes,
            };

    private T WithTinyLimits<T>(T options, CoreVariant variant)
        where T : ReplicationOptions
    {
        var prng = variant.NewOptionsStream();
        return options with
        {
            TrailingBytes = World.Plan.TrailingBytes,
            MaxEntryBytes = CoreVariant.MaxEntryBytes,
            MaxPendingReads = CoreVariant.MaxPendingReads,
            MaxInflightMessages = (int)prng.Between(1, 12),
            MaxInflightBytes = prng.Between(1, 1_000),
            MaxAppendBytes = (int)prng.Between(1, 200),
            MaxUncommittedBytes = prng.Between(100, 2_000),
        };
    }

    /// <summary>The highest term passed to <see cref="OnLed"/>, or null.</summary>
    protected ulong? HighestLed => _led.Count == 0 ? null : _led[^1].Term;

    /// <summary>Records that a term, epoch or ballot has taken effect now.</summary>
    protected void OnLed(ulong term)
    {
        int at = _led.Count;
        while (at > 0 && _led[at - 1].Term > term)
            at--; // the leader that was elected first may find out last
        _led.Insert(at, (term, World.Schedule.NowMicros));
        World.OnNewLeader();
    }

    /// <summary>
    /// Checks an extension of a node's permission to serve against every higher term. <paramref name="sentAt"/> is the proven timestamp,
    /// on the node's own clock (sessions.md §6.2).
    /// </summary>
    protected void Permitted(CoreNode node, ulong term, long sentAt)
    {
        long sent = node.Clock.WorldOf(sentAt) - 5; // allows for the rounding of both clocks
        if (World.Plan.Variant is not null)
            Invariant.That(sent <= World.Schedule.NowMicros, "ServeProven", $"{node.Self} serves by a proof from the future");
        for (int i = _led.Count - 1; i >= 0 && _led[i].Term > term; i--)
            CheckPermission(node.Self, term, sent, _led[i].Term, _led[i].At);
    }

    protected abstract void CheckPermission(ReplicaId id, ulong term, long sentAt, ulong higherTerm, long higherSince);
}
