namespace Quorate.Protocols.Zab;

/// <summary>
/// The timeouts of the elections. The defaults suit a LAN; ZooKeeper's (200 ms and 1 s) suit slow machines and long links.
/// </summary>
internal sealed record ElectionOptions
{
    /// <summary>
    /// How long a quorum's vote must remain the best before it wins (ZooKeeper's finalizeWait). See zab.md for measurements.
    /// </summary>
    public long WaitMicros { get; init; } = 2_000;

    /// <summary>The initial interval for resending a vote. It doubles up to <see cref="MaxRepeatMicros"/>.</summary>
    public long RepeatMicros { get; init; } = 10_000;
    public long MaxRepeatMicros { get; init; } = 160_000;

    /// <summary>How long LeaderElection waits for one voter, followed by its pause between rounds.</summary>
    public long AnswerMicros { get; init; } = 5_000;
    public long PauseMicros { get; init; } = 5_000;
}
