namespace Quorate.Protocols.Pbft;

/// <summary>
/// Settings of a PBFT group, with defaults from <see cref="Limits"/>. CheckpointEvery and Window are fixed at bootstrap and must be equal
/// on all members.
/// </summary>
internal sealed record PbftOptions
{
    /// <summary>K: slots from one checkpoint to the next (C99 §4.3).</summary>
    public int CheckpointEvery { get; init; } = Limits.PbftCheckpointEvery;

    /// <summary>L: slots above the stable checkpoint that may be voted on; at least two checkpoints' worth, or the primary waits for the slowest at each (pbft.md §5 N13).</summary>
    public int Window { get; init; } = Limits.PbftWindow;

    /// <summary>
    /// V5: the slots per primary, rounded up to a checkpoint (pbft.md §8.7), or 0 to disable rotation. It must be equal on all members.
    /// </summary>
    public int RotateEvery { get; init; }

    /// <summary>Whether direct clients may read without ordering (pbft.md §7.5). It must be equal on all members and clients.</summary>
    public bool FastReads { get; init; }

    /// <summary>W: slots that the primary has under way at most; 1: one at a time (pbft.md §5.1).</summary>
    public int MaxInFlight { get; init; } = Limits.PbftMaxInFlight;

    /// <summary>The number of slots in flight beyond which only full batches are proposed.</summary>
    public int MaxPartlyFull { get; init; } = Limits.PbftMaxPartlyFull;

    /// <summary>Bytes of a batch; one larger envelope stands alone.</summary>
    public int MaxBatchBytes { get; init; } = Limits.PbftMaxBatchBytes;

    /// <summary>Bytes of the largest envelope: with its certificate it is one entry of the log.</summary>
    public int MaxEnvelopeBytes { get; init; } = Limits.MaxEntryBytes - Limits.PbftProofBytes;

    /// <summary>The maximum size of one origin's queued envelopes, which isolates a flooding sender (AA §4).</summary>
    public long MaxOriginBytes { get; init; } = 2L * Limits.StreamWindowBytes;

    /// <summary>The maximum size of all queued envelopes. Beyond it, the largest queue drops its newest envelope.</summary>
    public long MaxWaitingBytes { get; init; } = Limits.MaxUncommittedBytes;

    /// <summary>The maximum size of undecided batches, which bounds the memory that a Byzantine primary can consume.</summary>
    public long MaxUndecidedBytes { get; init; } = Limits.MaxUncommittedBytes;

    /// <summary>Payload bytes of one answer with decisions.</summary>
    public int MaxDecisionBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>Parts of a snapshot that are asked of one peer at a time.</summary>
    public int MaxPartsInFlight { get; init; } = 4;

    public long TrailingBytes { get; init; } = Limits.TrailingBytes;

    /// <summary>Bytes of batches since the last snapshot that make one begin, unless the state is larger; for the host that certifies it. The same at every member.</summary>
    public long SnapshotBytes { get; init; } = Limits.SnapshotDueBytes;

    public long HeartbeatMicros { get; init; } = Limits.PbftHeartbeatMicros;

    /// <summary>
    /// T: how long an envelope may wait before this replica complains about the primary. After T/2 it is sent to all members (pbft.md §17
    /// H8).
    /// </summary>
    public long TimeoutMicros { get; init; } = Limits.PbftTimeoutMicros;
    public long MaxTimeoutMicros { get; init; } = Limits.PbftMaxTimeoutMicros;

    /// <summary>How far a primary's stamp may stand above the own wall clock (pbft.md §17 H10).</summary>
    public long ClockSkewMillis { get; init; } = Limits.PbftClockSkewMillis;

    /// <summary>How long a member may serve after it sent what a quorum echoes (pbft.md §17 H3).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>How much of a gap between two inputs counts against others (DESIGN §3, Time).</summary>
    public long MaxCountedGapMicros { get; init; } = Limits.MaxCountedGapMicros;

    /// <summary>
    /// D3' (pbft.md §9): a PREPARE does not wait for the disk, so that a decision takes one sync in a row and not two. A replica that restarts then abstains from what it may have voted on.
    /// </summary>
    public bool Abstaining { get; init; }

    /// <summary>Whether to detect a primary that is slow but responsive (pbft.md §8.7).</summary>
    public bool MonitorsPrimary { get; init; } = true;
}
