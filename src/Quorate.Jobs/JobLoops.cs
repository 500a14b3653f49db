using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Creates and runs the background loops of an instance and of each of its jobs.</summary>
internal sealed class JobLoops : IDisposable
{
    private readonly JobInstance _instance;
    private readonly JobClock _clock;
    private readonly JobFailures _failures;
    private readonly ThreadPoolWatch _pool;
    private readonly UnscopedInstances? _unscoped;
    private readonly JobMonitor[] _monitors;
    private readonly JobTelemetry _telemetry;
    private readonly IServiceScopeFactory _scopes;

    public JobLoops(QuorateJobs jobs, IServiceProvider services)
    {
        JobDefinition[] definitions = [.. services.GetServices<JobDefinition>()];
        var scope = services.GetService<JobScope>();
        string application = services.GetService<IHostEnvironment>()?.ApplicationName ?? AppDomain.CurrentDomain.FriendlyName;
        _instance = new JobInstance(
            jobs.InScope(scope?.Name ?? jobs.Scope).Store,
            definitions,
            application,
            services.GetRequiredService<JobProblems>()
        );
        _clock = new JobClock(_instance.Store, jobs.Time, _instance);
        _failures = new JobFailures(_instance);
        _pool = new ThreadPoolWatch(_instance.Problems);
        _unscoped = scope is { ContinuesUnscopedJobs: not false } ? new UnscopedInstances(_instance, scope.ContinuesUnscopedJobs) : null;
        _monitors = Array.ConvertAll(definitions, job => new JobMonitor(job, _instance, _clock));
        _telemetry = new JobTelemetry(_instance, _monitors);
        _scopes = services.GetRequiredService<IServiceScopeFactory>();
    }

    /// <summary>Creates every loop before it starts the first, so that it can be called again after a failure.</summary>
    public async Task RunAsync(DateTimeOffset startedAt, CancellationToken stopping, CancellationToken aborted)
    {
        var lease = new WorkerLease(_instance.Store);
        await using var released = lease.ConfigureAwait(false);
        var unhandled = new UnhandledJobs(_instance, _clock, _unscoped);
        List<Loop> loops =
        [
            new(_instance, "register this instance's jobs", token => _instance.RunAsync(_pool.Stalled, token)),
            new(_clock, "report this instance's time", _clock.AnswerAsync),
            new(_failures, "follow the failures of jobs", _failures.FollowAsync),
            new(_pool, "watch the thread pool", _pool.RunAsync),
            new(unhandled, "look for jobs without a handler", unhandled.StepAsync),
            .. _monitors.SelectMany(monitor => LoopsOf(monitor, lease, startedAt, aborted)),
        ];
        if (_unscoped is not null)
            loops.Add(new(_unscoped, "follow the instances without a scope", _unscoped.RunAsync));
        _instance.Problems.Recovered(this);
        await Task.WhenAll(loops.Select(loop => _instance.Problems.RepeatAsync(loop.Source, loop.What, loop.Step, stopping)))
            .ConfigureAwait(false);
    }

    public void Dispose() => _telemetry.Dispose();

    private Loop[] LoopsOf(JobMonitor monitor, WorkerLease lease, DateTimeOffset startedAt, CancellationToken aborted)
    {
        var job = monitor.Job;
        if (job.Schedule.DescribeAmbiguity(startedAt) is { } ambiguity)
            _instance.Logger.LogWarning(
                "The schedule \"{Schedule}\" of the job {Job} may not mean what you intend. {Reason}",
                job.Schedule.Text.Expression,
                job.Name,
                ambiguity
            );
        var runner = new JobRunner(job, _instance, _clock, _telemetry, _scopes);
        var worker = new JobWorker(
            job,
            _instance,
            _failures,
            job.OneOff is null
                ? new ScheduledRunner(job, _instance, runner, _clock)
                : new OneOffRunner(monitor, _instance, runner, lease, _clock),
            monitor,
            _pool,
            aborted
        );
        return
        [
            SchedulerOf(job, startedAt),
            new(monitor, $"read the queue of the job {job.Name}", monitor.StepAsync),
            .. Enumerable.Repeat(new Loop(worker, $"run the job {job.Name}", worker.StepAsync), worker.Parallelism),
        ];
    }

    private Loop SchedulerOf(JobDefinition job, DateTimeOffset startedAt)
    {
        string what = $"schedule the job {job.Name}";
        if (job.OneOff is not null)
        {
            var dispatcher = new OneOffDispatcher(_instance.Store.OneOff(job.Name), _instance, _clock, _pool);
            return new(dispatcher, what, dispatcher.RunAsync);
        }
        var scheduler = new JobScheduler(job, _instance, _clock, _unscoped is null ? null : new(job, _instance, _unscoped), startedAt);
        return new(scheduler, what, scheduler.StepAsync);
    }

    private sealed record Loop(object Source, string What, Func<CancellationToken, Task> Step);
}
