using Quorate.Jobs;

namespace Quorate;

/// <summary>Enqueues one-off jobs, and lists and manages all jobs of one scope. The caller need not have registered them.</summary>
/// <remarks>A new object manages the unscoped jobs. The one in the service provider manages those of the application's scope.</remarks>
/// <param name="client">The client.</param>
/// <param name="time">The clock for delays and manual runs, or <see langword="null"/> for the system clock.</param>
public sealed class QuorateJobs(QuorateClient client, TimeProvider? time = null)
{
    /// <summary>The name of the jobs' <c>ActivitySource</c> and <c>Meter</c>, for OpenTelemetry's <c>AddSource</c> and <c>AddMeter</c>.</summary>
    public const string TelemetryName = "Quorate.Jobs";

    /// <summary>Gets the scope, or <see langword="null"/> for the unscoped jobs.</summary>
    public string? Scope => Store.Scope;

    internal JobStore Store { get; private init; } = new(client ?? throw new ArgumentNullException(nameof(client)), scope: null);

    internal TimeProvider Time { get; } = time ?? TimeProvider.System;

    private OneOffProducer Producer => field ??= new(Store, Time);

    /// <summary>Returns an object that manages the jobs of another scope.</summary>
    /// <param name="scope">The scope, or <see langword="null"/> for the unscoped jobs.</param>
    /// <exception cref="ArgumentException">The name is not valid for a scope.</exception>
    public QuorateJobs InScope(string? scope) =>
        new(Store.Client, Time) { Store = new(Store.Client, scope is null ? null : JobScope.Check(scope)) };

    /// <summary>Enqueues a one-off job, which runs at least once, as soon as an instance is free.</summary>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The id by which the job can be canceled.</returns>
    /// <exception cref="QuorateOutcomeUnknownException">The job may exist. Only <c>TryEnqueueAsync</c> is safe to repeat.</exception>
    public Task<string> EnqueueAsync<TArguments>(TArguments arguments, CancellationToken cancellationToken = default)
        where TArguments : IQuorateJobArguments => EnqueueAsync(arguments, TimeSpan.Zero, cancellationToken);

    /// <summary>Enqueues a one-off job that runs after a delay or at a time.</summary>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="due">A <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The id by which the job can be canceled.</returns>
    /// <exception cref="QuorateOutcomeUnknownException">The job may exist. Only <c>TryEnqueueAsync</c> is safe to repeat.</exception>
    public Task<string> EnqueueAsync<TArguments>(TArguments arguments, QuorateJobTime due, CancellationToken cancellationToken = default)
        where TArguments : IQuorateJobArguments =>
        Store.Client.TransactAsync((transaction, token) => EnqueueAsync(transaction, arguments, due, token), cancellationToken);

    /// <summary>Enqueues a one-off job if the transaction commits.</summary>
    /// <param name="transaction">A transaction of the same client, in any group.</param>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The job's id. Each run of the callback gets a new one, so return it from the callback or store it in the transaction.</returns>
    public Task<string> EnqueueAsync<TArguments>(
        QuorateTransaction transaction,
        TArguments arguments,
        CancellationToken cancellationToken = default
    )
        where TArguments : IQuorateJobArguments => EnqueueAsync(transaction, arguments, TimeSpan.Zero, cancellationToken);

    /// <summary>Enqueues a one-off job that runs after a delay or at a time, if the transaction commits.</summary>
    /// <param name="transaction">A transaction of the same client, in any group.</param>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="due">A <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The job's id. Each run of the callback gets a new one, so return it from the callback or store it in the transaction.</returns>
    public Task<string> EnqueueAsync<TArguments>(
        QuorateTransaction transaction,
        TArguments arguments,
        QuorateJobTime due,
        CancellationToken cancellationToken = default
    )
        where TArguments : IQuorateJobArguments => Producer.AddAsync(transaction, arguments, due, cancellationToken);

    /// <summary>Enqueues a one-off job with an id of your choice, unless the id is taken. You can repeat the call after an error.</summary>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="due">A <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if a job with this id is unfinished, or was enqueued in the last ten minutes and not canceled.</returns>
    public Task<bool> TryEnqueueAsync<TArguments>(
        string id,
        TArguments arguments,
        QuorateJobTime due = default,
        CancellationToken cancellationToken = default
    )
        where TArguments : IQuorateJobArguments =>
        Store.Client.TransactAsync((transaction, token) => TryEnqueueAsync(transaction, id, arguments, due, token), cancellationToken);

