namespace Quorate.Jobs;

/// <summary>
/// An unscoped job of release 0.3.0 with another schedule. It may be another application's, so a scope neither changes it nor waits for its
/// instances to stop. It may also be the same job, so the scope leaves it the occurrences that both schedules have.
/// </summary>
internal sealed class UnidentifiedJob(JobDefinition job, ScheduleRecord record, bool isRunning)
{
    private readonly JobSchedule _schedule = new(
        job.Name,
        record.Schedule.Expression,
        TimeZoneInfo.TryFindSystemTimeZoneById(record.Schedule.TimeZone, out var zone) ? zone : job.Options.TimeZone
    );

    public bool IsRunning => isRunning;

    public bool Takes(DateTimeOffset occurrence) =>
        (isRunning || occurrence <= record.HandledUntil) && _schedule.NextAfter(occurrence.AddTicks(-1)) == occurrence;

    /// <summary>Returns the time up to which the scope can decide. The job's instances may stop before they enqueue what is due now.</summary>
    public DateTimeOffset DecidedUntil(DateTimeOffset now) =>
        isRunning && record.NextRun is { } due && due <= now && now - due < JobSchedule.MissedAfter / 2 ? due.AddTicks(-1) : now;
}
