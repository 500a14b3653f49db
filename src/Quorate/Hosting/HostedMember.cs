using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.Shell;
using Quorate.Wire.Platform;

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
    LoneMemberCheck loneMember,
    HostedClients? clients = null,
    SettingsGate? settings = null
) : IHostedLifecycleService
{
    private readonly Lazy<Task> _draining = new(async () =>
    {
        if (settings is not null)
            await settings.WaitIfStartFailedAsync().ConfigureAwait(false);
        await MemberRunner.Of(member).DrainAsync().ConfigureAwait(false);
    });

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        member.StartOnce();
        loneMember.Report();
        // The callbacks of the token run in turn, and applications often sleep in theirs.
        WaitHandle[] events = [((IAsyncResult)member.Ended).AsyncWaitHandle, lifetime.ApplicationStopping.WaitHandle];
        OutOfMemory.StartThread("quorate-host", () =>
        {
            WaitHandle.WaitAny(events);
            _ = _draining.Value;
            SetExitCode(member.Ended.Result);
            StopHost();
        });
        return Task.CompletedTask;
    }

    private static void SetExitCode(Exception? failure)
    {
        if (failure is not null && Environment.ExitCode == 0)
            Environment.ExitCode = 1;
    }

    private void StopHost()
    {
        try
        {
            lifetime.StopApplication();
        }
        catch (Exception failure) when (failure is AggregateException or ObjectDisposedException)
        {
            return; // the host is stopping, and its logger has thrown, or it is already disposed
        }
    }

    public async Task StoppedAsync(CancellationToken cancellationToken)
    {
        if (lifetime.ApplicationStopping.IsCancellationRequested)
            await _draining.Value.ConfigureAwait(false);

        // The container disposes clients later. Without another member their sessions would stay, and hold their locks after a restart.
        if (clients is not null && member.ClusterThatMayEnd is { } cluster)
            await clients.DisposeClientsOfAsync(cluster).ConfigureAwait(false);
        member.Lifecycle.Stopping("the application is shutting down");
        MemberRunner.Of(member).ShutdownTimeout = cancellationToken;
        await member.StopAsync().ConfigureAwait(false);
        SetExitCode(await member.Ended.ConfigureAwait(false)); // the process may exit before the other thread has run
        metrics.Dispose();
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