    /// <summary>Enqueues a one-off job with an id of your choice if the transaction commits, unless the id is taken.</summary>
    /// <param name="transaction">A transaction of the same client, in any group.</param>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="due">A <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if a job with this id is unfinished, or was enqueued in the last ten minutes and not canceled.</returns>
    public Task<bool> TryEnqueueAsync<TArguments>(
        QuorateTransaction transaction,
        string id,
        TArguments arguments,
        QuorateJobTime due = default,
        CancellationToken cancellationToken = default
    )
        where TArguments : IQuorateJobArguments => Producer.TryAddAsync(transaction, id, arguments, due, cancellationToken);

    /// <summary>Cancels a one-off job that is waiting or is a dead letter. A running job is not affected, and is retried if it fails.</summary>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if no further attempt will start; <see langword="false"/> if the job is running or does not exist.</returns>
    public Task<bool> CancelAsync(string id, CancellationToken cancellationToken = default) =>
        Store.Client.TransactAsync((transaction, token) => CancelAsync(transaction, id, token), cancellationToken);

    /// <summary>Cancels a one-off job that is waiting or is a dead letter, if the transaction commits.</summary>
    /// <param name="transaction">A transaction of the same client, in any group.</param>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if no further attempt will start; <see langword="false"/> if the job is running or does not exist.</returns>
    public Task<bool> CancelAsync(QuorateTransaction transaction, string id, CancellationToken cancellationToken = default) =>
        Producer.CancelAsync(transaction, id, stops: false, cancellationToken);

    /// <summary>Cancels a one-off job in any state. If it is running, its token is canceled, and it is not retried.</summary>
    /// <remarks>The call does not wait for the attempt to end.</remarks>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if no further attempt will start; <see langword="false"/> if the job does not exist.</returns>
    public Task<bool> StopAsync(string id, CancellationToken cancellationToken = default) =>
        Store.Client.TransactAsync((transaction, token) => StopAsync(transaction, id, token), cancellationToken);

    /// <summary>Cancels a one-off job in any state, if the transaction commits. If it is running, its token is then canceled.</summary>
    /// <param name="transaction">A transaction of the same client, in any group.</param>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if no further attempt will start; <see langword="false"/> if the job does not exist.</returns>
    public Task<bool> StopAsync(QuorateTransaction transaction, string id, CancellationToken cancellationToken = default) =>
        Producer.CancelAsync(transaction, id, stops: true, cancellationToken);

    /// <summary>Enqueues a one-off job with an id of your choice, and stops any job that has this id.</summary>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="due">A <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if a job was replaced. The new job is enqueued in either case.</returns>
    /// <exception cref="QuorateOutcomeUnknownException">The new job may exist. If you repeat the call after it has run, it runs again.</exception>
    public Task<bool> ReplaceAsync<TArguments>(
        string id,
        TArguments arguments,
        QuorateJobTime due = default,
        CancellationToken cancellationToken = default
    )
        where TArguments : IQuorateJobArguments =>
        Store.Client.TransactAsync((transaction, token) => ReplaceAsync(transaction, id, arguments, due, token), cancellationToken);

    /// <summary>Enqueues a one-off job with an id of your choice, and stops any job that has this id, if the transaction commits.</summary>
    /// <param name="transaction">A transaction of the same client, in any group.</param>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="arguments">The arguments, whose type selects the handler. They are serialized like the values of a map.</param>
    /// <param name="due">A <see cref="TimeSpan"/> or a <see cref="DateTimeOffset"/>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if a job was replaced. The new job is enqueued in either case.</returns>
    public Task<bool> ReplaceAsync<TArguments>(
        QuorateTransaction transaction,
        string id,
        TArguments arguments,
        QuorateJobTime due = default,
        CancellationToken cancellationToken = default
    )
        where TArguments : IQuorateJobArguments => Producer.ReplaceAsync(transaction, id, arguments, due, cancellationToken);

