namespace Quorate.Protocols.Raft;

/// <summary>The timeouts and limits of a Raft group. Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record RaftOptions
{
    public long HeartbeatMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>The minimum time without a leader before a campaign. Stickiness and check-quorum also use it (T §4.2.3, §6.2).</summary>
    public long ElectionTimeoutMicros { get; init; } = Limits.ElectionTimeoutMicros;

    public long ElectionSpreadMicros { get; init; } = Limits.ElectionSpreadMicros;

    /// <summary>How long a member may serve clients after its latest proven timestamp (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>The most that a gap between two inputs adds to counted time (DESIGN §3, Time).</summary>
    public long MaxCountedGapMicros { get; init; } = Limits.MaxCountedGapMicros;

    /// <summary>
    /// After the leader's link is reset, a pre-vote starts after (1 + rank) times this delay, to avoid split votes (raft.md §16.3).
    /// </summary>
    public long HintStaggerMicros { get; init; } = 3_000;

    /// <summary>
    /// Rotates the ranks. It differs between partitions, so that a failed member's leaderships are spread over the others.
    /// </summary>
    public int Rotation { get; init; }

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public int MaxAppendBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>The maximum number of entries per message, which bounds a message of empty entries.</summary>
    public int MaxAppendEntries { get; init; } = 16_384;

    public int MaxInflightMessages { get; init; } = Limits.MaxInflightMessages;
    public long MaxInflightBytes { get; init; } = Limits.MaxInflightBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    /// <summary>A learner may be promoted when it lacks at most this many payload bytes (T §4.2.1).</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;
}
