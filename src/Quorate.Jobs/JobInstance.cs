using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Registers this instance, follows the others of its scope, and reports those that use a job's name for another job.</summary>
internal sealed class JobInstance(JobStore store, JobDefinition[] jobs, string application, JobProblems problems)
{
    private readonly Dictionary<string, JobOwner> _owners = jobs.ToDictionary(
        static job => job.Name,
        job => JobOwner.Of(application, job.Type)
    );
    private readonly Dictionary<string, ChangeSignal> _wakeups = jobs.ToDictionary(static job => job.Name, static _ => new ChangeSignal());
    private readonly Dictionary<string, ChangeSignal> _refreshes = jobs.ToDictionary(
        static job => job.Name,
        static _ => new ChangeSignal()
    );
    private readonly TaskCompletionSource<long> _number = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether another job has each name. It is empty until the instances were read.</summary>
    private readonly ConcurrentDictionary<string, bool> _collides = new();
    private volatile RunningInstances? _others;

    public JobStore Store => store;

    public JobProblems Problems => problems;

    public ILogger Logger => problems.Logger;

    /// <summary>Gets this instance's number. It survives failures, so that an old release does not become the newest.</summary>
    public Task<long> Number => _number.Task;

    /// <summary>Gets the other instances, or null until this one has registered.</summary>
    public RunningInstances? Others => _others;

    /// <summary>Gets the signal that the instances were first read, or that a job has gained its first or lost its last instance.</summary>
    public ChangeSignal JobsChanged { get; } = new();

    public AttemptGate Gate { get; } = new();

    public bool Has(string job) => _owners.ContainsKey(job);

    public JobOwner OwnerOf(JobDefinition job) => _owners[job.Name];

    /// <summary>Determines whether this instance's schedule applies, because the instance that started last has the same.</summary>
    public bool IsCurrent(JobDefinition job) => IsCurrent(job, _others);

    /// <summary>Returns the signal that a change of the instances concerns a job's scheduler.</summary>
    public ChangeSignal WakeupOf(JobDefinition job) => _wakeups[job.Name];

    /// <summary>Returns the signal that makes a job's monitor read the queue.</summary>
    public ChangeSignal RefreshOf(JobDefinition job) => _refreshes[job.Name];

    public bool IsNewest(JobDefinition job) => IsNewest(job, _others);

    /// <summary>Determines whether this instance may schedule and run a job. At the strict level, no other job may have its name.</summary>
    public bool MayRun(JobDefinition job) => !store.IsStrict || (_collides.TryGetValue(job.Name, out bool collides) && !collides);

    /// <summary>Determines whether an instance of an earlier release can run an occurrence without changing its record.</summary>
    public bool HasUnrecordedAttempts(JobDefinition job) => job.OneOff is null && _others?.HasUnrecordedAttempts(job.Name) == true;

    public async Task WaitUntilMayRunAsync(JobDefinition job, CancellationToken stopping)
    {
        for (var changed = WakeupOf(job).Next; !MayRun(job); changed = WakeupOf(job).Next)
            await changed.WaitAsync(stopping).ConfigureAwait(false);
    }

    /// <summary>
    /// Wakes the schedulers that a change of the instances affects. The newest instance of a job wakes at every change, because a snapshot
    /// can omit an instance that has stored another schedule and stopped.
    /// </summary>
    public void OnChanged(RunningInstances? before, RunningInstances? after, Func<JobDefinition, bool> isAffected)
    {
        foreach (var job in jobs.Where(job => IsNewest(job, _others) || isAffected(job)))
            WakeupOf(job).Raise();
        if (before is null || after is null || !before.Jobs.SetEquals(after.Jobs))
            JobsChanged.Raise();
    }

    /// <param name="stalled">Withdraws the instance without the thread pool, so that the others do not wait for its schedules.</param>
    public async Task RunAsync(CancellationToken stalled, CancellationToken stopping)
    {
        try
        {
            await RegisterAsync(stalled, stopping).ConfigureAwait(false);
        }
        catch (QuorateUnavailableException refusal) when (refusal.IsFull)
        {
            // Queued jobs must run without a registration, because they free the memory that it needs.
            FindCollisions(await RunningInstances.ReadAsync(store, stopping).ConfigureAwait(false));
            throw;
        }
    }

    private async Task RegisterAsync(CancellationToken stalled, CancellationToken stopping)
    {
        if (!Number.IsCompleted)
            _number.SetResult(await store.Numbers.AddAsync(1, stopping).ConfigureAwait(false));
        long number = await Number.ConfigureAwait(false);
        var own = new InstanceRecord(jobs.ToDictionary(static job => job.Name, static job => job.Schedule.Text))
        {
            Owners = _owners,
            RecordsAttempts = true,
        };
        var instances = store.Instances.WithTimeout(JobStore.CallTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stalled, stopping);
        try
        {
            var registration = await instances.RegisterAsync(number, JobJson.Write(own), either.Token).ConfigureAwait(false);
            await using var registered = registration.ConfigureAwait(false);
            using var withdrawal = stalled.Register(() => _ = registration.DisposeAsync().AsTask());
            await FollowAsync(instances, number, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stalled.IsCancellationRequested)
        {
            return; // the next step registers the instance again
        }
    }

    private async Task FollowAsync(QuorateMap<long, byte[]> instances, long number, CancellationToken stopping)
    {
        await foreach (var entries in instances.FollowAsync(stopping).ConfigureAwait(false))
        {
            var before = _others;
            var others = new RunningInstances(entries.Where(entry => entry.Key != number), before);
            others.LogUnreadable(before, instances.Name, Logger);
            FindCollisions(others);
            problems.Recovered(this);
            _others = others;
            OnChanged(before, others, job => IsCurrent(job, before) != IsCurrent(job, others));
            foreach (var job in jobs.Where(IsNewest))
                RefreshOf(job).Raise(); // an instance that is gone may have left dead letters that are not final
        }
    }

    private void FindCollisions(RunningInstances others)
    {
        foreach (var job in jobs)
        {
            var (collision, mayRun) = (CollisionOf(job, others), MayRun(job));
            problems.Set(this, job.Name, collision, LogLevel.Error);
            _collides[job.Name] = collision is not null;
            if (mayRun != MayRun(job))
                WakeupOf(job).Raise();
        }
    }

    private bool IsNewest(JobDefinition job, RunningInstances? others) =>
        others?.With(job.Name).Take(1).All(newest => newest.Instance < Number.Result) == true;

    private bool IsCurrent(JobDefinition job, RunningInstances? others) =>
        IsNewest(job, others) || others?.With(job.Name).First().Schedule == job.Schedule.Text;

    /// <summary>Applications that have chosen one scope may share a job's class.</summary>
    private string? CollisionOf(JobDefinition job, RunningInstances others)
    {
        var own = OwnerOf(job);
        foreach (var (_, schedule, other) in others.With(job.Name))
        {
            if (
                other is null
                || own.IsSameApplication(other, schedule == job.Schedule.Text)
                || (store.Scope is not null && own.IsSameClass(other))
            )
                continue;
            string effect = store.IsStrict ? "this instance neither schedules nor runs the job" : "they run each other's occurrences";
            return $"The job name \"{job.Name}\" is used by both {own} and {other}, so {effect}. "
                + "Give each application its own scope with AddQuorateJobScope.";
        }
        return null;
    }
}