    /// <summary>Gets the status of a one-off job.</summary>
    /// <remarks>For a job that has failed, the call searches the dead letters and the queue of its type.</remarks>
    /// <param name="id">The job's id, which is unique in the scope. It has 1 to 200 bytes in UTF-8, and no control characters.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The status, or <see langword="null"/> if the job has finished, was canceled or never existed.</returns>
    public Task<QuorateJobStatus?> GetStatusAsync(string id, CancellationToken cancellationToken = default) =>
        OneOffStatus.ReadAsync(Store, id, cancellationToken);

    /// <summary>Lists the jobs of this scope, sorted by name.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public Task<IReadOnlyList<QuorateJobInfo>> ListAsync(CancellationToken cancellationToken = default) =>
        JobListing.ReadAsync(Store, cancellationToken);

    /// <summary>Lists all jobs that the user may read: first the unscoped ones, and then those of each scope.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public async Task<IReadOnlyList<QuorateJobInfo>> ListAllAsync(CancellationToken cancellationToken = default)
    {
        var scopes = new HashSet<string>();
        var scoped = new List<QuorateJobInfo>();
        await foreach (
            var map in Store
                .Client.ListPrimitivesAsync(JobStore.ScopePrefix, QuoratePrimitiveKind.Map, cancellationToken)
                .ConfigureAwait(false)
        )
            if (JobStore.ScopeOf(map.Name) is { } scope && scopes.Add(scope))
                scoped.AddRange(await InScope(scope).ListAsync(cancellationToken).ConfigureAwait(false));
        try
        {
            return [.. await InScope(null).ListAsync(cancellationToken).ConfigureAwait(false), .. scoped];
        }
        catch (QuorateNotAllowedException) when (scoped.Count > 0)
        {
            return scoped;
        }
    }

    /// <summary>Enqueues one run of a job, even if the job is paused.</summary>
    /// <param name="name">The name of the job.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the job does not exist.</returns>
    /// <exception cref="ArgumentException">It is a one-off job, which needs arguments.</exception>
    public Task<bool> TriggerAsync(string name, CancellationToken cancellationToken = default) =>
        ChangeAsync(
            "run",
            name,
            (transaction, store, _) => store.Enqueue(transaction, name, new Occurrence(Time.GetUtcNow(), IsManual: true)),
            changeOneOff: null,
            cancellationToken
        );

    /// <summary>Skips a job's occurrences until it is resumed. Those that are already enqueued still run.</summary>
    /// <remarks>One-off jobs are not skipped. They wait until their name is resumed.</remarks>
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
    /// <remarks>If no scheduled job has the name, this stops all one-off jobs that have it.</remarks>
    /// <param name="name">The name of the job.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the job does not exist.</returns>
    public async Task<bool> RemoveAsync(string name, CancellationToken cancellationToken = default)
    {
        if (!JobDefinition.IsName(name))
            return false;
        bool isOneOff =
            !await Store.Schedules.ContainsKeyAsync(name, cancellationToken).ConfigureAwait(false)
            && await Store.OneOffNames.ContainsKeyAsync(name, cancellationToken).ConfigureAwait(false);
        if (isOneOff)
            await Store.OneOff(name).RemoveAsync(cancellationToken).ConfigureAwait(false);
        await Store
            .Client.DeletePrimitiveAsync(QuoratePrimitiveKind.WorkQueue, Store.QueueOf(name).Name, cancellationToken)
            .ConfigureAwait(false);
        return await Store.Client.TransactAsync(RemoveRecordsAsync, cancellationToken).ConfigureAwait(false);

        async Task<bool> RemoveRecordsAsync(QuorateTransaction transaction, CancellationToken token)
        {
            bool exists = await transaction.GetAsync(Store.Schedules, name, token).ConfigureAwait(false) is not null;
            transaction.Remove(Store.Schedules, name);
            transaction.Remove(Store.Runs, name);
            Store.Audit(transaction, "remove", name);
            return exists || isOneOff;
        }
    }

    /// <inheritdoc cref="OneOffProducer.EditAsync"/>
    internal Task<bool> EditAsync(string id, byte[]? arguments, TimeSpan? delay, CancellationToken cancellationToken = default) =>
        Store.Client.TransactAsync((transaction, token) => Producer.EditAsync(transaction, id, arguments, delay, token), cancellationToken);

