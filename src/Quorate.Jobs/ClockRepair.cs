namespace Quorate.Jobs;

/// <summary>Removes the effects of a wrong clock from a job's stored state.</summary>
internal static class ClockRepair
{
    /// <summary>A single occurrence that was enqueued no earlier than this counts as done, and is not repeated at its time.</summary>
    private static readonly TimeSpan s_maxEarly = TimeSpan.FromHours(1);

    public static bool IsAhead(ScheduleRecord record, DateTimeOffset now) => record.HandledUntil > now + JobClock.Tolerance;

    /// <summary>Determines whether an occurrence is so early that <see cref="Rewind"/> makes the scheduler enqueue it again.</summary>
    /// <remarks>The scheduler may rewind a little later, so that must still hold then.</remarks>
    public static bool IsPremature(Occurrence occurrence, JobSchedule schedule, DateTimeOffset now) =>
        !occurrence.IsManual && BlocksJob(occurrence.ScheduledAt, schedule, now + JobClock.Tolerance);

    /// <summary>Returns from a future that a fast clock has stored. It needs a confirmed time, or a slow clock would repeat the past.</summary>
    public static ScheduleRecord Rewind(ScheduleRecord record, JobSchedule schedule, ClockReading time)
    {
        if (!time.IsConfirmed || !BlocksJob(record.HandledUntil, schedule, time.Now))
            return record;
        var handled = record.LastGap is { } gap && gap.From <= time.Now && time.Now < gap.To ? gap.From : time.Now;
        return record with { HandledUntil = handled, RewoundFrom = record.HandledUntil, LastGap = null };
    }

    /// <summary>
    /// Skips a past that only looks missed, because a slow clock created the job, or because the clocks that confirmed a rewind were all
    /// slow and have now jumped back to the present.
    /// </summary>
    public static ScheduleRecord SkipFalsePast(ScheduleRecord record, JobSchedule schedule, ClockReading time)
    {
        if (record.CreatedAt is { } created && (time.ClusterTime - time.Now)?.Duration() <= JobClock.Tolerance)
            record = (created <= time.Now + JobClock.Tolerance ? record.HandledAtLeast(created) : record) with { CreatedAt = null };
        if (record.RewoundFrom is { } from && from <= time.Now)
            record = (schedule.HasMissed(record.HandledUntil, time.Now) ? record.HandledAtLeast(from) : record) with { RewoundFrom = null };
        return record;
    }

    private static bool BlocksJob(DateTimeOffset handled, JobSchedule schedule, DateTimeOffset now) =>
        handled > now + JobClock.Tolerance && (handled > now + s_maxEarly || schedule.NextAfter(now) < handled);
}
