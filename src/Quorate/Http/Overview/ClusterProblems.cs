using Quorate.Hosting;

namespace Quorate.Http.Overview;

/// <summary>Lists the problems in a snapshot. It omits those that only follow from another one.</summary>
internal static class ClusterProblems
{
    /// <summary>A member may wait two minutes after its start before it takes a backup that is due.</summary>
    internal const long BackupGraceMillis = 120_000;

    public static IEnumerable<HealthProblem> Of(StatusSnapshot snapshot) =>
        snapshot.Status.Role == "removed" ? [new(ProblemKind.Removed)] : [.. OfAvailability(snapshot), .. OfResources(snapshot)];

    private static HealthProblem[] OfAvailability(StatusSnapshot snapshot)
    {
        var s = snapshot.Status;
        HealthProblem[] warnings = [.. s.Warnings.Where(static p => p.IsMembershipWarning).DistinctBy(static p => p.Kind)];
        if (s.Role == "forming")
            return warnings.Any(static p => p.Kind == ProblemKind.Membership) ? warnings : [.. warnings, new(ProblemKind.Forming)];
        var missing = s.Members.Where(static m => !m.Linked).Select(static m => new HealthProblem(ProblemKind.Missing, Member: m.Id));
        HealthProblem[] others = [.. missing, .. warnings, .. s.Serving ? OfReplicas(s) : []];
        if (s.HistoryConflicts.Count > 0)
            return [new(ProblemKind.HistoryConflict), .. others];
        if (s.ClusterConflict.Length > 0)
            return [new(ProblemKind.TwoClusters)];
        if (s.QuorumLoss.Length > 0)
            return [new(ProblemKind.DataLost)];
        if (snapshot.SpareVoters < 0)
            return [new(ProblemKind.NoQuorum)];
        return s.Serving ? others : [RestoredOr(ProblemKind.NotServing, s), .. others];
    }

    private static HealthProblem RestoredOr(ProblemKind kind, MemberStatus s) =>
        new(StatusTexts.WaitOf(s) == StatusWait.OldLocks ? ProblemKind.Restored : kind);

    private static IEnumerable<HealthProblem> OfReplicas(MemberStatus s)
    {
        foreach (var m in s.Members.Where(static m => m is { Linked: true, Lags: true }))
            yield return new(ProblemKind.Lag, Member: m.Id);
        foreach (int id in s.WithoutVote)
            yield return new(ProblemKind.WithoutVote, Member: id);
        if (StatusTexts.WaitOf(s) != StatusWait.None)
            yield return RestoredOr(ProblemKind.NotReady, s);
        if (s.Groups.Any(static g => ClusterSummary.ProblemOf(g) is not null))
            yield return new(ProblemKind.Groups);
    }

    private static IEnumerable<HealthProblem> OfResources(StatusSnapshot snapshot)
    {
        var s = snapshot.Status;
        if (ClusterSummary.FullDisks(s) is { } full)
            yield return new(ProblemKind.DiskFull, full);
        if (s.Damaged > 0)
            yield return new(ProblemKind.Damaged);
        if (s.MemoryWarnings.Count > 0)
            yield return new(ProblemKind.Memory);
        foreach (var warning in s.Warnings.Where(static p => !p.IsMembershipWarning))
            yield return warning;
        if (s.BackupFailure is not null)
            yield return new(ProblemKind.BackupFailed, Member: s.Id);
        var newest = snapshot.Members.Select(static m => m.Backup).MaxBy(static report => report?.Newest);
        if (snapshot.At.WallMillis - newest?.Newest > (2 * newest?.IntervalMs) + BackupGraceMillis)
            yield return new(ProblemKind.BackupOverdue);
        foreach (string warning in s.ClockWarnings)
            yield return new(ProblemKind.Clock, warning);
    }
}
