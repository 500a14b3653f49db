using Microsoft.Extensions.Hosting;

namespace Quorate.Testing;

/// <summary>Keeps the stop of an application under test from ending the work that has outlived its grant (testing.md §5).</summary>
internal sealed class HostStopDelay(TestApplication application) : IHostedLifecycleService
{
    public Task StoppingAsync(CancellationToken cancellationToken) =>
        application.Cluster.Faults?.Callbacks.JudgeAsync() ?? Task.CompletedTask;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
