namespace Quorate.Protocols.Paxos;

/// <summary>The timeout and backoff settings of a proposer.</summary>
internal sealed record PaxosOptions
{
    /// <summary>Microseconds that a proposer waits for a quorum in either phase.</summary>
    public long RoundTimeoutMicros { get; init; } = Limits.RegisterRoundTimeoutMicros;

    /// <summary>Microseconds: width of the first random wait after a lost ballot; it doubles (PMS §2.4; paxos.md §4.8). 0: none, and two proposers may duel for ever.</summary>
    public long BackoffMinMicros { get; init; } = Limits.BallotBackoffMinMicros;

    /// <summary>Microseconds: width of the longest.</summary>
    public long BackoffMaxMicros { get; init; } = Limits.BallotBackoffMaxMicros;
}
