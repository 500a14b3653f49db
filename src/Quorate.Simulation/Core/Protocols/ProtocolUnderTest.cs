using Quorate.Simulation.Coverage;

namespace Quorate.Simulation.Core;

/// <summary>
/// Adapts a protocol to the core simulation by supplying its options, codec, trace text and global invariants. Each simulation has one
/// instance and calls it in event order. A violation throws <see cref="InvariantException"/> or <see cref="BreachException"/>.
/// </summary>
internal abstract class ProtocolUnderTest(CoreWorld world)
{
    /// <summary>The protocols that stand in core worlds.</summary>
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

    /// <summary>What the storage is told of it (<see cref="Quorate.Storage.StorageOptions.EntriesAreVotes"/>).</summary>
    public virtual bool EntriesAreVotes => false;

    /// <summary>A majority lost the snapshots that their logs begin on, and nobody has one that reaches so far: whoever leads can decide nothing. Of protocols whose members elect without one.</summary>
    public virtual bool LostBasesForbidProgress(IReadOnlyList<CoreNode> nodes) => false;

    /// <summary>The leader's newest configuration counts by itself: a quorum of the one before it is asked for nothing any more.</summary>
    public virtual bool RulesAlone(CoreNode leader) => true;

    /// <summary>A node that is down now may stay down for ever, and the others go on.</summary>
    public virtual bool MayDoWithoutOne => true;

    /// <summary>A node asks the group that decides for this one.</summary>
    public virtual void Asked(CoreNode node, in Payload question) { }

    /// <summary>A fresh core for a node that starts.</summary>
    public abstract IProtocolCore MakeCore();

    /// <summary>The bytes that this node writes and reads.</summary>
    public abstract IProtocolCodec CodecOf(CoreNode node);

    /// <summary>Its messages by name, for the table of coverage.</summary>
    public abstract MessageBook Book { get; }

    /// <summary>A message in a line of the log.</summary>
    public abstract string Describe(ProtocolMessage message);

    /// <summary>A node recovered, and has its core; nothing was asked of it yet.</summary>
    public virtual void Starting(CoreNode node) { }

    /// <summary>Its core's Start is over.</summary>
    public virtual void Started(CoreNode node, Recovered recovered) { }

    /// <summary>A step of this node's core is over: everything that it changed is looked at.</summary>
    public abstract void Stepped(CoreNode node);

    /// <summary>Entries or promises were asked of the disk; <paramref name="termBefore"/> is the term of the entry before the first.</summary>
    public virtual void Persisted(CoreNode node, in Verb verb, ReadOnlySpan<Entry> entries, ulong termBefore) { }

    /// <summary>A message leaves its node for good: what it claims must survive a crash now.</summary>
    public abstract void Leaves(CoreNode node, ReplicaId to, ProtocolMessage message);

    /// <summary>A node applies a decided entry.</summary>
    public abstract void Delivered(CoreNode node, in EntryView entry, uint checksum);

    /// <summary>A node's state is a snapshot's now.</summary>
    public abstract void Installed(CoreNode node, in SnapshotIdentity snapshot);

    /// <summary>In full, every simulated second.</summary>
    public abstract void CheckAll(IReadOnlyList<CoreNode> nodes);

    /// <summary>So much rotted that nobody may lead, and an operator's word is needed (storage.md §2.4): no progress is promised then.</summary>
    public virtual bool MarksForbidProgress(IReadOnlyList<CoreNode> nodes) => false;
}
