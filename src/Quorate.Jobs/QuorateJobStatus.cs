namespace Quorate;

/// <summary>Specifies the state of an unfinished one-off job.</summary>
public enum QuorateJobState
{
    /// <summary>The job waits for its time, or was postponed because of its arguments.</summary>
    Delayed,

    /// <summary>The job is due, and waits for an instance or for its next attempt.</summary>
    Queued,

    /// <summary>An attempt is running.</summary>
    Running,

    /// <summary>The job has failed too often, and waits for an operator.</summary>
    DeadLetter,
}

/// <summary>Describes an unfinished one-off job.</summary>
/// <param name="Id">The job's id.</param>
/// <param name="Name">The name of the job's type.</param>
/// <param name="State">The state.</param>
/// <param name="DueAt">The time at which the job is or was due.</param>
public sealed record QuorateJobStatus(string Id, string Name, QuorateJobState State, DateTimeOffset DueAt)
{
    /// <summary>Gets the number of attempts that have started, including one that is running.</summary>
    public int Attempts { get; init; }

    /// <summary>Gets the error of the latest failed attempt, or the reason why the job was postponed.</summary>
    public string? LastError { get; init; }
}
