using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>
/// Enqueues the occurrences of one job. Every instance tries. One transaction both enqueues an occurrence and advances the stored time past
/// it, so exactly one succeeds, whatever the clocks show and whichever responses are lost.
/// </summary>
internal sealed class JobScheduler(JobDefinition job, QuorateJobs jobs, DateTimeOffset startedAt, ILogger logger)
{
    /// <summary>Timers do not follow changes of the clock, and the record may have been removed.</summary>
    private static readonly TimeSpan s_maxSleep = TimeSpan.FromSeconds(30);

    private readonly Channel<bool> _wakeups = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite }
    );
    private volatile bool _isCurrent;
    private bool _hasWarned;

    /// <summary>The start of this instance, until it has seen the job's record.</summary>
    private DateTimeOffset? _firstSince = startedAt;

    public JobDefinition Job => job;

    /// <summary>Sets whether this instance's schedule is the one that applies.</summary>
    public void SetCurrent(bool isCurrent)
    {
        if (_isCurrent == isCurrent)
            return;
        _isCurrent = isCurrent;
        _wakeups.Writer.TryWrite(true);
    }

    /// <summary>Enqueues what is due, and sleeps until the next occurrence.</summary>
    public async Task StepAsync(CancellationToken stopping)
    {
        var until = jobs.Time.GetUtcNow() + s_maxSleep;
        if (_isCurrent && await AdvanceAsync(stopping).ConfigureAwait(false) is { } next && next < until)
            until = next;
        var sleep = TimeSpan.FromMilliseconds(Math.Ceiling((until - jobs.Time.GetUtcNow()).TotalMilliseconds));
        if (sleep <= TimeSpan.Zero)
            return;
        var timer = jobs.Time.CreateTimer(
            _ => _wakeups.Writer.TryWrite(true),
            null,
            sleep < s_maxSleep ? sleep : s_maxSleep,
            Timeout.InfiniteTimeSpan
        );
        await using var disposed = timer.ConfigureAwait(false);
        if (jobs.Time.GetUtcNow() < until) // a test may have advanced its clock before the timer existed
            await _wakeups.Reader.ReadAsync(stopping).ConfigureAwait(false);
    }

    private async Task<DateTimeOffset?> AdvanceAsync(CancellationToken stopping)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        deadline.CancelAfter(JobService.CallTimeout);
        var record = await jobs.Store.Client.TransactAsync(AdvanceAsync, deadline.Token).ConfigureAwait(false);
        _firstSince = null;
        bool isAhead = record.HandledUntil > jobs.Time.GetUtcNow() + JobSchedule.MissedAfter;
        if (isAhead && !_hasWarned)
            logger.LogWarning(
                "The job {Job} has been scheduled up to {Time:u}, so this clock is slow or another was fast. "
                    + "To start over from now, correct the clock and run 'quorate jobs remove'.",
                job.Name,
                record.HandledUntil
            );
        _hasWarned = isAhead;
        return record.NextRun;
    }

    private async Task<ScheduleRecord> AdvanceAsync(QuorateTransaction transaction, CancellationToken cancellationToken)
    {
        var stored = await jobs.Store.ReadAsync(transaction, job.Name, cancellationToken).ConfigureAwait(false);
        var now = jobs.Time.GetUtcNow();
        var record = stored?.Schedule == job.Schedule.Text ? stored : Replace(stored, _firstSince ?? now);
        if (job.Schedule.NextAfter(record.HandledUntil) <= now)
        {
            var (due, handled) = job.Schedule.Select(record.HandledUntil, now, job.Options.Missed);
            if (!record.IsPaused)
                await EnqueueAsync(transaction, due, cancellationToken).ConfigureAwait(false);
            record = record with { HandledUntil = handled };
        }
        record = record with { NextRun = job.Schedule.NextAfter(record.HandledUntil) };
        if (record != stored)
            transaction.Set(jobs.Store.Schedules, job.Name, JobJson.Write(record));
        return record;
    }

    /// <summary>
    /// A new schedule applies from its takeover, or from the first occurrence that the previous one missed, so that an occurrence of both is
    /// not lost between them. It never applies at a time that the previous one has handled.
    /// </summary>
    private ScheduleRecord Replace(ScheduleRecord? previous, DateTimeOffset since)
    {
        if (previous?.NextRun is { } missed && missed <= since)
            since = missed.AddTicks(-1);
        return new(job.Schedule.Text, previous?.HandledUntil > since ? previous.HandledUntil : since, null, previous?.IsPaused ?? false);
    }

    private async Task EnqueueAsync(QuorateTransaction transaction, IEnumerable<DateTimeOffset> due, CancellationToken cancellationToken)
    {
        var queue = jobs.Store.QueueOf(job.Name);
        if (job.Options.Overlap == JobOverlap.Skip)
            due = due.TakeLast(await queue.CountAsync(cancellationToken).ConfigureAwait(false) == 0 ? 1 : 0);
        foreach (var time in due)
            transaction.Add(queue, JobJson.Write(new Occurrence(time, IsManual: false)));
    }
}
