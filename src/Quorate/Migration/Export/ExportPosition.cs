using Quorate.Runtime.Bootstrap;

namespace Quorate.Migration.Export;

/// <summary>
/// The zxid and epochs of an export. They let ZooKeeper's election choose among the exports of all members (zookeeper.md §6).
/// </summary>
internal readonly record struct ExportPosition(long Zxid, long AcceptedEpoch)
{
    private const long EpochStep = 4096;

    public long CurrentEpoch => Zxid >> 32;

    /// <param name="zxid">The zxid after the last entry of the member's log.</param>
    /// <param name="highestTerm">The highest term in which the member has voted.</param>
    public static ExportPosition OfMember(long zxid, ulong highestTerm) =>
        new(zxid + 1, ((Math.Max(zxid >> 32, (long)highestTerm) / EpochStep) + 1) * EpochStep);

    /// <summary>Skips the epochs that the cluster may have used after a backup, because ZooKeeper refuses a client that is ahead.</summary>
    public static ExportPosition OfBackup(long zxid) => OfMember(zxid + ((long)RecoveryEpochs.RootJump << 32), 0);
}
