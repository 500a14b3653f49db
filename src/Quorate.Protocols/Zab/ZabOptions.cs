namespace Quorate.Protocols.Zab;

/// <summary>The timeouts and limits of a ZAB group. Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record ZabOptions
{
    /// <summary>Which election finds a leader; the same at every member.</summary>
    public ElectionKind Election { get; init; } = ElectionKind.Fast;

    public ElectionOptions Elections { get; init; } = new();

    public long HeartbeatMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>syncLimit: silence after which a leader is left, and after which a leader without a quorum leaves.</summary>
    public long SilenceMicros { get; init; } = Limits.ElectionTimeoutMicros;

    /// <summary>initLimit: how long a prospective leader has to be elected, as long as it is heard. Slow disks need it; a dead one is left by silence.</summary>
    public long InitMicros { get; init; } = 2_000_000;

    /// <summary>How long a member may serve after it sent what a proof echoes (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>How much of a gap between two inputs counts against others (DESIGN §3, Time).</summary>
    public long MaxJudgedGapMicros { get; init; } = Limits.MaxJudgedGapMicros;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public int MaxProposeBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>Entries of one Propose: bounds a message of empty ones.</summary>
    public int MaxProposeEntries { get; init; } = 16_384;

    public int MaxInflightMessages { get; init; } = Limits.MaxInflightMessages;
    public long MaxInflightBytes { get; init; } = Limits.MaxInflightBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    /// <summary>A voter of a new configuration counts as caught up when it lacks at most this many payload bytes.</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>The counter of zxids at which a leader hands over: the next epoch begins at 0 again (zab.md §9 H1).</summary>
    public long CounterLimit { get; init; } = Limits.EpochCounterLimit;
}
