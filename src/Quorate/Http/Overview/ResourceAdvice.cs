using Quorate.Hosting;
using static Quorate.Http.ClusterSummary;

namespace Quorate.Http.Overview;

/// <summary>Explains what to do about disks, memory, certificates and backups.</summary>
internal static class ResourceAdvice
{
    /// <summary>A member may wait two minutes after its start before it takes a backup that is due.</summary>
    internal const long BackupGraceMillis = 120_000;

    private const string DiskSpace = "run/operations.md#disk-space";
    private const string Backups = "run/backup.md#scheduled-backups";

    private static readonly AdviceStep s_freeSpace = new(
        "Free space on that disk, or enlarge it. Never delete files in the data directory. No restart is needed.",
        "df -h DIR"
    );

    public static IEnumerable<Advice> Of(StatusSnapshot snapshot) =>
        [
            .. OfDisks(snapshot.Status),
            .. OfMemory(snapshot),
            .. snapshot
                .Status.ResourceWarnings.Where(static warning => !warning.StartsWith(ResourceWarnings.Backup, StringComparison.Ordinal))
                .Select(warning => OfWarning(snapshot.Status, warning)),
            .. OfBackups(snapshot),
            .. snapshot.Status.ClockWarnings.Select(OfClock),
        ];

    private static IEnumerable<Advice> OfDisks(MemberStatus s)
    {
        if (FullDisks(s) is { } full)
        {
            yield return new Advice(
                "disk-full",
                s.WritesRefused ? Error : Warning,
                Capitalize(full),
                DiskSpace,
                [
                    s_freeSpace,
                    new(
                        s.WritesRefused
                            ? "Clients can still read and delete data. Writes resume when a quorum has free space."
                            : "A member with a full disk falls behind. Do not stop another member until it has caught up."
                    ),
                ]
            );
        }
        if (s.Damaged == 0)
            yield break;
        AdviceStep[] steps =
            s.Members.Count == 1
                ? [new("No other member has a copy. Restore a backup into an empty directory.", "quorate restore FILE --data DIR")]
            : s.Leader != 0 ? [new("The leader repairs the entries automatically. Check the disk for hardware errors.")]
            :
            [
                new("Start the members that are down. A member with an intact log is elected and repairs this one."),
                new(
                    "Only if every member that could have the entries is permanently lost, accept the loss of the entries that the log "
                        + "names. This can lose acknowledged writes, because all later entries are discarded too.",
                    ClusterAdvice.Command(s, "members accept-loss --indexes INDEXES"),
                    IsLastResort: true
                ),
            ];
        yield return new Advice(
            "damaged",
            s.Serving ? Warning : Error,
            "This member's log has damaged entries",
            "run/troubleshooting.md#damaged-entries",
            steps
        );
    }

    private static IEnumerable<Advice> OfMemory(StatusSnapshot snapshot)
    {
        if (snapshot.Status.MemoryWarnings.Count == 0)
            yield break;
        bool isFull = snapshot.Members.Any(static m => m.MemoryLevel == MemberDetails.FullMemory);
        string title = isFull ? "A memory budget is used up, so writes that add data are refused" : "A memory budget is nearly used up";
        yield return new Advice(
            "memory",
            isFull ? Error : Warning,
            title,
            "run/memory.md#errors",
            [
                new("Delete data that is no longer needed. Deletions are still accepted, and no restart is needed."),
                new(
                    "Alternatively, restart the members one at a time with a larger budget. Give all of them the same budget, below half of "
                        + "the heap limit.",
                    "quorate serve ... --set memoryBudget=SIZE"
                ),
            ]
        );
    }

    private static Advice OfClock(string warning) =>
        new(
            "clock",
            Warning,
            Capitalize(warning),
            "reference/faults.md#wall-clocks",
            [new("Synchronize the clocks of all members, for example with NTP. No restart is needed.")]
        );

    private static Advice OfWarning(MemberStatus s, string warning)
    {
        string title = Capitalize(warning);
        if (warning.Contains(ResourceWarnings.NearlyFull, StringComparison.Ordinal))
            return new Advice("disk-low", Warning, title, DiskSpace, [s_freeSpace]);
        if (!warning.Contains(ResourceWarnings.Slow, StringComparison.Ordinal))
        {
            return new Advice(
                "certificate",
                Warning,
                title,
                "run/security.md#6-renew-certificates",
                [new("Overwrite the certificate files with renewed ones. The member reloads them within two seconds, without a restart.")]
            );
        }
        List<AdviceStep> steps = [new("Stop other programs that use that disk, or move the data directory to a faster one.")];
        if (s.Members.Count > 1 && s.Protocol is "raft" or "zab" or "multi-paxos")
            steps.Add(new("If that member is the leader, let another one lead.", ClusterAdvice.Command(s, "transfer-leadership")));
        return new Advice("disk-slow", Warning, title, "run/troubleshooting.md#cluster-problems", steps);
    }

    private static IEnumerable<Advice> OfBackups(StatusSnapshot snapshot)
    {
        var s = snapshot.Status;
        var manual = new AdviceStep("Meanwhile, take a backup yourself.", "quorate backup cluster.qbak --servers HOST:PORT");
        foreach (var m in s.Members.Where(static m => m.Linked))
        {
            if (m.Id == s.Id ? s.BackupFailure is null : snapshot.DetailsOf(m.Id)?.Backup?.State != BackupReport.Failed)
                continue;
            yield return new Advice(
                "backup-failed",
                Warning,
                $"The last scheduled backup of member {m.Id} failed",
                Backups,
                [
                    new(m.Id == s.Id ? $"The reason: {s.BackupFailure}." : $"The console and the log of member {m.Id} show the reason."),
                    new(
                        "Check that its backupDirectory is writable and has free space, and that all groups are available. The member tries "
                            + "again within a minute."
                    ),
                    manual,
                ]
            );
        }
        var newest = snapshot.Members.Select(static m => m.Backup).MaxBy(static report => report?.Newest);
        if (snapshot.At.WallMillis - newest?.Newest > (2 * newest?.IntervalMs) + BackupGraceMillis)
        {
            yield return new Advice(
                "backup-overdue",
                Warning,
                "The next scheduled backup is overdue",
                Backups,
                [new("Check that the members with a backupDirectory are running and ready. Configure at least two of them."), manual]
            );
        }
    }
}
