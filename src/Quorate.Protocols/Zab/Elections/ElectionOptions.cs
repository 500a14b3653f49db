namespace Quorate.Protocols.Zab;

/// <summary>
/// The timeouts of the elections. The defaults suit a LAN; ZooKeeper's (200 ms and 1 s) suit slow machines and long links.
/// </summary>
internal sealed record ElectionOptions
{
    /// <summary>How long a quorum's proposal must stay the best before it is decided (ZooKeeper: finalizeWait, 200 ms). What was measured: README.md.</summary>
    public long WaitMicros { get; init; } = 2_000;

    /// <summary>Silence after which a vote is told again; it doubles up to the other.</summary>
    public long RepeatMicros { get; init; } = 10_000;
    public long MaxRepeatMicros { get; init; } = 160_000;

    /// <summary>LeaderElection: how long one voter is waited for, and the pause between two rounds.</summary>
    public long AnswerMicros { get; init; } = 5_000;
    public long PauseMicros { get; init; } = 5_000;
}
