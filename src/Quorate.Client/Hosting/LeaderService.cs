using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client;

/// <summary>Runs a hosted service while this process leads: a new one in each term, in a scope of its own.</summary>
internal sealed class LeaderService<TService>(QuorateElection election, IServiceScopeFactory scopes) : BackgroundService
    where TService : class, IHostedService
{
    /// <summary>How long the host waits for its services to stop.</summary>
    private CancellationToken _patience;

    public override Task StopAsync(CancellationToken cancellationToken)
    {
        _patience = cancellationToken;
        return base.StopAsync(cancellationToken);
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => election.RunAsync(LeadAsync, stoppingToken);

    /// <summary>Returns when the service has stopped, whatever stopped it: only then the leadership is given back.</summary>
    private async Task LeadAsync(Leadership term, CancellationToken over)
    {
        var scope = scopes.CreateAsyncScope();
        await using var disposed = scope.ConfigureAwait(false);
        // A scope disposes in reverse order: what is made first, the leadership, is given back last.
        scope.ServiceProvider.GetRequiredService<LeaderTerm>().Leadership = term;
        scope.ServiceProvider.GetRequiredService<Leadership>();
        var service = scope.ServiceProvider.GetRequiredService<TService>();
        var life = service as IHostedLifecycleService;
        if (life is not null) await life.StartingAsync(over).ConfigureAwait(false);
        await service.StartAsync(over).ConfigureAwait(false);
        var work = (service as BackgroundService)?.ExecuteTask ?? Task.CompletedTask;
        try
        {
            if (life is not null) await life.StartedAsync(over).ConfigureAwait(false);
            await work.WaitAsync(over).ConfigureAwait(false);
            // Its work is done. Given back now, the next instance would do it once more.
            await Task.Delay(Timeout.Infinite, over).ConfigureAwait(false);
        }
        finally
        {
            if (life is not null) await life.StoppingAsync(_patience).ConfigureAwait(false);
            await service.StopAsync(_patience).ConfigureAwait(false);
            if (life is not null) await life.StoppedAsync(_patience).ConfigureAwait(false);
            await work.ConfigureAwait(false); // StopAsync waits no longer than the host does; and a failure is told
        }
    }
}

/// <summary>Takes a term's leadership into its scope.</summary>
internal sealed class LeaderTerm
{
    private const string Missing = "There is a Leadership only in what AddLeaderService made: ask for it there, or take a QuorateElection.";

    private Leadership? _leadership;

    public Leadership Leadership
    {
        get => _leadership ?? throw new InvalidOperationException(Missing);
        set => _leadership = value;
    }
}
