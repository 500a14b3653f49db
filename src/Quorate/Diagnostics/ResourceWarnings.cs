using System.Globalization;
using Quorate.Http;
using Quorate.Runtime;
using Quorate.Runtime.Membership;
using Quorate.Runtime.Memory;

namespace Quorate.Hosting;

/// <summary>Describes the disks and certificates that need attention, from what the reachable members have reported.</summary>
internal static class ResourceWarnings
{
    /// <summary>A disk with this much free space is never nearly full, however large it is.</summary>
    private const long AmpleBytes = 10_000_000_000;

    public static IEnumerable<HealthProblem> Of(Member member, long wallMillis)
    {
        bool usesDisk = !member.Store.Journal.IsInMemory;
        IEnumerable<ReplicaId> ids = member.Formed ? member.Sessions.Configuration.Members.Select(static m => m.Id) : [member.Options.Self];
        foreach (var id in ids)
        {
            if (member.Loads.Of(id) is not { } load)
                continue;
            bool isFull = member.Formed && (id == member.Options.Self ? member.Sessions.LowSpace : member.DiskSpace.IsFull(id));
            var measured = usesDisk && !isFull ? load.Measured : load.Measured with { FreeBytes = -1 }; // a full disk has its own warning
            foreach (var warning in Of(id.Value, measured, wallMillis))
                yield return warning;
            // This member's own failure is reported separately, with its reason.
            if (measured.HasBackupFailed && id != member.Options.Self)
                yield return new(ProblemKind.BackupFailed, $"the last scheduled backup of member {id.Value} failed", id.Value);
        }
    }

    public static IEnumerable<HealthProblem> Of(int id, MeasuredLoad load, long wallMillis)
    {
        string member = string.Create(CultureInfo.InvariantCulture, $"member {id}");
        if (load.FreeBytes is >= 0 and < AmpleBytes && load.FreeBytes < load.DiskBytes / 10)
            yield return new(ProblemKind.DiskLow, $"the disk of {member} is nearly full ({MemoryLimits.Text(load.FreeBytes)} free)", id);
        if (load.SlowSyncMicros > 0)
            yield return new(
                ProblemKind.DiskSlow,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{StatusTexts.SlowDisk(id)} (a sync takes {load.SlowSyncMicros / 1000:#,0} ms)"
                ),
                id
            );
        if (load.CertificateDueMillis > 0 && load.CertificateDueMillis <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            yield return new(
                ProblemKind.Certificate,
                $"a TLS certificate of {member} {(load.CertificateDueMillis < wallMillis ? "expired" : "expires")} at "
                    + ClusterSummary.FormatTime(MemberViews.TimeOf(load.CertificateDueMillis), ""),
                id
            );
    }
}
