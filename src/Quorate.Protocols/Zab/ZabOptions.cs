namespace Quorate.Protocols.Zab;

/// <summary>The timeouts and limits of a ZAB group. Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record ZabOptions
{
    /// <summary>The election algorithm. All members must use the same one.</summary>
    public ElectionKind Election { get; init; } = ElectionKind.Fast;

    public ElectionOptions Elections { get; init; } = new();

    public long HeartbeatMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>
    /// ZooKeeper's syncLimit: the silence after which a follower leaves its leader, or a leader without a quorum steps down.
    /// </summary>
    public long SilenceMicros { get; init; } = Limits.ElectionTimeoutMicros;

    /// <summary>ZooKeeper's initLimit: how long a responsive prospective leader may take to be elected. It allows for slow disks.</summary>
    public long InitMicros { get; init; } = 2_000_000;

    /// <summary>How long a member may serve clients after its latest proven timestamp (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>The most that a gap between two inputs adds to counted time (DESIGN §3, Time).</summary>
    public long MaxCountedGapMicros { get; init; } = Limits.MaxCountedGapMicros;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public int MaxProposeBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>The maximum number of entries per message, which bounds a message of empty entries.</summary>
    public int MaxProposeEntries { get; init; } = 16_384;

    public int MaxInflightMessages { get; init; } = Limits.MaxInflightMessages;
    public long MaxInflightBytes { get; init; } = Limits.MaxInflightBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    /// <summary>A voter of a new configuration counts as caught up when it lacks at most this many payload bytes.</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>The zxid counter value at which the leader starts a new epoch (zab.md §9 H1).</summary>
    public long CounterLimit { get; init; } = Limits.EpochCounterLimit;
}
