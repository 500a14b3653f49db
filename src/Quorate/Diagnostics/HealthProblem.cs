namespace Quorate.Hosting;

/// <summary>What can be wrong with a cluster. Each kind needs a row in <see cref="Http.Overview.AdviceTable"/>.</summary>
internal enum ProblemKind
{
    Removed,
    Forming,
    HistoryConflict,
    TwoClusters,
    DataLost,
    NoQuorum,
    NotServing,
    Restored,
    NotReady,
    Missing,
    Lag,
    WithoutVote,
    Membership,
    StorageLevel,
    Registration,
    RejectedSettings,
    Groups,
    DiskFull,
    DiskLow,
    DiskSlow,
    Damaged,
    Memory,
    Certificate,
    Clock,
    BackupFailed,
    BackupOverdue,
}

/// <summary>A problem that a member has detected.</summary>
/// <param name="Text">The warning in the status, if there is one. No decision depends on it.</param>
/// <param name="Member">The member that has the problem, or 0 if the problem names none.</param>
internal sealed record HealthProblem(ProblemKind Kind, string Text = "", int Member = 0)
{
    /// <summary>Gets whether the text belongs to <see cref="MemberStatus.MembershipWarnings"/>.</summary>
    public bool IsMembershipWarning =>
        Kind is ProblemKind.Membership or ProblemKind.StorageLevel or ProblemKind.Registration or ProblemKind.RejectedSettings;

    /// <summary>Creates a problem for each text that is not null.</summary>
    public static IEnumerable<HealthProblem> Of(ProblemKind kind, IEnumerable<string?> texts) =>
        texts.OfType<string>().Select(text => new HealthProblem(kind, text));
}
