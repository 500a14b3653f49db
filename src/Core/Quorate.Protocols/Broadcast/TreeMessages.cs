namespace Quorate.Protocols.Broadcast;

/// <summary>The members that a source has a link to (rule 3), sent with every message. Version counts changes per incarnation.</summary>
internal readonly record struct TreeReach(uint Version, MemberSet Members);

/// <summary>
/// The messages of one source that the sender can supply (none if First exceeds Last), and the source's reach as known to the sender. Ask
/// is the member to request them from, or none for the sender.
/// </summary>
internal readonly record struct TreeRange(
    ReplicaId Source,
    ulong Incarnation,
    long First,
    long Last,
    TreeReach Reach = default,
    ReplicaId Ask = default
);

/// <summary>The base class of broadcast tree messages.</summary>
internal abstract class TreeMessage : ProtocolMessage;

/// <summary>A published message (Plumtree's GOSSIP). The payload is opaque and immutable.</summary>
internal sealed class TreeGossip(ReplicaId source, ulong life, long number, TreeReach reach, ReadOnlyMemory<byte> payload) : TreeMessage
{
    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = life;

    /// <summary>The message number, consecutive from 1 within an incarnation of the source.</summary>
    public long Number { get; } = number;

    public TreeReach Reach { get; } = reach;
    public ReadOnlyMemory<byte> Payload { get; } = payload;
}

/// <summary>Announces the messages that the sender has (Plumtree's IHAVE), for several sources at once.</summary>
internal sealed class TreeHave(IReadOnlyList<TreeRange> ranges, bool answers = false) : TreeMessage
{
    public IReadOnlyList<TreeRange> Ranges { get; } = ranges;

    /// <summary>Whether this is the reply to a <see cref="TreeGraft"/> that could not be fully satisfied.</summary>
    public bool Answers { get; } = answers;
}

/// <summary>Requests messages of one source (Plumtree's GRAFT).</summary>
internal sealed class TreeGraft(ReplicaId source, ulong life, long after, long before, long ageMicros) : TreeMessage
{
    public const long AnyAge = 1L << 60;

    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = life;

    /// <summary>The exclusive lower bound of the requested numbers.</summary>
    public long After { get; } = after;

    /// <summary>The exclusive upper bound, or 0 to request all messages, including future ones.</summary>
    public long Before { get; } = before;

    /// <summary>The maximum age of the requested messages, which excludes those that predate the requesting process.</summary>
    public long AgeMicros { get; } = ageMicros;
}

/// <summary>Asks the receiver to stop forwarding a source's messages, because they arrive by another path (Plumtree's PRUNE).</summary>
internal sealed class TreePrune(ReplicaId source, ulong life) : TreeMessage
{
    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = life;
}
