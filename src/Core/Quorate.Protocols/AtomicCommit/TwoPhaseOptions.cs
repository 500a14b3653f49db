namespace Quorate.Protocols.AtomicCommit;

/// <summary>Settings of two-phase commit.</summary>
internal sealed record TwoPhaseOptions
{
    /// <summary>How long the coordinator waits for votes before it aborts.</summary>
    public long VoteMicros { get; init; } = 2_000_000;

    /// <summary>The retransmission interval for Prepare, commit decisions and inquiries.</summary>
    public long RepeatMicros { get; init; } = 200_000;

    /// <summary>The number of inquiries sent only to the coordinator before the other participants are also asked (§2.4).</summary>
    public int CoordinatorOnlyInquiries { get; init; } = 2;

    /// <summary>The number of outcomes cached for participants in doubt. A cache miss never causes a wrong answer.</summary>
    public int Outcomes { get; init; } = 4096;

    /// <summary>The number of obsolete leading records that triggers truncation.</summary>
    public int DeadRecords { get; init; } = 256;
}
