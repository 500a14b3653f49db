namespace Quorate.Protocols.Leading;

/// <summary>The timeouts and limits that all leader-based logs have. Shared defaults come from <see cref="Limits"/>.</summary>
internal abstract record ReplicationOptions
{
    public long HeartbeatMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>How long a member may serve clients after its latest proven timestamp (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>The most that a gap between two inputs adds to counted time (DESIGN §3, Time).</summary>
    public long MaxCountedGapMicros { get; init; } = Limits.MaxCountedGapMicros;

    /// <summary>The maximum number of entries per message, which bounds a message of empty entries.</summary>
    public int MaxAppendEntries { get; init; } = 16_384;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public int MaxAppendBytes { get; init; } = Limits.MaxAppendBytes;
    public int MaxInflightMessages { get; init; } = Limits.MaxInflightMessages;
    public long MaxInflightBytes { get; init; } = Limits.MaxInflightBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    public WindowLimits Window => new(MaxInflightMessages, MaxInflightBytes, MaxAppendBytes, MaxAppendEntries);

    /// <summary>
    /// Returns how many more bytes a leader may propose. Limits are checked only here (sessions.md §2.4). An idle leader, which has at most
    /// the opening entry of its term uncommitted, always accepts one entry of the maximum size.
    /// </summary>
    public int ProposalCapacity(long uncommittedBytes, int openingBytes = 1) =>
        (int)Math.Clamp(MaxUncommittedBytes - uncommittedBytes, uncommittedBytes <= openingBytes ? MaxEntryBytes : 0, int.MaxValue);
}
