using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Quorate.Jobs;

/// <summary>Registers this instance, and runs a scheduler and a worker for each of its jobs until the host stops.</summary>
internal sealed class JobService(
    QuorateJobs jobs,
    IEnumerable<JobDefinition> definitions,
    IServiceScopeFactory scopes,
    ILogger<QuorateJobs> logger
) : BackgroundService
{
    /// <summary>Limits each call that does not wait for other clients.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(5);

    private DateTimeOffset _startedAt;

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        _startedAt = jobs.Time.GetUtcNow(); // a new job's schedule begins now, however long the cluster takes to form
        return base.StartAsync(cancellationToken);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var schedulers = definitions.Select(job => new JobScheduler(job, jobs, _startedAt, logger)).ToArray();
        var workers = definitions.Select(job => new JobWorker(job, jobs, scopes, logger));
        return Task.WhenAll([
            RepeatAsync("register this instance's jobs", token => FollowInstancesAsync(schedulers, token), stoppingToken),
            .. schedulers.Select(scheduler => RepeatAsync($"schedule the job {scheduler.Job.Name}", scheduler.StepAsync, stoppingToken)),
            .. workers.Select(worker => RepeatAsync($"run the job {worker.Job.Name}", worker.StepAsync, stoppingToken)),
        ]);
    }

    /// <summary>Lets a scheduler work while no instance that started later has another schedule for its job.</summary>
    private async Task FollowInstancesAsync(JobScheduler[] schedulers, CancellationToken stopping)
    {
        var own = new InstanceRecord(definitions.ToDictionary(static job => job.Name, static job => job.Schedule.Text));
        long number = await jobs.Store.Starts.WithTimeout(CallTimeout).AddAsync(1, stopping).ConfigureAwait(false);
        var instances = jobs.Store.Instances.WithTimeout(CallTimeout);
        var registration = await instances.RegisterAsync(number, JobJson.Write(own), stopping).ConfigureAwait(false);
        await using var registered = registration.ConfigureAwait(false);
        await foreach (var running in instances.From(number + 1).FollowAsync(stopping).ConfigureAwait(false))
        {
            var later = running
                .OrderByDescending(static one => one.Key)
                .Select(static one => JobJson.Read<InstanceRecord>(one.Value))
                .ToList();
            foreach (var scheduler in schedulers)
            {
                var newest = later
                    .Select(one => one.Jobs.GetValueOrDefault(scheduler.Job.Name))
                    .FirstOrDefault(static text => text is not null);
                scheduler.SetCurrent(newest is null || newest == scheduler.Job.Schedule.Text);
            }
        }
    }

    /// <summary>Repeats a step until the host stops. The pause after a failure is real time, even with a fake clock.</summary>
    private async Task RepeatAsync(string what, Func<CancellationToken, Task> step, CancellationToken stopping)
    {
        for (int failures = 0; !stopping.IsCancellationRequested; )
        {
            try
            {
                await step(stopping).ConfigureAwait(false);
                failures = 0;
            }
            catch (Exception) when (stopping.IsCancellationRequested)
            {
                return;
            }
            catch (Exception failure) when (failure is QuorateException or InvalidOperationException or OperationCanceledException)
            {
                string reason = failure is OperationCanceledException ? "The cluster did not respond in time." : failure.Message;
                logger.Log(
                    failures++ == 0 ? LogLevel.Warning : LogLevel.Debug,
                    "Cannot {What} now, and will retry. {Reason}",
                    what,
                    reason
                );
                var pause = TimeSpan.FromMilliseconds(Math.Min(250.0 * failures, s_maxPause.TotalMilliseconds));
                await Task.Delay(pause, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
