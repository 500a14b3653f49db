namespace Quorate.Protocols.CasPaxos;

/// <summary>Settings of CASPaxos. The defaults come from <see cref="Limits"/>.</summary>
internal sealed record CasPaxosOptions
{
    /// <summary>Microseconds that a proposer waits for a quorum in one phase.</summary>
    public long RoundTimeoutMicros { get; init; } = Limits.RegisterRoundTimeoutMicros;

    /// <summary>The timeout of a change. It then fails with Busy if it was never proposed, and otherwise with Unknown.</summary>
    public long RequestTimeoutMicros { get; init; } = Limits.RegisterTimeoutMicros;

    /// <summary>The initial range of the random backoff after a failed ballot. It doubles with each failure.</summary>
    public long BackoffMinMicros { get; init; } = Limits.BallotBackoffMinMicros;

    /// <summary>The maximum range of the random backoff.</summary>
    public long BackoffMaxMicros { get; init; } = Limits.BallotBackoffMaxMicros;

    /// <summary>Whether a vote also promises the next ballot, so that the next change takes one round trip (CAS §2.2.1).</summary>
    public bool OneRoundTrip { get; init; } = true;

    /// <summary>The number of clients whose last change a register remembers.</summary>
    public int MaxClients { get; init; } = Limits.MaxRegisterClients;

    /// <summary>The maximum size of the changes queued at this member.</summary>
    public int MaxQueuedBytes { get; init; } = Limits.MaxQueuedRegisterBytes;

    /// <summary>The delay between a deletion and its collection. A change retried after that may take effect twice.</summary>
    public long CollectAfterMicros { get; init; } = Limits.RegisterCollectAfterMicros;

    /// <summary>The maximum backoff between collection attempts.</summary>
    public long CollectPauseMicros { get; init; } = Limits.RegisterCollectPauseMicros;

    /// <summary>The ballot rounds per epoch, equal on all members. A proposer that exhausts them starts the next epoch.</summary>
    public long EpochRounds { get; init; } = Limits.RegisterEpochRounds;

    /// <summary>The maximum number of registers in one page of a rescan.</summary>
    public int RescanKeys { get; init; } = Limits.RegisterRescanKeys;

    /// <summary>The maximum backoff between automatic membership changes.</summary>
    public long MaxGroupCheckMicros { get; init; } = Limits.GroupRejoinPauseMicros;
}
