using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Quorate.ServiceDiscovery;

/// <summary>A name that was passed to <c>AddQuorateServiceRegistration</c>.</summary>
internal sealed record RegisteredName(string Value);

/// <summary>Runs the application's registrations between its start and its stop.</summary>
internal sealed class RegistrationService(
    IEnumerable<RegisteredName> names,
    IOptionsMonitor<QuorateServiceRegistrationOptions> options,
    IHostApplicationLifetime lifetime,
    IServiceProvider services
) : IHostedLifecycleService, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        string instance = Guid.NewGuid().ToString("N");
        InstanceRegistration[] all =
        [
            .. names.Distinct().Select(name => new InstanceRegistration(name.Value, instance, options.Get(name.Value), services)),
        ];
        lifetime.ApplicationStopping.Register(_stopping.Cancel);
        lifetime.ApplicationStarted.Register(() =>
            _running = Task.WhenAll(all.Select(one => Task.Run(() => one.RunAsync(_stopping.Token))))
        );
        return Task.CompletedTask;
    }

    /// <summary>Waits for the withdrawals. The host stops the server and an embedded member only after this step.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await Integrations.TimeLimit.WaitAsync(_running, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
    }

    public void Dispose() => _stopping.Cancel();

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
