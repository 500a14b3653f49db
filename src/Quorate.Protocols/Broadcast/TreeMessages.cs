namespace Quorate.Protocols.Broadcast;

/// <summary>The members that a source reaches directly (rule 3). It is attached to every message.</summary>
/// <param name="Version">Grows with each change in one life of the source.</param>
/// <param name="Members">Who has a link from the source.</param>
internal readonly record struct TreeReach(uint Version, MemberSet Members);

/// <summary>The range of one source's messages that the sender can supply.</summary>
/// <param name="Source">Who published them.</param>
/// <param name="Incarnation">In which of its lives.</param>
/// <param name="First">The first one; above <paramref name="Last"/>: none any more.</param>
/// <param name="Last">The last one that the sender knows.</param>
/// <param name="Reach">The source's, as far as the sender knows.</param>
/// <param name="Ask">Whom to ask for them; none: the sender.</param>
internal readonly record struct TreeRange(
    ReplicaId Source, ulong Incarnation, long First, long Last, TreeReach Reach = default, ReplicaId Ask = default);

/// <summary>The base class of broadcast tree messages.</summary>
internal abstract class TreeMessage : ProtocolMessage;

/// <summary>A published message (Plumtree's GOSSIP). The payload is opaque and immutable.</summary>
internal sealed class TreeGossip(ReplicaId source, ulong life, long number, TreeReach reach, ReadOnlyMemory<byte> payload) : TreeMessage
{
    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = life;

    /// <summary>From 1 on, without gaps, in one life of the source.</summary>
    public long Number { get; } = number;

    public TreeReach Reach { get; } = reach;
    public ReadOnlyMemory<byte> Payload { get; } = payload;
}

/// <summary>Announces the messages that the sender has (Plumtree's IHAVE), for several sources at once.</summary>
internal sealed class TreeHave(IReadOnlyList<TreeRange> ranges, bool answers = false) : TreeMessage
{
    public IReadOnlyList<TreeRange> Ranges { get; } = ranges;

    /// <summary>It answers a <see cref="TreeGraft"/>, whose messages are not all here.</summary>
    public bool Answers { get; } = answers;
}

/// <summary>Requests messages of one source (Plumtree's GRAFT).</summary>
internal sealed class TreeGraft(ReplicaId source, ulong life, long after, long before, long ageMicros) : TreeMessage
{
    public const long AnyAge = 1L << 60;

    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = life;

    /// <summary>From the next one on.</summary>
    public long After { get; } = after;

    /// <summary>Up to the one before this, and no more; 0: all, and each new one from now on.</summary>
    public long Before { get; } = before;

    /// <summary>Only what came so recently: what was published before the asking process began is not for it.</summary>
    public long AgeMicros { get; } = ageMicros;
}

/// <summary>Asks the receiver to stop forwarding a source's messages, because they arrive by another path (Plumtree's PRUNE).</summary>
internal sealed class TreePrune(ReplicaId source, ulong life) : TreeMessage
{
    public ReplicaId Source { get; } = source;
    public ulong Incarnation { get; } = life;
}
