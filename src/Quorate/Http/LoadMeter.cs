using System.Diagnostics;
using Quorate.Backups;
using Quorate.Hosting;
using Quorate.Runtime.Membership;

namespace Quorate.Http;

/// <summary>Measures the load and disk space that a member reports to its peers. Called once per second, by one thread at a time.</summary>
internal sealed class LoadMeter(MemberRunner runner)
{
    private const int SecondsPerListing = 10;
    private readonly string _directory = Path.GetFullPath(runner.Options.Data);
    private readonly SlowDiskDetector _slowDisk = new();
    private long _at;
    private long _requests;
    private long _measurements;
    private TimeSpan _cpuTime;

    /// <summary>Gets the last measurement of the disk. Any thread may read it.</summary>
    public DiskUsage Usage { get; private set; } = DiskUsage.Unknown;

    public MeasuredLoad Measure(MemberMetrics metrics, string http, BackupSchedule? backups)
    {
        long now = Stopwatch.GetTimestamp();
        long requests = metrics.Received;
        double seconds = _at == 0 ? 0 : Stopwatch.GetElapsedTime(_at, now).TotalSeconds;
        long rate = seconds > 0 ? (long)Math.Round(Math.Max(0, requests - _requests) / seconds) : 0;
        var worked = Environment.CpuUsage.TotalTime;
        double busy = seconds > 0 ? (worked - _cpuTime).TotalSeconds / seconds / Environment.ProcessorCount : 0;
        _at = now;
        _requests = requests;
        _cpuTime = worked;
        var (free, size) = Disk();
        Usage = new DiskUsage(free, size, _measurements++ % SecondsPerListing == 0 ? UsedBytes() : Usage.Used);
        var due = runner.Certificates.Where(static c => c.IsDue(DateTimeOffset.UtcNow)).MinBy(static c => c.Until);
        return new MeasuredLoad(free, size, rate, http)
        {
            BusyPercent = (int)Math.Clamp(Math.Round(busy * 100), 0, 100),
            CertificateDueMillis = due?.Until.ToUnixTimeMilliseconds() ?? 0,
            SlowSyncMicros = _slowDisk.Observe(runner.Disk.Syncs.Copy(), (long)runner.PendingSync.TotalMicroseconds),
            MemoryBytes = metrics.Memory.Used,
            MemoryBudget = metrics.Memory.Limit,
            HasBackupFailed = backups?.Failure is not null,
            BackupIntervalMillis = backups is null ? -1 : runner.Options.BackupIntervalMs,
            BackupMillis = backups?.NewestMillis ?? 0,
            PreviousSecretConnections = runner.Tls?.PreviousSecretUse is null ? null : runner.Network.PreviousSecretCount,
            PreviousSecretMillis = runner.Tls?.PreviousSecretUse?.LastMillis ?? 0,
        };
    }

    private long UsedBytes() =>
        runner.Options.Storage.Equals("memory", StringComparison.OrdinalIgnoreCase) ? 0 : DiskUsage.SizeOf(_directory);

    /// <summary>Returns -1 for unknown values. An in-memory member may have no directory, so the nearest existing parent is used.</summary>
    private (long Free, long Size) Disk()
    {
        try
        {
            string there = _directory;
            while (!Directory.Exists(there) && Path.GetDirectoryName(there) is { } above)
                there = above;
            var disk = new DriveInfo(OperatingSystem.IsWindows() ? Path.GetPathRoot(there)! : there);
            return (disk.AvailableFreeSpace, disk.TotalSize);
        }
        catch (Exception unknown) when (unknown is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return (-1, -1);
        }
    }
}
