using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorate.Integrations;

namespace Quorate.ServiceDiscovery;

/// <summary>Keeps the directory up to date with one watch until its disposal, because a draining server still makes calls.</summary>
internal sealed class RegistryWatcher : IHostedService, IDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_readTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _disposed = new();
    private readonly TaskCompletionSource _answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ServiceDirectory _directory;
    private readonly ServiceRoutes _routes;
    private readonly QuorateMap<string, byte[]> _map;
    private readonly DiscoveryLog _log;
    private readonly QuorateServiceEndpointProviderOptions _options;

    public RegistryWatcher(ServiceRoutes routes, IOptions<QuorateServiceEndpointProviderOptions> options, IServiceProvider services)
    {
        (_routes, _directory) = (routes, routes.Directory);
        _map = options.Value.MapIn(services);
        _log = new(services);
        _options = options.Value;
        FirstRead = TimeLimit.WaitAsync(_answered.Task, s_readTimeout, _disposed.Token);
        foreach (var step in new[] { WatchAsync, ProbeAsync, ExpireAsync })
            _ = RetryLoop.RunAsync(step, Report, _disposed.Token);
    }

    /// <summary>Gets a task that completes when the first read of the registry has succeeded, failed or timed out.</summary>
    public Task FirstRead { get; }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _disposed.Cancel();

    private void Report(Exception failure)
    {
        if (failure is not ObjectDisposedException) // the last embedded member disposes the client when it stops
            _log.Warn($"Cannot read the service registry, so the known endpoints stay in use: {failure.Message}", failure);
        _answered.TrySetResult();
    }

    private async Task WatchAsync(CancellationToken disposed)
    {
        var entries = new Dictionary<string, ServiceRecord?>();
        bool isSynchronized = false;
        await foreach (var next in _map.WatchEventsAsync(cancellationToken: disposed).ConfigureAwait(false))
        {
            if (next.Change is { } change)
                entries[change.Key] = change.Entry is null ? null : Read(change.Entry);
            if (next.Kind == WatchEventKind.Gap)
            {
                isSynchronized = false;
                entries.Clear();
            }
            else if (next.Kind == WatchEventKind.Synchronized || (isSynchronized && entries.Count > 0))
            {
                _directory.Apply(entries, isComplete: !isSynchronized);
                isSynchronized = true;
                entries.Clear();
                _answered.TrySetResult();
            }
        }
    }

    private ServiceRecord? Read(Entry<string, byte[]> entry)
    {
        var record = ServiceRecord.TryRead(entry.Value);
        if (record is null)
            _log.Warn($"The entry \"{entry.Key}\" of the map {_map.Name} is ignored, because it is not a service instance. Remove it.");
        return record;
    }

    private async Task ProbeAsync(CancellationToken disposed)
    {
        await Task.Delay(s_period, disposed).ConfigureAwait(false);
        var addresses = _directory.TakeAddressesToProbe(_routes.AddressesInUse(), _options.ProbeContinuously);
        _routes.CloseIdle();
        await Task.WhenAll(addresses.Select(ProbeOneAsync)).ConfigureAwait(false);

        async Task ProbeOneAsync(Uri address)
        {
            var result = await EndpointProbe.RunAsync(address, disposed).ConfigureAwait(false);
            _directory.Report(address, result);
            _routes.Telemetry.CountProbe(result);
        }
    }

    /// <summary>Ends grace periods, but only while all partitions of the registry respond, so that instances can register again.</summary>
    private async Task ExpireAsync(CancellationToken disposed)
    {
        await Task.Delay(s_period, disposed).ConfigureAwait(false);
        if (!_directory.HasMissing)
            return;
        Task reading = _map.CountAsync(disposed);
        await TimeLimit.WaitAsync(reading, s_period, disposed).ConfigureAwait(false);
        if (reading.IsCompletedSuccessfully)
        {
            _directory.RemoveExpired(_options.GracePeriod, _routes.AddressesInUse());
            return;
        }
        try
        {
            await reading.ConfigureAwait(false);
        }
        finally
        {
            _directory.RestartGracePeriods();
        }
    }
}
