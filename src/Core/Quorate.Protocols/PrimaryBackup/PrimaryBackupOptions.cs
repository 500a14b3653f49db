using Quorate.Protocols.Leading;

namespace Quorate.Protocols.PrimaryBackup;

/// <summary>The timeouts and limits of a primary-backup group (§4.3). Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record PrimaryBackupOptions : ReplicationOptions
{
    /// <summary>Whether data survives a restart. At durability level memory, every run starts empty (§1.1).</summary>
    public bool IsDurable { get; init; } = true;

    /// <summary>
    /// How long a new primary waits after it last echoed another primary's round, before it commits or answers anything (§5.2).
    /// </summary>
    public long LeaseMicros { get; init; } = 300_000;

    /// <summary>The maximum clock drift in parts per thousand. It shortens a primary's lease and lengthens a successor's wait.</summary>
    public int DriftPerMille { get; init; } = 10;

    /// <summary>
    /// How much earlier a primary considers its lease expired, to allow for a pause between reading the clock and replying.
    /// </summary>
    public long LeaseMarginMicros { get; init; } = 30_000;

    /// <summary>The silence after which an in-sync replica is removed, well before the lease expires (primary-backup.md §13).</summary>
    public long SilenceMicros { get; init; } = 120_000;

    /// <summary>The durability lag after which an in-sync replica is removed, even if it still replies (§12, race 22).</summary>
    public long LagMicros { get; init; } = 400_000;

    /// <summary>
    /// In asynchronous mode, the number of entries that the slowest in-sync replica may lack before writes wait for it (§7).
    /// </summary>
    public long AsyncMaxLag { get; init; } = 10_000;

    /// <summary>The interval for repeating an unanswered request to the root.</summary>
    public long RetryMicros { get; init; } = 100_000;

    /// <summary>The interval at which each replica reports that it is alive.</summary>
    public long ReportMicros { get; init; } = 100_000;

    /// <summary>The time after which an unfinished handover is aborted (§8).</summary>
    public long HandoverMicros { get; init; } = 500_000;

    /// <summary>The payload bytes that a learner may lack when it joins the in-sync set. Writes wait until it has them.</summary>
    public long JoinLagBytes { get; init; } = 64 * 1024;

    /// <summary>How long a learner follows closely without being able to join, before commits wait for it.</summary>
    public long JoinWaitMicros { get; init; } = 1_000_000;

    /// <summary>Gets the lease duration that the primary assumes, from the start of the acknowledged round.</summary>
    public long PrimaryLease => LeaseMicros - LeaseMicros * DriftPerMille / 1_000 - LeaseMarginMicros;

    /// <summary>Gets how long a successor waits after its last echo.</summary>
    public long GrantMicros => LeaseMicros + LeaseMicros * DriftPerMille / 1_000;
}
