namespace Quorate;

/// <summary>Configures a scheduled job.</summary>
public sealed class QuorateJobOptions
{
    /// <summary>
    /// Gets or sets the name that identifies the job in its scope. The default is the name of the job's class. The name has 1 to 200
    /// bytes in UTF-8, and no control characters.
    /// </summary>
    public string Name { get; set; } = "";

    /// <summary>Gets or sets the time zone of the schedule. The default is UTC.</summary>
    public TimeZoneInfo TimeZone { get; set; } = TimeZoneInfo.Utc;

    /// <summary>Gets or sets what happens to occurrences that could not be enqueued within a minute. By default, the latest one runs.</summary>
    public MissedOccurrences Missed { get; set; }

    /// <summary>Gets or sets what happens if an occurrence is due while an earlier one has not finished. By default, it waits.</summary>
    public JobOverlap Overlap { get; set; }

    /// <summary>Gets or sets the number of failed attempts after which an occurrence becomes a dead letter. The default is 5.</summary>
    public int MaxAttempts { get; set; } = 5;

    /// <summary>Gets or sets the delay before the second attempt. It doubles for each further one. The default is 5 seconds.</summary>
    /// <remarks>The cluster measures this delay, so a fake <see cref="TimeProvider"/> drives it only in an in-memory cluster.</remarks>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets or sets the time, up to 30 days, after which an attempt is canceled and fails. By default, there is no limit.</summary>
    public TimeSpan Timeout { get; set; } = System.Threading.Timeout.InfiniteTimeSpan;
}

/// <summary>Specifies what happens to occurrences that are more than a minute late, as after an outage.</summary>
public enum MissedOccurrences
{
    /// <summary>Only the latest of them runs, unless a newer occurrence is due.</summary>
    RunLatest,

    /// <summary>All of them run, oldest first.</summary>
    RunAll,

    /// <summary>None of them runs.</summary>
    Skip,
}

/// <summary>Specifies what happens to an occurrence while an earlier one of the same job has not finished.</summary>
public enum JobOverlap
{
    /// <summary>It waits in the job's queue. One attempt runs at a time in the cluster.</summary>
    Wait,

    /// <summary>It is skipped. One attempt runs at a time in the cluster.</summary>
    Skip,

    /// <summary>It starts at once. Each instance runs up to eight attempts of the job at a time.</summary>
    Allow,
}
