using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>
/// Adapts a protocol to the core simulation by supplying its options, codec, trace text and global invariants. Each simulation has one
/// instance and calls it in event order. A violation throws <see cref="InvariantException"/> or <see cref="BreachException"/>.
/// </summary>
internal abstract class ProtocolUnderTest(CoreWorld world)
{
    /// <summary>The protocols that the core simulation supports.</summary>
    public static IReadOnlyList<string> Names { get; } = ["raft", "multi-paxos", "zab", "totem", "primary-backup"];

    protected CoreWorld World { get; } = world;

    public static ProtocolUnderTest Of(string name, CoreWorld world) => name switch
    {
        "raft" => new RaftUnderTest(world),
        "multi-paxos" => new MultiPaxosUnderTest(world),
        "zab" => new ZabUnderTest(world),
        "totem" => new TotemUnderTest(world),
        "primary-backup" => new PrimaryBackupUnderTest(world),
        _ => throw new ArgumentException($"no core world of '{name}' is there", nameof(name)),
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

    /// <summary>Handles a node's query to the management group.</summary>
    public virtual void Asked(CoreNode node, in Payload query) { }

    /// <summary>Creates the core for a starting node.</summary>
    public abstract IProtocolCore CreateCore();

    /// <summary>Returns the codec that a node uses.</summary>
    public abstract IProtocolCodec CodecOf(CoreNode node);

    /// <summary>The message classifier for the coverage report.</summary>
    public abstract MessageClassifier Classifier { get; }

    /// <summary>Formats a message for the trace.</summary>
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
    public virtual void Persisted(CoreNode node, in OutboxAction action, ReadOnlySpan<Entry> entries, ulong termBefore) { }

    /// <summary>Called when a message is sent. Checks that its claims would survive a crash at this moment.</summary>
    public abstract void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message);

    /// <summary>Called when a node applies a decided entry.</summary>
    public abstract void Delivered(CoreNode node, in EntryView entry, uint checksum);

    /// <summary>Called when a node has installed a snapshot.</summary>
    public abstract void Installed(CoreNode node, in SnapshotIdentity snapshot);

    /// <summary>Checks all invariants in full. It is called once per simulated second.</summary>
    public abstract void CheckAll(IReadOnlyList<CoreNode> nodes);

    /// <summary>
    /// Whether damage prevents every member from leading until an operator intervenes (storage.md §2.4). Progress is not required then.
    /// </summary>
    public virtual bool MarksForbidProgress(IReadOnlyList<CoreNode> nodes) => false;
}
