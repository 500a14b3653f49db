namespace Quorate.Protocols.Pbft;

/// <summary>
/// Settings of a PBFT group, with defaults from <see cref="Limits"/>. CheckpointEvery and Window are fixed at bootstrap and must be equal
/// on all members.
/// </summary>
internal sealed record PbftOptions
{
    /// <summary>K: the number of slots between checkpoints (C99 §4.3).</summary>
    public int CheckpointEvery { get; init; } = Limits.PbftCheckpointEvery;

    /// <summary>
    /// L: the number of slots above the stable checkpoint that may be voted on. It should span at least two checkpoints, or the primary
    /// stalls at each one (pbft.md §5 N13).
    /// </summary>
    public int Window { get; init; } = Limits.PbftWindow;

    /// <summary>V5: slots per primary, rounded up to a checkpoint (pbft.md §8.7), or 0 for no rotation. Equal on all members.</summary>
    public int RotateEvery { get; init; }

    /// <summary>Whether direct clients may read without ordering (pbft.md §7.5). It must be equal on all members and clients.</summary>
    public bool FastReads { get; init; }

    /// <summary>W: the maximum number of slots that the primary has in flight (pbft.md §5.1).</summary>
    public int MaxInFlight { get; init; } = Limits.PbftMaxInFlight;

    /// <summary>The number of slots in flight beyond which only full batches are proposed.</summary>
    public int MaxPartlyFull { get; init; } = Limits.PbftMaxPartlyFull;

    /// <summary>The maximum size of a batch. A larger envelope gets a batch of its own.</summary>
    public int MaxBatchBytes { get; init; } = Limits.PbftMaxBatchBytes;

    /// <summary>The maximum size of an envelope, which must fit in one log entry together with its certificate.</summary>
    public int MaxEnvelopeBytes { get; init; } = Limits.MaxEntryBytes - Limits.PbftProofBytes;

    /// <summary>The maximum size of one origin's queued envelopes, which isolates a flooding sender (AA §4).</summary>
    public long MaxOriginBytes { get; init; } = 2L * Limits.StreamWindowBytes;

    /// <summary>The maximum size of all queued envelopes. Beyond it, the largest queue drops its newest envelope.</summary>
    public long MaxWaitingBytes { get; init; } = Limits.MaxUncommittedBytes;

    /// <summary>The maximum size of undecided batches, which bounds the memory that a Byzantine primary can consume.</summary>
    public long MaxUndecidedBytes { get; init; } = Limits.MaxUncommittedBytes;

    /// <summary>The usual payload limit of one Decisions message (see <see cref="FetchReplies"/>).</summary>
    public int MaxDecisionBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>The maximum number of snapshot parts requested from one peer at a time.</summary>
    public int MaxPartsInFlight { get; init; } = 4;

    public long TrailingBytes { get; init; } = Limits.TrailingBytes;

    /// <summary>The bytes of batches between snapshots, unless the state is larger. It must be equal on all members.</summary>
    public long SnapshotBytes { get; init; } = Limits.SnapshotDueBytes;

    public long HeartbeatMicros { get; init; } = Limits.PbftHeartbeatMicros;

    /// <summary>
    /// T: how long an envelope may wait before this replica complains about the primary. After T/2 it is sent to all members (pbft.md §17
    /// H8).
    /// </summary>
    public long TimeoutMicros { get; init; } = Limits.PbftTimeoutMicros;
    public long MaxTimeoutMicros { get; init; } = Limits.PbftMaxTimeoutMicros;

    /// <summary>How far the primary's timestamp may be ahead of the local wall clock (pbft.md §17 H10).</summary>
    public long ClockSkewMillis { get; init; } = Limits.PbftClockSkewMillis;

    /// <summary>How long a member may serve after sending a heartbeat that a quorum echoed (pbft.md §17 H3).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>The most that one gap between inputs counts toward timeouts (DESIGN §3, Time).</summary>
    public long MaxCountedGapMicros { get; init; } = Limits.MaxCountedGapMicros;

    /// <summary>
    /// D3' (pbft.md §9): whether PREPARE is sent without waiting for the disk, so that a decision takes one sequential sync instead of two.
    /// A restarted replica then abstains from slots that it may have voted on.
    /// </summary>
    public bool Abstaining { get; init; }

    /// <summary>Whether to detect a primary that is slow but responsive (pbft.md §8.7).</summary>
    public bool MonitorsPrimary { get; init; } = true;
}
