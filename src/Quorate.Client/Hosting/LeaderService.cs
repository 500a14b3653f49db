using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client;

/// <summary>Runs a hosted service while this process is the leader. Each term has a new instance in its own scope.</summary>
internal sealed class LeaderService<TService>(QuorateElection election, IServiceScopeFactory scopes) : BackgroundService
    where TService : class, IHostedService
{
    /// <summary>Canceled after the host's shutdown timeout.</summary>
    private CancellationToken _shutdownToken;

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        _shutdownToken = cancellationToken;
        return base.StopAsync(cancellationToken);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => election.RunAsync(LeadAsync, stoppingToken);

    /// <summary>Runs one term. It returns, and so releases the leadership, only after the service has stopped.</summary>
    private async Task LeadAsync(Leadership term, CancellationToken over)
    {
        var scope = scopes.CreateAsyncScope();
        await using var disposed = scope.ConfigureAwait(false);
        // A scope disposes in reverse order: the leadership is resolved first, so it is released last.
        scope.ServiceProvider.GetRequiredService<LeaderTerm>().Leadership = term;
        scope.ServiceProvider.GetRequiredService<Leadership>();
        var service = scope.ServiceProvider.GetRequiredService<TService>();
        var lifecycle = service as IHostedLifecycleService;
        if (lifecycle is not null)
            await lifecycle.StartingAsync(over).ConfigureAwait(false);
        await service.StartAsync(over).ConfigureAwait(false);
        var work = (service as BackgroundService)?.ExecuteTask ?? Task.CompletedTask;
        try
        {
            if (lifecycle is not null)
                await lifecycle.StartedAsync(over).ConfigureAwait(false);
            await WaitForEndAsync(term, work, over).ConfigureAwait(false);
        }
        finally
        {
            if (lifecycle is not null)
                await lifecycle.StoppingAsync(_shutdownToken).ConfigureAwait(false);
            await service.StopAsync(_shutdownToken).ConfigureAwait(false);
            if (lifecycle is not null)
                await lifecycle.StoppedAsync(_shutdownToken).ConfigureAwait(false);
            await work.ConfigureAwait(false); // StopAsync may return early on the host's timeout; this also reports a failure
        }
        throw new OperationCanceledException(over);
    }

    /// <summary>Completes when the term is over or the work fails. After a loss, its caller continues without the thread pool or memory.</summary>
    private static async Task WaitForEndAsync(Leadership term, Task work, CancellationToken over)
    {
        var ended = new TaskCompletionSource();
        void End(object? _) => ended.TrySetResult();
        var own = term is HeldLeadership ? term.Fence.Waiter!.CreateLostToken() : term.Lost; // a fake has no waiter
        using var losing = own.UnsafeRegister(End, null);
        using var stopping = over.UnsafeRegister(End, null);
        // Keep the leadership after the work is done. Otherwise the next instance would repeat the work.
        _ = work.ContinueWith(End, CancellationToken.None, TaskContinuationOptions.NotOnRanToCompletion, TaskScheduler.Default);
        await ended.Task.ConfigureAwait(false);
    }
}

/// <summary>Makes a term's leadership available in its service scope.</summary>
internal sealed class LeaderTerm
{
    private const string Missing = "A Leadership can be resolved only in the scope of AddLeaderService. Elsewhere, use QuorateElection.";

    private Leadership? _leadership;

    public Leadership Leadership
    {
        get => _leadership ?? throw new InvalidOperationException(Missing);
        set => _leadership = value;
    }
}
