namespace Quorate.Protocols.PrimaryBackup;

/// <summary>
/// Detects, at the root's leader, that a partition needs a new primary. It uses the replicas' reports and never acts on a
/// single one (primary-backup.md §13). Its state is not replicated, and it only proposes changes, which <see cref="ViewRules"/> validates.
/// </summary>
/// <param name="began">When this leader took office, in monotonic microseconds. Earlier silence does not count.</param>
/// <param name="timeoutMicros">How long a replica may go without reporting before it is considered silent.</param>
/// <param name="rotation">Breaks ties between backups, so that a failed primary's partitions go to different members.</param>
internal sealed class ViewWatch(long began, long timeoutMicros, int rotation = 0)
{
    /// <summary>The number of timeouts before a view drops its primary when no replica can take over. There is no urgency.</summary>
    private const int VacantAfter = 8;

    private readonly List<(long At, ViewRequest Report)> _reports = []; // the latest report of each replica
    private long _suspectedAt = Instant.Never; // when a takeover first became possible
    private long _reportedAt; // when a replica that could take over last reported

    public void Receive(long now, ViewRequest report)
    {
        int at = _reports.FindIndex(h => h.Report.By.Id == report.By.Id);
        if (at < 0)
            _reports.Add((now, report));
        else if (_reports[at].Report.By.Directory != report.By.Directory || _reports[at].Report.By.Run <= report.By.Run)
            _reports[at] = (now, report);
    }

    /// <summary>
    /// Forgets a member's report when its link breaks. A live member reports again, and a failover still needs a second witness.
    /// </summary>
    public void Lost(ReplicaId member) => _reports.RemoveAll(h => h.Report.By.Id == member);

    /// <summary>Returns the change to propose now, or null.</summary>
    public ViewRequest? Next(long now, View row)
    {
        bool hasWaited = now - began >= timeoutMicros;
        Mutants.Swap(Mutant.SilentBeforeItsTerm, ref hasWaited, true);
        if (Array.Exists(row.InSync, s => IsReporting(now, s)) || Array.Exists(row.Eligible, s => IsReporting(now, s)))
            _reportedAt = now;
        bool givesUp = GivesUp(now, row);
        if (!row.Primary.IsNone && !givesUp)
        {
            if (IsReporting(now, row.Primary))
                _suspectedAt = Instant.Never;
            if (!hasWaited || IsReporting(now, row.Primary))
                return null;
            bool isMissed =
                Array.Exists(row.InSync, s => SuspectsPrimary(now, s)) || Array.Exists(row.Eligible, s => SuspectsPrimary(now, s));
            Mutants.Swap(Mutant.OneWordIsEnough, ref isMissed, true);
            if (!isMissed)
                return Vacancy(now, row);
        }
        var candidate = Best(now, row, row.InSync);
        if (candidate.IsNone && hasWaited && !Array.Exists(row.InSync, s => IsReporting(now, s)))
            candidate = Best(now, row, row.Eligible);
        if (candidate.IsNone)
            return Vacancy(now, row);
        _suspectedAt = Math.Min(_suspectedAt, now);
        if (row.Mode == ReplicationMode.Async && AwaitsReports(now, row))
            return null;
        var silent = row.InSync.Where(s => !IsReporting(now, s) || (givesUp && s == row.Primary)).ToArray();
        return new ViewRequest(ViewRequestKind.Elect, Of: candidate)
        {
            Term = row.Term,
            Version = row.Version,
            Silent = silent,
        };
    }

    /// <summary>
    /// Returns whether to wait for newer reports. A backup that still heard the primary may have received more since its report and have
    /// the longest log. The wait is limited, because that backup may be the only one that can reach the primary (§7).
    /// </summary>
    private bool AwaitsReports(long now, View row)
    {
        bool awaits =
            now - _suspectedAt < timeoutMicros
            && Array.Exists(row.InSync, s => s != row.Primary && IsReporting(now, s) && !SuspectsPrimary(now, s));
        Mutants.Swap(Mutant.ElectsByOldReports, ref awaits, false);
        return awaits;
    }

    /// <summary>Returns whether the primary reported, in its current term, that it cannot commit. This needs no confirmation.</summary>
    private bool GivesUp(long now, View row) => SuspectsPrimary(now, row.Primary) && ReportOf(row.Primary)!.Value.Report.Term == row.Term;

    /// <summary>
    /// Proposes a view without a primary if every replica with all committed entries has long been silent and no learner hears the primary.
    /// Only then may an operator accept a loss (§6.4).
    /// </summary>
    private ViewRequest? Vacancy(long now, View row)
    {
        if (row.Primary.IsNone || now - Math.Max(began, _reportedAt) < VacantAfter * timeoutMicros)
            return null;
        if (Array.Exists(row.Learners, s => IsReporting(now, s) && !SuspectsPrimary(now, s)))
            return null;
        return new ViewRequest(ViewRequestKind.Elect)
        {
            Term = row.Term,
            Version = row.Version,
            Silent = [.. row.InSync, .. row.Eligible],
        };
    }

    /// <summary>Returns the reporting learner with the most up-to-date log, or none if no reporting learner has any entries.</summary>
    public ReplicaIncarnation MinBehind(long now, View row)
    {
        var best = ReplicaIncarnation.None;
        ViewRequest? bestReport = null;
        foreach (var incarnation in row.Learners)
            if (
                IsReporting(now, incarnation)
                && ReportOf(incarnation)!.Value.Report is { LastTerm: > 0 } report
                && (bestReport is null || IsLonger(report, bestReport))
            )
            {
                best = incarnation;
                bestReport = report;
            }
        return best;
    }

    /// <summary>Chooses a successor. In synchronous mode any will do; in asynchronous mode the longest log loses least (§7).</summary>
    private ReplicaIncarnation Best(long now, View row, ReplicaIncarnation[] of)
    {
        var best = ReplicaIncarnation.None;
        ViewRequest? bestReport = null;
        var heard = Array.FindAll(of, s => s != row.Primary && IsReporting(now, s));
        for (int i = 0; i < heard.Length; i++)
        {
            var incarnation = heard[(i + rotation) % heard.Length];
            var report = ReportOf(incarnation)!.Value.Report;
            if (bestReport is not null && (row.Mode == ReplicationMode.Sync || !IsLonger(report, bestReport)))
                continue;
            best = incarnation;
            bestReport = report;
        }
        return best;
    }

    private static bool IsLonger(ViewRequest a, ViewRequest b) => a.LastTerm != b.LastTerm ? a.LastTerm > b.LastTerm : a.Last > b.Last;

    private bool IsReporting(long now, ReplicaIncarnation incarnation) =>
        ReportOf(incarnation) is { } heard && now - heard.At < timeoutMicros;

    private bool SuspectsPrimary(long now, ReplicaIncarnation incarnation) =>
        IsReporting(now, incarnation) && !ReportOf(incarnation)!.Value.Report.Well;

    private (long At, ViewRequest Report)? ReportOf(ReplicaIncarnation incarnation)
    {
        foreach (var heard in _reports)
            if (heard.Report.By == incarnation)
                return heard;
        return null;
    }
}
