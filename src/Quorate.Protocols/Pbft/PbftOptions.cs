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

    /// <summary>V5: slots of a primary's turn, up to the next checkpoint (pbft.md §8.7); 0: it stays as long as nobody complains. The same at every member.</summary>
    public int RotateEvery { get; init; }

    /// <summary>Direct clients may read past the order (pbft.md §7.5), and believe a quorum in everything. The same at every member and client.</summary>
    public bool FastReads { get; init; }

    /// <summary>W: slots that the primary has under way at most; 1: one at a time (pbft.md §5.1).</summary>
    public int MaxInFlight { get; init; } = Limits.PbftMaxInFlight;

    /// <summary>With so many slots under way only a full batch gets another one; what comes meanwhile is gathered.</summary>
    public int MaxPartlyFull { get; init; } = Limits.PbftMaxPartlyFull;

    /// <summary>Bytes of a batch; one larger envelope stands alone.</summary>
    public int MaxBatchBytes { get; init; } = Limits.PbftMaxBatchBytes;

    /// <summary>Bytes of the largest envelope: with its certificate it is one entry of the log.</summary>
    public int MaxEnvelopeBytes { get; init; } = Limits.MaxEntryBytes - Limits.PbftProofBytes;

    /// <summary>Bytes of one origin's envelopes that wait here: whoever floods fills its own queue (AA §4).</summary>
    public long MaxOriginBytes { get; init; } = 2L * Limits.StreamWindowBytes;

    /// <summary>Bytes of all envelopes that wait here; past it the fullest queue loses its newest.</summary>
    public long MaxWaitingBytes { get; init; } = Limits.MaxUncommittedBytes;

    /// <summary>Bytes of batches under way that are held for a primary, which may be lying.</summary>
    public long MaxUndecidedBytes { get; init; } = Limits.MaxUncommittedBytes;

    /// <summary>Payload bytes of one answer with decisions.</summary>
    public int MaxDecisionBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>Parts of a snapshot that are asked of one peer at a time.</summary>
    public int MaxPartsInFlight { get; init; } = 4;

    public long TrailingBytes { get; init; } = Limits.TrailingBytes;

    /// <summary>Bytes of batches since the last snapshot that make one begin, unless the state is larger; for the host that certifies it. The same at every member.</summary>
    public long SnapshotBytes { get; init; } = Limits.SnapshotDueBytes;

    public long BeatMicros { get; init; } = Limits.PbftBeatMicros;

    /// <summary>T: an envelope that is known here must be executed by then, or this replica complains of the primary. At half of it the envelope goes to everybody (pbft.md §17 H8).</summary>
    public long TimeoutMicros { get; init; } = Limits.PbftTimeoutMicros;
    public long MaxTimeoutMicros { get; init; } = Limits.PbftMaxTimeoutMicros;

    /// <summary>How far a primary's stamp may stand above the own wall clock (pbft.md §17 H10).</summary>
    public long ClockSkewMillis { get; init; } = Limits.PbftClockSkewMillis;

    /// <summary>How long a member may serve after it sent what a quorum echoes (pbft.md §17 H3).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>How much of a gap between two inputs counts against others (DESIGN §3, Time).</summary>
    public long MaxJudgedGapMicros { get; init; } = Limits.MaxJudgedGapMicros;

    /// <summary>
    /// D3' (pbft.md §9): a PREPARE does not wait for the disk, so that a decision takes one sync in a row and not two. A replica that restarts then abstains from what it may have voted on.
    /// </summary>
    public bool Abstaining { get; init; }

    /// <summary>Judges a primary that is slow and not silent (pbft.md §8.7).</summary>
    public bool JudgesPace { get; init; } = true;
}
