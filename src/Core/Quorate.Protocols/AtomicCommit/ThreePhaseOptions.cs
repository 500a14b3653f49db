namespace Quorate.Protocols.AtomicCommit;

/// <summary>Settings of three-phase commit. The protocol is safe only if a member that exceeds these timeouts has crashed (§4.4).</summary>
internal sealed record ThreePhaseOptions
{
    /// <summary>The upper bound on a round trip, including the disk and the resource.</summary>
    public long AnswerMicros { get; init; } = 200_000;

    /// <summary>How long the first participant waits for the leader before it takes over.</summary>
    public long SilenceMicros => 3 * AnswerMicros;

    /// <summary>The additional wait of each later participant, long enough for its predecessor to finish.</summary>
    public long TurnMicros => 3 * AnswerMicros;

    /// <summary>The retransmission interval for decisions and inquiries.</summary>
    public long RepeatMicros { get; init; } = 200_000;

    /// <summary>The number of obsolete leading records that triggers truncation.</summary>
    public int DeadRecords { get; init; } = 256;
}
