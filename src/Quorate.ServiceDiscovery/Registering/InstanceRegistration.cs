using Quorate.Integrations;

namespace Quorate.ServiceDiscovery;

/// <summary>Maintains this instance's entry for one service. The client creates it again after a lost session or a restore.</summary>
internal sealed class InstanceRegistration(
    string name,
    string instance,
    QuorateServiceRegistrationOptions options,
    IServiceProvider services
)
{
    private static readonly TimeSpan s_withdrawalTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The pause between checks until they first pass. A deployment stops the predecessor as soon as it sees them pass.</summary>
    private static readonly TimeSpan s_warmUpPeriod = TimeSpan.FromSeconds(1);

    private readonly QuorateMap<string, byte[]> _map = options.MapIn(services);
    private readonly AdvertisedEndpoints _endpoints = new(name, options, services);
    private readonly ApplicationHealth _health = new(options, services);
    private readonly DiscoveryLog _log = new(services);
    private readonly string _key = $"{name}/{instance}";
    private ServiceRecord _record = new(name, instance, Environment.MachineName, ServiceRecord.Unhealthy, []);
    private QuorateRegistration<byte[]>? _entry;
    private bool _hasBeenReady;

    public async Task RunAsync(CancellationToken stopping)
    {
        if (_endpoints.IsEmpty)
        {
            _log.NotListening(name); // as in a WebApplicationFactory
            return;
        }
        _record = _record with { BoundAt = DateTimeOffset.UtcNow };
        await RetryLoop
            .RunAsync(RefreshAsync, failure => _log.Warn($"Cannot register the service {name}: {failure.Message}", failure), stopping)
            .ConfigureAwait(false);
        if (_entry is { } entry)
            await using (entry.ConfigureAwait(false))
                await WithdrawAsync().ConfigureAwait(false);
    }

    private async Task RefreshAsync(CancellationToken stopping)
    {
        // This read waits through an outage, so a check that depends on Quorate leaves no failure to be published afterward.
        byte[]? stored = await _map.GetValueOrDefaultAsync(_key, stopping).ConfigureAwait(false);
        if (_record.Endpoints.Length == 0)
        {
            if (!_endpoints.AreExclusive)
                _record = _record with { BoundAt = null };
            _record = _record with { Endpoints = await _endpoints.FindAsync(stopping).ConfigureAwait(false) };
            if (_record.Endpoints.All(static one => one.Url.IsLoopback))
                _log.OnlyLoopback(name);
        }
        string? problem = await _health.FindProblemAsync(stopping).ConfigureAwait(false);
        if (problem is not null && _record.State == ServiceRecord.Ready)
            _log.Warn($"This instance withdraws from the service {name}, because {problem}.");
        _hasBeenReady |= problem is null;
        _record = _record with { State = problem is null ? ServiceRecord.Ready : ServiceRecord.Unhealthy, IsFallback = _hasBeenReady };
        if (_entry is null || !stored.AsSpan().SequenceEqual(_record.ToBytes()))
            await StoreAsync(stopping).ConfigureAwait(false);
        var pause = _hasBeenReady || options.HealthCheckPeriod < s_warmUpPeriod ? options.HealthCheckPeriod : s_warmUpPeriod;
        await Task.Delay(pause, stopping).ConfigureAwait(false);
    }

    private async Task StoreAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (_entry is null)
                _entry = await _map.RegisterUpdatableAsync(_key, _record.ToBytes(), cancellationToken).ConfigureAwait(false);
            else
                await _entry.UpdateAsync(_record.ToBytes(), cancellationToken).ConfigureAwait(false);
            _log.Registered(name, _record.State, _record.Endpoints);
        }
        catch (QuorateLostException)
        {
            _entry = null;
            throw;
        }
    }

    /// <summary>Writes the withdrawal as a state, because callers cannot tell a removed entry from a lost one.</summary>
    private async Task WithdrawAsync()
    {
        using var limit = new TimeLimit(s_withdrawalTimeout, CancellationToken.None);
        try
        {
            string state = _record.State == ServiceRecord.Ready ? ServiceRecord.Stopping : _record.State; // callers fall back on "stopping"
            _record = _record with { State = state, IsFallback = false };
            await StoreAsync(limit.Token).ConfigureAwait(false);
            await Task.Delay(options.DrainDelay).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is QuorateException or OperationCanceledException)
        {
            _log.Warn($"Quorate did not confirm the withdrawal from the service {name}, so callers may still try this instance.", failure);
        }
        catch (ObjectDisposedException)
        {
            return; // the host was disposed without a stop, and the entry has ended with its client
        }
    }
}
