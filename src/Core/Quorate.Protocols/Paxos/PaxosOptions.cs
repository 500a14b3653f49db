namespace Quorate.Protocols.Paxos;

/// <summary>The timeout and backoff settings of a proposer.</summary>
internal sealed record PaxosOptions
{
    /// <summary>Microseconds that a proposer waits for a quorum in either phase.</summary>
    public long RoundTimeoutMicros { get; init; } = Limits.RegisterRoundTimeoutMicros;

    /// <summary>
    /// The initial range of the random backoff, which doubles after each failed ballot (PMS §2.4; paxos.md §4.8). Zero disables backoff and
    /// allows livelock.
    /// </summary>
    public long BackoffMinMicros { get; init; } = Limits.BallotBackoffMinMicros;

    /// <summary>The maximum range of the random backoff.</summary>
    public long BackoffMaxMicros { get; init; } = Limits.BallotBackoffMaxMicros;
}
