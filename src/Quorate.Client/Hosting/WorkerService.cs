using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Client;

/// <summary>Runs the workers of a queue until the host stops. Each attempt has a new worker in its own scope.</summary>
internal sealed class WorkerService<TWorker, T>(QuorateWorkQueue<T> queue, int parallelism, IServiceScopeFactory scopes) : BackgroundService
    where TWorker : class, IQuorateWorker<T>
{
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => queue.RunAsync(parallelism, ProcessAsync, stoppingToken);

    private async Task ProcessAsync(WorkItem<T> item, CancellationToken cancellationToken)
    {
        var scope = scopes.CreateAsyncScope();
        await using var disposed = scope.ConfigureAwait(false);
        await scope.ServiceProvider.GetRequiredService<TWorker>().RunAsync(item, cancellationToken).ConfigureAwait(false);
    }
}
