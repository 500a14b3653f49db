using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.Shell;

namespace Quorate.Hosting;

/// <summary>
/// Starts the member before the application's services and stops it after them. Its departure begins as soon as the application
/// is stopping (joining.md §6). If the member stops by itself, the host stops too. After a failure
/// the process exits with code 1, so that a supervisor restarts it.
/// </summary>
internal sealed class HostedMember(
    QuorateMember member,
    QuorateMetrics metrics,
    IHostApplicationLifetime lifetime,
    HostedClients? clients = null
) : IHostedLifecycleService
{
    private Task _draining = Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        member.StartOnce();
        _draining = DrainWhenStoppingAsync();
        member.Ended.ContinueWith(
            ended => StopHost(ended.Result),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return Task.CompletedTask;
    }

    /// <summary>Waits for the token's handle, because its callbacks run in turn, and applications often sleep in theirs.</summary>
    private async Task DrainWhenStoppingAsync()
    {
        var stopping = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var handle = lifetime.ApplicationStopping.WaitHandle;
        var wait = ThreadPool.RegisterWaitForSingleObject(
            handle,
            (_, _) => stopping.SetResult(),
            null,
            Timeout.Infinite,
            executeOnlyOnce: true
        );
        await Task.WhenAny(stopping.Task, member.Ended).ConfigureAwait(false);
        wait.Unregister(null);
        await MemberRunner.Of(member).DrainAsync().ConfigureAwait(false);
    }

    private void StopHost(Exception? failure)
    {
        if (failure is not null && Environment.ExitCode == 0)
            Environment.ExitCode = 1;
        lifetime.StopApplication();
    }

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (lifetime.ApplicationStopping.IsCancellationRequested)
            await _draining.ConfigureAwait(false);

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
