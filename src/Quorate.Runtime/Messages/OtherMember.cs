namespace Quorate.Runtime.Messages;

/// <summary>The state of the topic exchange with a linked peer that supports messages.</summary>
internal sealed class OtherMember(ReplicaId id)
{
    public ReplicaId Id => id;

    /// <summary>It has said who listens there.</summary>
    public bool HasTold { get; set; }

    /// <summary>It is to hear of all topics, and not only of changes.</summary>
    public bool OwesAll { get; set; } = true;

    /// <summary>Up to which of its changes this member knows who listens there, and has not said so yet; 0: none.</summary>
    public long Known { get; set; }

    /// <summary>Up to which change it knows who listens here.</summary>
    public long Knows { get; set; }

    /// <summary>Since when it reads too slowly; <see cref="Instant.Never"/>: it does not.</summary>
    public long FullSince { get; set; } = Instant.Never;
}
