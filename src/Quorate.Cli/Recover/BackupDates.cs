using Quorate.Backups;
using Quorate.Runtime.Membership;

namespace Quorate.Cli.Recover;

/// <summary>Compares the dates of backups with their log positions, because a wrong clock may have dated them (joining.md §8).</summary>
internal sealed class BackupDates(StoredBackup[] all)
{
    private static readonly TimeSpan s_maxSkew = TimeSpan.FromMilliseconds(NewestBackup.MaxSkewMillis);

    public static bool IsInFuture(long millis) => millis > (DateTimeOffset.UtcNow + s_maxSkew).ToUnixTimeMilliseconds();

    /// <summary>Determines whether a backup is dated in the future, although one with a plausible date was taken after it.</summary>
    public bool IsMisdated(StoredBackup file) =>
        IsInFuture(file) && OfSameCluster(file).Any(other => !IsInFuture(other) && other.Position > file.Position);

    /// <summary>Finds a backup that may be newer despite an earlier date. Writes to groups do not change a position.</summary>
    public StoredBackup? FindRival(StoredBackup file) =>
        OfSameCluster(file)
            .Where(other => file.Time - other.Time > s_maxSkew)
            .Where(other => other.Position > file.Position || (other.Position == file.Position && IsInFuture(file)))
            .MaxBy(static other => (other.Position, other.Time));

    private static bool IsInFuture(StoredBackup file) => IsInFuture(file.Time.ToUnixTimeMilliseconds());

    private IEnumerable<StoredBackup> OfSameCluster(StoredBackup file) => all.Where(other => other.ClusterId == file.ClusterId);
}
