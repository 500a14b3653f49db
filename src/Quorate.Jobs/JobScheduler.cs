using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>
/// Enqueues the occurrences of one job. Every instance tries. One transaction both enqueues an occurrence and advances the stored time past
/// it, so exactly one succeeds, whichever responses are lost.
/// </summary>
/// <param name="move">Continues the job's unscoped state, or is null.</param>
internal sealed class JobScheduler(JobDefinition job, JobInstance instance, JobClock clock, ScopeMove? move, DateTimeOffset startedAt)
{
    /// <summary>Timers do not follow changes of the clock, and the record may have been removed.</summary>
    private static readonly TimeSpan s_maxSleep = TimeSpan.FromSeconds(30);

    /// <summary>An instance of release 0.3.0 with a fast clock enqueues its occurrences again after each rewind.</summary>
    private static readonly TimeSpan s_rewindInterval = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_undecidedInterval = TimeSpan.FromMilliseconds(250);

    private readonly Stopwatch _sinceRewind = new();

    /// <summary>The start of this instance, until it has seen the job's record.</summary>
    private DateTimeOffset? _firstSince = startedAt;

    /// <summary>Enqueues what is due, and sleeps until the next occurrence.</summary>
    public async Task StepAsync(CancellationToken stopping)
    {
        var changed = instance.WakeupOf(job).Next;
        var until = clock.Local.GetUtcNow() + s_maxSleep;
        bool schedules =
            instance.IsCurrent(job) && instance.MayRun(job) && (move is null || await move.IsReadyAsync(stopping).ConfigureAwait(false));
        if (schedules && await AdvanceAsync(stopping).ConfigureAwait(false) - clock.Correction is { } next && next < until)
            until = next;
        instance.Problems.Recovered(this);
        var sleep = TimeSpan.FromMilliseconds(Math.Ceiling((until - clock.Local.GetUtcNow()).TotalMilliseconds));
        if (sleep <= TimeSpan.Zero)
            return;
        var woken = TimeLimit.WaitAsync(changed, sleep < s_maxSleep ? sleep : s_maxSleep, stopping, clock.Local);
        if (clock.Local.GetUtcNow() < until) // a test may have advanced its clock before the timer existed
            await woken.ConfigureAwait(false);
    }

    /// <returns>The time of the next step.</returns>
    private async Task<DateTimeOffset?> AdvanceAsync(CancellationToken stopping)
    {
        using var deadline = new TimeLimit(JobStore.CallTimeout, stopping);
        var trial = new StepAccess(job.Name, transaction: null);
        var step = await AdvanceAsync(trial, deadline.Token).ConfigureAwait(false);
        if (trial.HasWrites)
            step = await (
                move?.TransactAsync(AdvanceAsync, deadline.Token) ?? instance.Store.Client.TransactAsync(AdvanceAsync, deadline.Token)
            ).ConfigureAwait(false);
        _firstSince = null;
        Report(step);
        if (step.IsMoved)
            await move!.MoveOccurrencesAsync(stopping).ConfigureAwait(false);
        if (step.Unidentified?.DecidedUntil(step.Now) < step.Now)
            await Task.Delay(s_undecidedInterval, stopping).ConfigureAwait(false);
        return ClockRepair.IsAhead(step.Record, step.Now) ? job.Schedule.NextAfter(step.Now) : step.Record.NextRun;
    }

    private Task<Step> AdvanceAsync(QuorateTransaction transaction, CancellationToken cancellationToken) =>
        AdvanceAsync(new StepAccess(job.Name, transaction), cancellationToken);