    private Task<bool> SetPausedAsync(string name, bool isPaused, CancellationToken cancellationToken) =>
        ChangeAsync(
            isPaused ? "pause" : "resume",
            name,
            (transaction, store, record) => transaction.Set(store.Schedules, name, JobJson.Write(record with { IsPaused = isPaused })),
            transaction =>
            {
                if (isPaused)
                    transaction.Set(Store.Paused, name, []);
                else
                    transaction.Remove(Store.Paused, name);
            },
            cancellationToken
        );

    private Task<bool> ChangeAsync(
        string action,
        string name,
        Action<QuorateTransaction, JobStore, ScheduleRecord> change,
        Action<QuorateTransaction>? changeOneOff,
        CancellationToken cancellationToken
    )
    {
        return Store.Client.TransactAsync(ChangeWhereItRunsAsync, cancellationToken);

        async Task<bool> ChangeWhereItRunsAsync(QuorateTransaction transaction, CancellationToken token)
        {
            if (!JobDefinition.IsName(name))
                return false;
            bool isWaiting = Scope is not null && await transaction.GetAsync(Store.Waiting, name, token).ConfigureAwait(false) is not null;
            bool isScheduled = await ChangeInAsync(isWaiting ? InScope(null).Store : Store, transaction, token).ConfigureAwait(false);

            // The read is direct, because every enqueued job changes the entry and would cause a conflict.
            if (!await Store.OneOffNames.ContainsKeyAsync(name, token).ConfigureAwait(false))
                return isScheduled;
            if (changeOneOff is null)
                return isScheduled
                    ? true
                    : throw new ArgumentException(
                        $"Cannot {action} the one-off job {name} without arguments. Enqueue it from the application."
                    );
            changeOneOff(transaction);
            Store.Audit(transaction, action, name);
            return true;
        }

        async Task<bool> ChangeInAsync(JobStore store, QuorateTransaction transaction, CancellationToken token)
        {
            if (await transaction.GetAsync(store.Schedules, name, token).ConfigureAwait(false) is not { } entry)
                return false;
            var record = JobJson.TryRead<ScheduleRecord>(entry.Value)
                ?? throw new QuorateException(
                    $"Cannot {action} the job {name}: its entry in {store.Schedules.Name} is unreadable. Remove the job."
                );
            if (
                store.Scope is null
                && record.MovedTo is { } scope
                && !(await RunningInstances.ReadAsync(store, token).ConfigureAwait(false)).With(name).Any()
            )
                return await ChangeInAsync(InScope(scope).Store, transaction, token).ConfigureAwait(false);
            change(transaction, store, record with { MovedTo = null });
            store.Audit(transaction, action, name);
            return true;
        }
    }
}

/// <summary>Describes a scheduled job, or the one-off jobs of one name.</summary>
/// <param name="Name">The name of the job.</param>
/// <param name="Schedule">The cron expression. It is <c>@never</c> for one-off jobs.</param>
/// <param name="TimeZone">The id of the schedule's time zone.</param>
public sealed record QuorateJobInfo(string Name, string Schedule, string TimeZone)
{
    /// <summary>Gets the job's scope, or <see langword="null"/> if it has none.</summary>
    public string? Scope { get; init; }

    /// <summary>Gets the scope that continues this unscoped job. Running, pausing and resuming the job apply there.</summary>
    public string? MovedTo { get; init; }

    /// <summary>Gets the number of running instances that have the job. Without one, the job does not run.</summary>
    public int Instances { get; init; }

    /// <summary>Gets up to ten attempts, beginning with <see cref="LastRun"/>. The errors of the others are cut to 200 characters.</summary>
    public IReadOnlyList<QuorateJobRun> RecentRuns { get; init; } = [];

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

    /// <summary>Gets how many of the <see cref="Pending"/> one-off jobs have not yet entered the queue.</summary>
    public long Delayed { get; init; }

    /// <summary>Gets a value indicating whether these are one-off jobs.</summary>
    public bool IsOneOff => ArgumentsMapName is not null;

    /// <summary>Gets the name of the map from the id of each unfinished one-off job to its arguments. Do not change that map.</summary>
    public string? ArgumentsMapName { get; init; }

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
