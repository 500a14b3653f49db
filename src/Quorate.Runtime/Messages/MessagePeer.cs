namespace Quorate.Runtime.Messages;

/// <summary>The state of the topic exchange with a linked peer that supports messages.</summary>
internal sealed class MessagePeer(ReplicaId id)
{
    public ReplicaId Id => id;

    /// <summary>Gets or sets a value indicating whether the peer has announced its topics.</summary>
    public bool HasAnnounced { get; set; }

    /// <summary>Gets or sets a value indicating whether the peer needs all topics instead of changes.</summary>
    public bool NeedsAllTopics { get; set; } = true;

    /// <summary>Gets or sets the peer's latest change that this member has yet to confirm, or 0.</summary>
    public long Known { get; set; }

    /// <summary>Gets or sets this member's latest change that the peer has confirmed.</summary>
    public long Knows { get; set; }

    /// <summary>Gets or sets since when the peer's link has been congested, or <see cref="Instant.Never"/>.</summary>
    public long FullSince { get; set; } = Instant.Never;
}