    private async Task<Step> AdvanceAsync(StepAccess access, CancellationToken cancellationToken)
    {
        byte[]? entry = await access.ReadAsync(instance.Store.Schedules, cancellationToken).ConfigureAwait(false);
        var stored = JobJson.TryRead<ScheduleRecord>(entry);
        var (unscoped, unidentified) = move is null
            ? default
            : await move.ReadAsync(access, stored, cancellationToken).ConfigureAwait(false);
        var previous = ScopeMove.Merge(stored, unscoped);
        var time = await clock
            .ReadAsync(previous is not null && ClockRepair.IsAhead(previous, clock.Now), cancellationToken)
            .ConfigureAwait(false);

        var adopted = ClockRepair.SkipFalsePast(Adopt(previous, time), job.Schedule, time);
        var rewound =
            _sinceRewind.IsRunning && _sinceRewind.Elapsed < s_rewindInterval ? adopted : ClockRepair.Rewind(adopted, job.Schedule, time);
        var record = await EnqueueDueAsync(access, rewound, unidentified, time.Now, cancellationToken).ConfigureAwait(false);
        record = record with { NextRun = job.Schedule.NextAfter(record.HandledUntil), MovedTo = null };
        if (record != stored)
            access.Set(instance.Store.Schedules, record = record with { Owner = instance.OwnerOf(job) });
        if (unscoped is not null)
            move!.Write(access, unscoped, record);
        if (move is not null && (move.HasWaited || _firstSince is not null))
            await move.EndWaitAsync(access, cancellationToken).ConfigureAwait(false);
        return new(
            record,
            unidentified,
            time.Now,
            IsMoved: unscoped is not null,
            IsRewound: rewound != adopted,
            WasUnreadable: entry is not null && stored is null
        );
    }

    /// <summary>
    /// A new schedule applies from its takeover, or from the first occurrence that the previous one missed, so that an occurrence of both is
    /// not lost between them. It never applies at a time that the previous one has handled.
    /// </summary>
    private ScheduleRecord Adopt(ScheduleRecord? previous, ClockReading time)
    {
        if (previous?.Schedule == job.Schedule.Text)
            return previous;
        var since = _firstSince < time.Now && clock.Correction == TimeSpan.Zero && move?.HasWaited != true ? _firstSince.Value : time.Now;
        if (previous is null)
            return new(job.Schedule.Text, since, null, false)
            {
                CreatedAt = time.ClusterTime > time.Now + JobClock.Tolerance ? time.ClusterTime : null,
            };
        if (previous.NextRun is { } missed && missed <= since)
            since = missed > previous.HandledUntil ? missed.AddTicks(-1) : missed;
        return previous.HandledAtLeast(since) with { Schedule = job.Schedule.Text };
    }

    private async Task<ScheduleRecord> EnqueueDueAsync(
        StepAccess access,
        ScheduleRecord record,
        UnidentifiedJob? unidentified,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        now = unidentified?.DecidedUntil(now) ?? now;
        if (job.Schedule.NextAfter(record.HandledUntil) is not { } next || next > now)
            return record;
        var (due, handled) = job.Schedule.Select(record.HandledUntil, now, job.Options.Missed);
        var queue = instance.Store.QueueOf(job.Name);
        int count =
            record.IsPaused ? 0
            : job.Options.Overlap != JobOverlap.Skip ? due.Count
            : await queue.CountAsync(cancellationToken).ConfigureAwait(false) == 0 ? 1
            : 0;
        foreach (var time in due.Where(time => unidentified?.Takes(time) != true).TakeLast(count))
            access.Add(instance.Store, new Occurrence(time, IsManual: false));
        var resumed = due.Count > 0 ? due[0] : handled;
        return record with { HandledUntil = handled, LastGap = next < resumed ? new(record.HandledUntil, resumed) : record.LastGap };
    }

    private void Report(Step step)
    {
        move?.Report(step.Unidentified, step.Record.NextRun);
        if (step.WasUnreadable)
            instance.Logger.LogWarning(
                "The entry {Job} of the map {Map} was unreadable, so the job's schedule starts over.",
                job.Name,
                instance.Store.Schedules.Name
            );
        if (step.IsRewound)
        {
            _sinceRewind.Restart();
            instance.Logger.LogWarning(
                "A fast clock had scheduled the job {Job} up to {Time:u}. The job continues from the present.",
                job.Name,
                step.Record.RewoundFrom
            );
        }
        instance.Problems.Set(
            this,
            "ahead",
            ClockRepair.IsAhead(step.Record, step.Now)
                ? $"The job {job.Name} has been scheduled into the future, so this clock is slow or another was fast. Check the clocks."
                : null
        );
    }

    private sealed record Step(
        ScheduleRecord Record,
        UnidentifiedJob? Unidentified,
        DateTimeOffset Now,
        bool IsMoved,
        bool IsRewound,
        bool WasUnreadable
    );
}
