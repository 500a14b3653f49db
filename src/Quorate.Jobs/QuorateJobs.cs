using Quorate.Jobs;

namespace Quorate;

/// <summary>Lists and manages the scheduled jobs of a cluster. The caller need not have registered them.</summary>
/// <param name="client">The client.</param>
/// <param name="time">The clock that gives a manual run its time, or <see langword="null"/> for the system clock.</param>
public sealed class QuorateJobs(QuorateClient client, TimeProvider? time = null)
{
    internal JobStore Store { get; } = new(client ?? throw new ArgumentNullException(nameof(client)));

    internal TimeProvider Time { get; } = time ?? TimeProvider.System;

    /// <summary>Lists the jobs, sorted by name.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public async Task<IReadOnlyList<QuorateJobInfo>> ListAsync(CancellationToken cancellationToken = default)
    {
        var jobs = new List<Task<QuorateJobInfo>>();
        await foreach (var entry in Store.Schedules.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            jobs.Add(DescribeAsync(entry, cancellationToken));
        return await Task.WhenAll(jobs).ConfigureAwait(false);
    }

    /// <summary>Enqueues one run of a job, even if the job is paused.</summary>
    /// <param name="name">The name of the job.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the job does not exist.</returns>
    public Task<bool> TriggerAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            name,
            (transaction, _) => transaction.Add(Store.QueueOf(name), JobJson.Write(new Occurrence(Time.GetUtcNow(), IsManual: true))),
            cancellationToken
        );

    /// <summary>Skips a job's occurrences until it is resumed. Those that are already enqueued still run.</summary>
    /// <param name="name">The name of the job.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the job does not exist.</returns>
    public Task<bool> PauseAsync(string name, CancellationToken cancellationToken = default) =>
        SetPausedAsync(name, true, cancellationToken);

    /// <summary>Resumes a paused job with its next occurrence.</summary>
    /// <param name="name">The name of the job.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the job does not exist.</returns>
    public Task<bool> ResumeAsync(string name, CancellationToken cancellationToken = default) =>
        SetPausedAsync(name, false, cancellationToken);

    /// <summary>Removes a job with its history, its queue and its dead letters. An instance that has the job adds it again.</summary>
    /// <param name="name">The name of the job.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the job does not exist.</returns>
    public async Task<bool> RemoveAsync(string name, CancellationToken cancellationToken = default)
    {
        if (!JobDefinition.IsName(name))
            return false;
        await Store
            .Client.DeletePrimitiveAsync(QuoratePrimitiveKind.WorkQueue, Store.QueueOf(name).Name, cancellationToken)
            .ConfigureAwait(false);
        await Store.Runs.RemoveAsync(name, cancellationToken).ConfigureAwait(false);
        return await Store.Schedules.RemoveAsync(name, cancellationToken).ConfigureAwait(false);
    }

    private Task<bool> SetPausedAsync(string name, bool isPaused, CancellationToken cancellationToken) =>
        ChangeAsync(
            name,
            (transaction, record) => transaction.Set(Store.Schedules, name, JobJson.Write(record with { IsPaused = isPaused })),
            cancellationToken
        );

    private Task<bool> ChangeAsync(string name, Action<QuorateTransaction, ScheduleRecord> change, CancellationToken cancellationToken) =>
        Store.Client.TransactAsync(
            async (transaction, token) =>
            {
                if (!JobDefinition.IsName(name) || await Store.ReadAsync(transaction, name, token).ConfigureAwait(false) is not { } record)
                    return false;
                change(transaction, record);
                return true;
            },
            cancellationToken
        );

    private async Task<QuorateJobInfo> DescribeAsync(Entry<string, byte[]> entry, CancellationToken cancellationToken)
    {
        var record = JobJson.Read<ScheduleRecord>(entry.Value);
        var queue = Store.QueueOf(entry.Key);
        var history = await Store.Runs.GetAsync(entry.Key, cancellationToken).ConfigureAwait(false);
        var runs = history is null ? null : JobJson.Read<RunRecord>(history.Value);
        return new(entry.Key, record.Schedule.Expression, record.Schedule.TimeZone)
        {
            IsPaused = record.IsPaused,
            NextRun = record.IsPaused ? null : record.NextRun,
            LastRun = runs?.Last,
            LastFailure = runs?.LastFailure,
            QueueName = queue.Name,
            Pending = await queue.CountAsync(cancellationToken).ConfigureAwait(false),
            DeadLetters = await queue.DeadLetters.CountAsync(cancellationToken).ConfigureAwait(false),
        };
    }
}

/// <summary>Describes a scheduled job.</summary>
/// <param name="Name">The name of the job.</param>
/// <param name="Schedule">The cron expression.</param>
/// <param name="TimeZone">The id of the schedule's time zone.</param>
public sealed record QuorateJobInfo(string Name, string Schedule, string TimeZone)
{
    /// <summary>Gets a value indicating whether the job is paused.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Gets the next occurrence, unless the job is paused or has none. It is in the past while no instance has the job.</summary>
    public DateTimeOffset? NextRun { get; init; }

    /// <summary>Gets the attempt that most recently started or finished.</summary>
    public QuorateJobRun? LastRun { get; init; }

    /// <summary>Gets the most recent attempt that failed with an exception or a timeout.</summary>
    public QuorateJobRun? LastFailure { get; init; }

    /// <summary>Gets the name of the work queue that holds the job's occurrences and dead letters.</summary>
    public string QueueName { get; init; } = "";

    /// <summary>Gets the number of occurrences that are waiting or running.</summary>
    public long Pending { get; init; }

    /// <summary>Gets the number of occurrences that have failed too often.</summary>
    public long DeadLetters { get; init; }
}

/// <summary>Describes one attempt to run a job.</summary>
/// <param name="ScheduledAt">The time of the occurrence.</param>
/// <param name="StartedAt">The start of the attempt.</param>
/// <param name="Attempt">The number of the attempt, starting at 1.</param>
/// <param name="Machine">The name of the machine that ran it.</param>
public sealed record QuorateJobRun(DateTimeOffset ScheduledAt, DateTimeOffset StartedAt, int Attempt, string Machine)
{
    /// <summary>Gets the end of the attempt, or <see langword="null"/> if it is running or was interrupted.</summary>
    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>Gets the type and the message of the exception, or <see langword="null"/> if the attempt has not failed.</summary>
    public string? Error { get; init; }
}
