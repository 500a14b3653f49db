namespace Quorate.Protocols.AtomicCommit;

/// <summary>Settings of two-phase commit.</summary>
internal sealed record TwoPhaseOptions
{
    /// <summary>A coordinator waits so long for votes; then it aborts.</summary>
    public long VoteMicros { get; init; } = 2_000_000;

    /// <summary>What has no answer is said again after so long: Prepare, Commit, and the question of who is in doubt.</summary>
    public long RepeatMicros { get; init; } = 200_000;

    /// <summary>
    /// Who is in doubt asks its coordinator alone so many times; from then on it asks the other participants, too (§2.4).
    /// </summary>
    public int InquiriesAlone { get; init; } = 2;

    /// <summary>Outcomes that are kept in memory for others in doubt. Fewer never give a wrong answer, only none.</summary>
    public int Outcomes { get; init; } = 4096;

    /// <summary>So many records at the begin that nobody needs are let go at once.</summary>
    public int DeadRecords { get; init; } = 256;
}
