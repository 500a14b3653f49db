namespace Quorate.Protocols.AtomicCommit;

/// <summary>Settings of three-phase commit. The protocol is safe only if a member that exceeds these timeouts has crashed (§4.4).</summary>
internal sealed record ThreePhaseOptions
{
    /// <summary>No answer takes longer: both ways, the disk and the resource between them.</summary>
    public long AnswerMicros { get; init; } = 200_000;

    /// <summary>
    /// A participant in doubt waits so long for the next word; then whoever leads is dead, and the first in the list takes over.
    /// </summary>
    public long SilenceMicros => 3 * AnswerMicros;

    /// <summary>The next in the list waits so much longer: long enough for the one before it to end the transaction.</summary>
    public long TurnMicros => 3 * AnswerMicros;

    /// <summary>What was decided is told again after so long to whoever may not know, and who was restarted asks again.</summary>
    public long RepeatMicros { get; init; } = 200_000;

    /// <summary>So many records at the begin that nobody needs are let go at once.</summary>
    public int DeadRecords { get; init; } = 256;
}
