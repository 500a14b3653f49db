using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>The state of a job's queue.</summary>
/// <param name="Overdue">How long the oldest occurrence that has had no attempt has been due.</param>
internal sealed record JobBacklog(long Pending, long DeadLetters, TimeSpan Overdue);

/// <summary>Reads one job's queue periodically, so that neither metrics nor health checks wait for the cluster.</summary>
internal sealed class JobMonitor(JobDefinition job, JobInstance instance, JobClock clock)
{
    private const int MaxOverdueMinutes = 5;
    private const int MaxItemsRead = 100;
    private const int MaxReasons = 10;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    /// <summary>Each failure requests a refresh, and thousands of one-off jobs can fail in a row.</summary>
    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Skipping is intended, but it would hide a run that hangs. After this time, the first skipped occurrence counts as late.</summary>
    private static readonly TimeSpan s_maxSkipping = TimeSpan.FromHours(1);

    private readonly QuorateWorkQueue<byte[]> _queue = instance.Store.QueueOf(job);
    private readonly ChangeSignal _refresh = instance.RefreshOf(job);
    private readonly DeadLetterReview _review = new(job, instance);

    /// <summary>The reasons for which jobs are postponed, and the tick counts at which those reports expire.</summary>
    private readonly ConcurrentDictionary<string, long> _waiting = new();

    public JobDefinition Job => job;

    /// <summary>Gets the last state that was read, or null before the first.</summary>
    public JobBacklog? Backlog { get; private set; }

    public void Refresh() => _refresh.Raise();

    /// <summary>Reports a problem until the time has passed, or no job is pending.</summary>
    public void ReportWaiting(string reason, TimeSpan time)
    {
        if (_waiting.Count >= MaxReasons && !_waiting.ContainsKey(reason))
            return;
        _waiting[reason] = Environment.TickCount64 + (long)time.TotalMilliseconds;
        instance.Problems.Set(this, reason, reason, LogLevel.Error);
    }

    public async Task StepAsync(CancellationToken stopping)
    {
        var refresh = _refresh.Next;
        var waiting = _waiting.ToArray();
        var backlog = await ReadAsync(stopping).ConfigureAwait(false);
        if (await _review.TryCorrectAsync(backlog.DeadLetters, stopping).ConfigureAwait(false))
            backlog = await ReadAsync(stopping).ConfigureAwait(false);
        var (pending, dead, overdue) = Backlog = backlog;
        foreach (var report in waiting.Where(report => pending == 0 || report.Value < Environment.TickCount64))
            if (_waiting.TryRemove(report))
                instance.Problems.Set(this, report.Key, null);
        instance.Problems.Recovered(this);
        instance.Problems.Set(
            this,
            "dead",
            dead > 0
                ? $"The job {job.Name} has dead letters in the queue {_queue.Name}. Retry or remove them with 'quorate queue dead'."
                : null
        );
        instance.Problems.Set(
            this,
            "overdue",
            overdue.TotalMinutes > MaxOverdueMinutes
                ? $"An occurrence of the job {job.Name} is over {MaxOverdueMinutes} minutes late. An earlier one may be slow or stuck."
                : null
        );
        if (job.OneOff is not null)
            await Task.Delay(s_minInterval, stopping).ConfigureAwait(false);
        await TimeLimit.WaitAsync(refresh, s_interval, stopping).ConfigureAwait(false);
    }

    private async Task<JobBacklog> ReadAsync(CancellationToken stopping)
    {
        using var deadline = new TimeLimit(JobStore.CallTimeout, stopping);
        long pending = await _queue.CountAsync(deadline.Token).ConfigureAwait(false);
        long dead = await _queue.DeadLetters.CountAsync(deadline.Token).ConfigureAwait(false);
        bool mayBeLate = pending > 0;
        if (job.OneOff is not null)
        {
            pending = (await instance.Store.OneOff(job.Name).CountAsync(deadline.Token).ConfigureAwait(false)).PendingWith(dead);
            mayBeLate = mayBeLate && !await instance.Store.Paused.ContainsKeyAsync(job.Name, deadline.Token).ConfigureAwait(false);
        }
        return new(pending, dead, mayBeLate ? await ReadOverdueAsync(deadline.Token).ConfigureAwait(false) : TimeSpan.Zero);
    }

    private async Task<TimeSpan> ReadOverdueAsync(CancellationToken deadline)
    {
        int read = 0;
        await foreach (var item in _queue.ReadAllAsync(deadline).ConfigureAwait(false))
        {
            if (OverdueOf(item) is { Ticks: > 0 } overdue)
                return overdue;
            if (++read == MaxItemsRead)
                break;
        }
        return TimeSpan.Zero;
    }

    private TimeSpan? OverdueOf(WorkItemInfo<byte[]> item)
    {
        if (JobJson.TryRead<Occurrence>(item.Value) is not { ScheduledAt: var scheduled })
            return null;
        if (item.Attempts == 0)
            return clock.Now - scheduled;
        var skipping = job.Options.Overlap == JobOverlap.Skip ? clock.Now - job.Schedule.NextAfter(scheduled) : null;
        return skipping > s_maxSkipping ? skipping : null;
    }
}
