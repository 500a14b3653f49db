using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>
/// Continues an unscoped job in a scope. The scope waits until the job's unscoped instances have stopped. It then advances both records in
/// one transaction, so an unscoped instance that returns, as in a rollback, repeats nothing.
/// </summary>
internal sealed class ScopeMove(JobDefinition job, JobInstance instance, UnscopedInstances unscoped)
{
    /// <summary>A longer wait for unscoped instances is no longer a rolling deployment.</summary>
    private static readonly TimeSpan s_maxWait = TimeSpan.FromMinutes(15);

    /// <summary>This is longer than the scheduler sleeps.</summary>
    private static readonly TimeSpan s_waitingTimeToLive = TimeSpan.FromSeconds(90);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    private readonly QuorateWorkQueue<byte[]> _queue = unscoped.Store.QueueOf(job.Name).WithTimeout(JobStore.CallTimeout);
    private readonly Stopwatch _waiting = new();
    private bool _hasWarned;
    private bool _hasWritten;
    private bool _isReadOnly;

    /// <summary>Gets whether unscoped instances have run the job since this instance started.</summary>
    public bool HasWaited { get; private set; }

    /// <summary>Determines whether the scope may schedule the job. It first waits for an attempt that a stopping instance still runs.</summary>
    public async Task<bool> IsReadyAsync(CancellationToken stopping)
    {
        while (!MustWait())
        {
            if (unscoped.IsForbidden)
                return true;
            var entry = await unscoped.Store.Schedules.WithTimeout(JobStore.CallTimeout).GetAsync(job.Name, stopping).ConfigureAwait(false);
            if (
                OwnRecord(entry?.Value) is not { MovedTo: null }
                || !await HasItemAsync(WorkItemState.Taken, stopping).ConfigureAwait(false)
            )
                return true;
            await Task.Delay(s_pollInterval, stopping).ConfigureAwait(false);
        }
        if (_waiting.IsRunning)
            await instance
                .Store.Waiting.WithTimeout(JobStore.CallTimeout)
                .SetAsync(job.Name, [], s_waitingTimeToLive, stopping)
                .ConfigureAwait(false);
        return false;
    }

    /// <summary>Runs a step of the scheduler. Without the permission to write the unscoped record, the scope only reads it.</summary>
    public async Task<T> TransactAsync<T>(Func<QuorateTransaction, CancellationToken, Task<T>> step, CancellationToken deadline)
    {
        try
        {
            return await instance.Store.Client.TransactAsync(step, deadline).ConfigureAwait(false);
        }
        catch (QuorateNotAllowedException refused) when (!_isReadOnly && _hasWritten)
        {
            if (instance.Store.IsStrict)
                throw new QuorateStrictException(
                    $"The scope {instance.Store.Scope} cannot update the unscoped job {job.Name}, so it would leave its waiting occurrences "
                        + $"behind. Grant the permission, remove that job, or set continuesUnscopedJobs to false. {refused.Message}"
                );
            _isReadOnly = true;
            instance.Logger.LogWarning(
                "The scope {Scope} cannot update the unscoped job {Job}, so its waiting occurrences do not move, and a rollback may repeat "
                    + "others. Grant the permission and restart, or remove that job. {Reason}",
                instance.Store.Scope,
                job.Name,
                refused.Message
            );
            return await instance.Store.Client.TransactAsync(step, deadline).ConfigureAwait(false);
        }
    }

    /// <summary>Reads the unscoped job, if this scope continues it or cannot tell whether it should.</summary>
    public async Task<(ScheduleRecord? Own, UnidentifiedJob? Unidentified)> ReadAsync(
        StepAccess access,
        ScheduleRecord? scoped,
        CancellationToken cancellationToken
    )
    {
        if (unscoped.IsForbidden)
            return default;
        byte[]? entry = await access.ReadAsync(unscoped.Store.Schedules, cancellationToken).ConfigureAwait(false);
        if (OwnRecord(entry) is { } own)
            return (_isReadOnly && own.HandledUntil <= scoped?.HandledUntil ? null : own, null);
        return JobJson.TryRead<ScheduleRecord>(entry) is { Owner: null, MovedTo: null } other
            ? (null, new UnidentifiedJob(job, other, unscoped.Running?.With(job.Name).Any(static one => one.Owner is null) == true))
            : default;
    }

    /// <summary>Selects the record to continue from. That is the unscoped one if an unscoped instance has written it last.</summary>
    public static ScheduleRecord? Merge(ScheduleRecord? scoped, ScheduleRecord? earlier) =>
        earlier is { MovedTo: null } ? earlier.HandledAtLeast(scoped?.HandledUntil ?? default) : scoped;

