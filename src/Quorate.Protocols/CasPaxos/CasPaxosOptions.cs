namespace Quorate.Protocols.CasPaxos;

/// <summary>Settings of CASPaxos. The defaults come from <see cref="Limits"/>.</summary>
internal sealed record CasPaxosOptions
{
    /// <summary>Microseconds that a proposer waits for a quorum in one phase.</summary>
    public long RoundTimeoutMicros { get; init; } = Limits.RegisterRoundTimeoutMicros;

    /// <summary>Microseconds after which a change that reached no quorum is answered: busy when nothing was proposed, else unknown.</summary>
    public long PatienceMicros { get; init; } = Limits.RegisterPatienceMicros;

    /// <summary>Microseconds: width of the first random wait after a lost ballot; it doubles.</summary>
    public long BackoffMinMicros { get; init; } = Limits.BallotBackoffMinMicros;

    /// <summary>Microseconds: width of the longest.</summary>
    public long BackoffMaxMicros { get; init; } = Limits.BallotBackoffMaxMicros;

    /// <summary>A vote promises its proposer the next ballot too, so that its next change of that register takes one round trip (CAS §2.2.1).</summary>
    public bool OneRoundTrip { get; init; } = true;

    /// <summary>Clients whose last change a register remembers.</summary>
    public int MaxClients { get; init; } = Limits.MaxRegisterClients;

    /// <summary>Bytes of changes that wait here.</summary>
    public int MaxQueuedBytes { get; init; } = Limits.MaxQueuedRegisterBytes;

    /// <summary>Microseconds between a deletion and the first attempt to collect what is left of it. A change that is asked for again later than that may take effect a second time.</summary>
    public long CollectAfterMicros { get; init; } = Limits.RegisterCollectAfterMicros;

    /// <summary>Microseconds: the longest pause between two attempts while a member is away; it doubles from the round's time-out.</summary>
    public long CollectPauseMicros { get; init; } = Limits.RegisterCollectPauseMicros;

    /// <summary>Rounds of ballots of one register in one epoch; all members must have the same. Whoever comes to the end of them opens the next epoch.</summary>
    public long EpochRounds { get; init; } = Limits.RegisterEpochRounds;

    /// <summary>Registers that one page of a rescan names at most.</summary>
    public int RescanKeys { get; init; } = Limits.RegisterRescanKeys;

    /// <summary>Microseconds: the longest pause between two attempts to change the group by itself; it doubles from the round's time-out.</summary>
    public long LookPauseMicros { get; init; } = Limits.GroupLookPauseMicros;
}
