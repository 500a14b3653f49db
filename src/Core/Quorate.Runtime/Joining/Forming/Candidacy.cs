namespace Quorate.Runtime.Joining;

/// <summary>What an instance without a running member is doing.</summary>
internal enum CandidateState : byte
{
    /// <summary>It knows of no cluster, and takes part in forming one.</summary>
    Forming,

    /// <summary>It waits for a cluster to admit it.</summary>
    Joining,

    /// <summary>It is ready, and joins when the cluster needs it.</summary>
    Standby,

    /// <summary>It can neither join nor form a cluster safely, and may need an operator.</summary>
    Blocked,

    /// <summary>The recovery command has suspended it (joining.md §8).</summary>
    Suspended,
    Stopping,
}

/// <summary>The state of a candidate.</summary>
/// <param name="Activity">The description for the log and the status. No decision depends on it.</param>
internal sealed record Candidacy(CandidateState State, string Activity)
{
    public static Candidacy Searching { get; } = new(CandidateState.Forming, "looking for other instances");

    public static Candidacy Standby { get; } = new(CandidateState.Standby, "standing by, because the cluster has enough members");

    public static Candidacy Suspended { get; } = new(CandidateState.Suspended, "suspended while `quorate recover` is running");

    public static Candidacy Stopping { get; } =
        new(CandidateState.Stopping, "this instance is stopping, and takes no place in the cluster");

    public bool IsStandby => State == CandidateState.Standby;

    public static Candidacy Forming(string activity) => new(CandidateState.Forming, activity);

    public static Candidacy Joining(string activity) => new(CandidateState.Joining, activity);

    public static Candidacy Blocked(string reason) => new(CandidateState.Blocked, reason);
}