    public void Write(StepAccess access, ScheduleRecord earlier, ScheduleRecord scoped)
    {
        var copy = scoped with { MovedTo = instance.Store.Scope };
        _hasWritten = copy != earlier && !_isReadOnly;
        if (_hasWritten)
            access.Set(unscoped.Store.Schedules, copy);
    }

    /// <summary>Reports a problem from the first occurrence that is left to an unidentified job until its instances have stopped.</summary>
    public void Report(UnidentifiedJob? other, DateTimeOffset? nextRun)
    {
        if (other is not { IsRunning: true })
            instance.Problems.Set(this, "shared", null);
        else if (nextRun is { } next && other.Takes(next))
            instance.Problems.Set(
                this,
                "shared",
                $"The scope {instance.Store.Scope} skips those occurrences of the job {job.Name} that instances without a scope also have. "
                    + "If they belong to another application, set continuesUnscopedJobs to false."
            );
    }

    /// <summary>Ends the forwarding of operators' actions to the unscoped job.</summary>
    public async Task EndWaitAsync(StepAccess access, CancellationToken cancellationToken)
    {
        if (await access.ReadAsync(instance.Store.Waiting, cancellationToken).ConfigureAwait(false) is not null)
            access.Remove(instance.Store.Waiting);
    }

    /// <summary>Moves the occurrences that are ready into the scope's queue. They keep their ids.</summary>
    public async Task MoveOccurrencesAsync(CancellationToken stopping)
    {
        var target = instance.Store.QueueOf(job.Name).WithTimeout(JobStore.CallTimeout);
        while (!_isReadOnly && !MustWait() && await HasItemAsync(WorkItemState.Ready, stopping).ConfigureAwait(false))
        {
            if (await TryTakeAsync(stopping).ConfigureAwait(false) is not { } item)
                continue;
            await using var returned = item.ConfigureAwait(false);
            byte[] value = JobJson.TryRead<Occurrence>(item.Value) is { } occurrence
                ? JobJson.Write(occurrence with { Id = item.Id })
                : item.Value;
            await target.AddAsync(value, CancellationToken.None).ConfigureAwait(false);
            await item.CompleteAsync(CancellationToken.None).ConfigureAwait(false);
        }
    }

    private bool MustWait()
    {
        if (unscoped.Running is not { } running)
            return !unscoped.IsForbidden;
        if (!running.With(job.Name).Any(other => IsSameJob(other.Schedule, other.Owner)))
        {
            _waiting.Reset();
            instance.Problems.Set(this, "waiting", null);
            return false;
        }
        string text =
            $"The job {job.Name} starts in the scope {instance.Store.Scope} when its instances without a scope have stopped. "
            + "If they belong to another application, set continuesUnscopedJobs to false.";
        if (!_waiting.IsRunning)
            instance.Logger.LogWarning("{Problem}", text);
        _waiting.Start();
        instance.Problems.Set(this, "waiting", _waiting.Elapsed > s_maxWait ? text : null, LogLevel.Error);
        return HasWaited = true;
    }

    /// <summary>A record that another application still uses is never changed.</summary>
    private ScheduleRecord? OwnRecord(byte[]? value) =>
        JobJson.TryRead<ScheduleRecord>(value) is { } record
        && unscoped.Running?.With(job.Name).All(other => IsSameJob(other.Schedule, other.Owner)) == true
        && (record.MovedTo is null ? IsSameJob(record.Schedule, record.Owner) : record.MovedTo == instance.Store.Scope)
            ? record
            : null;

    private bool IsSameJob(ScheduleText schedule, JobOwner? other)
    {
        var own = instance.OwnerOf(job);
        bool hasSameSchedule = schedule == job.Schedule.Text;
        if (unscoped.IsDeclared || (hasSameSchedule && (other is null || own.IsSameClass(other))))
            return true;
        if (other is not null)
            return own.IsSameApplication(other, hasSameSchedule);
        if (!_hasWarned)
            instance.Logger.LogWarning(
                "The unscoped job {Job} has another schedule ({Schedule}) and names no application, so the scope {Scope} does not continue it. "
                    + "Set continuesUnscopedJobs to true if it is this application's job, and otherwise to false.",
                job.Name,
                schedule.Expression,
                instance.Store.Scope
            );
        _hasWarned = true;
        return false;
    }

    private async Task<bool> HasItemAsync(WorkItemState state, CancellationToken stopping)
    {
        await foreach (var item in _queue.ReadAllAsync(stopping).ConfigureAwait(false))
            if (item.State == state)
                return true;
        return false;
    }

    /// <summary>Returns null if another instance took the item first.</summary>
    private async Task<WorkItem<byte[]>?> TryTakeAsync(CancellationToken stopping)
    {
        using var deadline = new TimeLimit(2 * s_pollInterval, stopping);
        try
        {
            return await _queue.TakeAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return null;
        }
    }
}
