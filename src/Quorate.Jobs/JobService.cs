using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Integrations;

namespace Quorate.Jobs;

/// <summary>Runs jobs only while the whole application does: after all hosted services have started, and before any of them stops.</summary>
internal sealed class JobService(QuorateJobs jobs, JobProblems problems, IServiceProvider services) : IHostedLifecycleService, IDisposable
{
    private readonly JobLoops _loops = new(jobs, services);
    private readonly TimeSpan _grace = ShutdownGrace.Of(services);
    private readonly CancellationTokenSource _aborted = new();
    private readonly CancellationTokenSource _stopping = CancellationTokenSource.CreateLinkedTokenSource(
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default
    );
    private Task _running = Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // A new job's schedule begins when the application has started, however long the cluster takes to form.
        var started = new TaskCompletionSource<DateTimeOffset>(TaskCreationOptions.RunContinuationsAsynchronously);
        (services.GetService<IHostApplicationLifetime>()?.ApplicationStarted ?? new(canceled: true)).Register(() =>
            started.SetResult(jobs.Time.GetUtcNow())
        );
        _running = problems.RepeatAsync(_loops, "start this instance's jobs", RunAsync, _stopping.Token);
        return Task.CompletedTask;

        async Task RunAsync(CancellationToken stopping) =>
            await _loops
                .RunAsync(await started.Task.WaitAsync(stopping).ConfigureAwait(false), stopping, _aborted.Token)
                .ConfigureAwait(false);
    }

    public Task StoppingAsync(CancellationToken cancellationToken) => StopAsync(cancellationToken);

    /// <summary>Takes no further occurrence, and interrupts the running ones only if they outlast the grace period.</summary>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await TimeLimit.WaitAsync(_running, _grace, cancellationToken).ConfigureAwait(false);
        await Task.WhenAll(_aborted.CancelAsync(), _running)
            .WaitAsync(cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Ends the loops of a host that was not stopped. They may still use the sources, which have no timers to release.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _aborted.Cancel();
        _loops.Dispose();
    }
}
