namespace Quorate.Protocols.PrimaryBackup;

/// <summary>The timeouts and limits of a primary-backup group (§4.3). Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record PrimaryBackupOptions
{
    /// <summary>A restart keeps what was durable. Not at level memory: there every life begins with nothing (§1.1).</summary>
    public bool Keeps { get; init; } = true;

    public long BeaconMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>Whoever takes over commits and answers nothing for so long after it last echoed another primary's round (§5.2).</summary>
    public long LeaseMicros { get; init; } = 300_000;

    /// <summary>
    /// Parts in a thousand by which any clock may run wrong. A primary's lease is shorter by it, a successor's wait longer.
    /// </summary>
    public int DriftPerMille { get; init; } = 10;

    /// <summary>
    /// A primary takes its lease for over by so much earlier: between its look at the clock and its answer on the wire lies a pause.
    /// </summary>
    public long LeaseMarginMicros { get; init; } = 30_000;

    /// <summary>Who in sync echoes nothing for so long is taken out: well before the lease ends (primary-backup.md §13).</summary>
    public long SilenceMicros { get; init; } = 120_000;

    /// <summary>And who made nothing durable up to an end of the log that is so old, whatever else it says (§12, race 22).</summary>
    public long LagMicros { get; init; } = 400_000;

    /// <summary>Where answers do not wait for the others: entries that the slowest in sync may lack before they do (§7).</summary>
    public long AsyncMaxLag { get; init; } = 10_000;

    /// <summary>A question to the management group is asked again after so long.</summary>
    public long AskAgainMicros { get; init; } = 100_000;

    /// <summary>Every replica says so often that it lives.</summary>
    public long ReportMicros { get; init; } = 100_000;

    /// <summary>A handover that does not come about in time is given up (§8).</summary>
    public long HandoverMicros { get; init; } = 500_000;

    /// <summary>
    /// Payload bytes that a learner may lack when it is taken into the in-sync set: they hold up writes until it has them.
    /// </summary>
    public long JoinLagBytes { get; init; } = 64 * 1024;

    /// <summary>How long a member may serve after it sent what a proof echoes (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>How much of a gap between two inputs counts against others (DESIGN §3, Time).</summary>
    public long MaxJudgedGapMicros { get; init; } = Limits.MaxJudgedGapMicros;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public int MaxAppendBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>Entries of one Append: bounds a message of empty entries.</summary>
    public int MaxAppendEntries { get; init; } = 16_384;

    public int MaxInflightMessages { get; init; } = Limits.MaxInflightMessages;
    public long MaxInflightBytes { get; init; } = Limits.MaxInflightBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;
    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    /// <summary>What the primary believes of its lease, from the begin of the round that was echoed.</summary>
    public long PrimaryLease => LeaseMicros - LeaseMicros * DriftPerMille / 1_000 - LeaseMarginMicros;

    /// <summary>What a successor waits, from its own last echo.</summary>
    public long GrantMicros => LeaseMicros + LeaseMicros * DriftPerMille / 1_000;
}
