using Quorate.Hosting;
using static Quorate.Http.Overview.ClusterAdvice;
using static Quorate.Http.Overview.ResourceAdvice;

namespace Quorate.Http.Overview;

/// <summary>Gives each kind of problem its advice and headline.</summary>
internal static class AdviceTable
{
    private const string KeepData = "Keep all data directories, and follow the steps below.";
    private const string Wait = "Wait, and do not stop another member.";
    private const string FollowSteps = "Follow the steps below.";
    private const string FreeSpace = "Free space on the disk.";
    private const string CheckBackups = "Check the backup directory and the member's log.";

    /// <summary>Lists the advice, errors first, with the headline of the first one. A healthy cluster has no headline.</summary>
    public static (IReadOnlyList<Advice> Advice, Headline? Headline) Of(StatusSnapshot snapshot)
    {
        var rows = snapshot.Problems.Select(p => Of(p, snapshot)).OrderBy(static row => row.Advice.Level != ClusterSummary.Error).ToList();
        return (rows.ConvertAll(static row => row.Advice), rows.Count > 0 ? rows[0].Headline : null);
    }

    private static (Advice Advice, Headline Headline) Of(HealthProblem p, StatusSnapshot snapshot)
    {
        var s = snapshot.Status;
#pragma warning disable CS8524 // Without a default arm, a kind that has no row fails the build.
        return p.Kind switch
#pragma warning restore CS8524
        {
            ProblemKind.Removed => Row(Removed(s), "Stop it, or add it again."),
            ProblemKind.Forming => Row(Forming(s), "Start all members with the same member list."),
            ProblemKind.HistoryConflict => Row(HistoryConflict(s), KeepData),
            ProblemKind.TwoClusters => Row(Conflict(s), KeepData),
            ProblemKind.DataLost => Row(DataLost(s), KeepData),
            ProblemKind.NoQuorum => Row(NoQuorum(s), "Bring back the missing members."),
            ProblemKind.NotServing => Row(NotServing(s), Wait),
            ProblemKind.Restored => Row(OldLocks(), Wait),
            ProblemKind.NotReady => Row(NotReady(s), Wait),
            ProblemKind.Missing => (Missing(s, s.Members.First(m => m.Id == p.Member)), Headline.OfMissing(s)),
            ProblemKind.Lag => Row(Lag(p.Member), Wait),
            ProblemKind.WithoutVote => Row(WithoutVote(s, p.Member), Wait),
            ProblemKind.Membership => Row(Membership(s), FollowSteps),
            ProblemKind.StorageLevel => Row(OtherLevel(s, p.Text), "Check the storage setting."),
            ProblemKind.Registration => Row(Registration(p.Text), "Correct its configuration or the call of AddQuorate."),
            ProblemKind.RejectedSettings => Row(RejectedSettings(), "Correct or undo the change."),
            ProblemKind.Groups => Row(GroupAdvice.Of(s), FollowSteps),
            ProblemKind.DiskFull => Row(DiskFull(s, p.Text), FreeSpace),
            ProblemKind.DiskLow => (DiskLow(p.Text), new("A disk is nearly full.", FreeSpace)),
            ProblemKind.DiskSlow => (DiskSlow(s, p.Text), new("A disk is slow.", "Stop other programs that use it.")),
            ProblemKind.Damaged => Row(Damaged(s), "Start all members, so that they can repair the log."),
            ProblemKind.Memory => Row(MemoryBudget(snapshot), "Delete data, or raise the budget."),
            ProblemKind.Certificate => (Certificate(p.Text), new("A certificate needs attention.", "Renew it.")),
            ProblemKind.Clock => Row(Clock(p.Text), FollowSteps),
            ProblemKind.BackupFailed => Row(BackupFailed(s, p.Member), CheckBackups),
            ProblemKind.BackupOverdue => Row(BackupOverdue(), CheckBackups),
        };
    }

    /// <summary>Creates a row whose title is short enough to be the headline.</summary>
    private static (Advice, Headline) Row(Advice advice, string nextStep) => (advice, new(advice.Title + ".", nextStep));
}
