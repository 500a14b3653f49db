using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.Shell;

namespace Quorate.Hosting;

/// <summary>
/// Starts the member before the application's services and stops it after them. If the member stops by itself, the host stops too. After a
/// failure the process exits with code 1, so that a supervisor restarts it.
/// </summary>
internal sealed class HostedMember(
    QuorateMember member,
    QuorateMetrics metrics,
    IHostApplicationLifetime lifetime,
    HostedClients? clients = null
) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        member.StartOnce();
        member.Ended.ContinueWith(
            ended => StopHost(ended.Result),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return Task.CompletedTask;
    }

    private void StopHost(Exception? failure)
    {
        if (failure is not null && Environment.ExitCode == 0)
            Environment.ExitCode = 1;
        lifetime.StopApplication();
    }

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        // The container disposes clients later. Without another member their sessions would stay, and hold their locks after a restart.
        if (clients is not null && member.ClusterThatMayEnd is { } cluster)
            await clients.DisposeClientsOfAsync(cluster).ConfigureAwait(false);
        member.Lifecycle.Stopping("the application is shutting down");
        await member.StopAsync().ConfigureAwait(false);
        metrics.Dispose();
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
