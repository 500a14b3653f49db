namespace Quorate.Runtime.Messages;

/// <summary>The state of the topic exchange with a linked peer that supports messages.</summary>
internal sealed class MessagePeer(ReplicaId id)
{
    private readonly Queue<Topic> _unsent = new();
    private readonly HashSet<Topic> _isUnsent = [];

    public ReplicaId Id => id;

    /// <summary>Gets or sets a value indicating whether the peer has announced its topics.</summary>
    public bool HasAnnounced { get; set; }

    /// <summary>Gets or sets a value indicating whether the peer has been sent no topics yet.</summary>
    public bool IsNew { get; set; } = true;

    /// <summary>Gets or sets a value indicating whether the last frame had no space for all topics, so that the next one is paced.</summary>
    public bool IsBehind { get; set; }

    /// <summary>Gets or sets the number of topics, from the start of the table, that have yet to be queued for a new peer.</summary>
    public int Unlisted { get; set; }

    public bool LacksTopics => IsNew || _unsent.Count > 0;

    /// <summary>Gets or sets the peer's latest change that this member has yet to confirm, or 0.</summary>
    public long Known { get; set; }

    /// <summary>Gets or sets this member's latest change that the peer has confirmed.</summary>
    public long Knows { get; set; }

    /// <summary>Gets or sets since when the peer's link has been congested, or <see cref="Instant.Never"/>.</summary>
    public long FullSince { get; set; } = Instant.Never;

    /// <summary>Queues a topic, whose number of listeners is read when it is sent.</summary>
    public void Add(Topic topic)
    {
        if (_isUnsent.Add(topic))
            _unsent.Enqueue(topic);
    }

    public Topic? TakeTopic() => _unsent.TryDequeue(out var topic) && _isUnsent.Remove(topic) ? topic : null;
}
