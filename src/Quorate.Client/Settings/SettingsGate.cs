using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;

namespace Quorate.Client;

/// <summary>Connects the settings maps to the application's options validation, and delays its start while a map is invalid.</summary>
internal sealed class SettingsGate(IServiceCollection registered, IServiceProvider services) : IHostedService, IDisposable
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_reminderInterval = TimeSpan.FromSeconds(30);

    private readonly Dictionary<MapSettings, SettingsValidator> _validators = [];
    private readonly List<IDisposable> _subscriptions = [];
    private readonly Lazy<ClientLog> _log = new(() => new(services.GetService<ILoggerFactory>()));
    private readonly Stopwatch _starting = Stopwatch.StartNew();
    private FailedStartDelay? _failedStart;

    /// <summary>Gets or sets the task that completes when the embedded member stops.</summary>
    public Task<Exception?>? MemberEnded { get; set; }

    public TimeSpan StartupTimeout { get; set; } = Timeout.InfiniteTimeSpan;

    /// <summary>Gets or sets how long a failing start keeps the embedded member running, so that a key can be restored.</summary>
    public TimeSpan RepairTime { get; set; }

    /// <summary>Gets or sets whether the host stops when a background service fails.</summary>
    public bool StopsOnWorkerFailure { get; set; }

    private bool HasTimedOut => StartupTimeout != Timeout.InfiniteTimeSpan && _starting.Elapsed >= StartupTimeout;

    /// <summary>Registers the gate before the other hosted services, because their constructors may read settings.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(static service => service.ServiceType == typeof(SettingsGate)))
            return;
        if (services.AddOptions().FirstOrDefault(IsStandardMonitor) is { } standard)
            services[services.IndexOf(standard)] = ServiceDescriptor.Singleton(typeof(IOptionsMonitor<>), typeof(TrialMonitor<>));
        services.AddSingleton(provider => new SettingsGate(services, provider));
        EarlyServices.Insert(services, static provider => provider.GetRequiredService<SettingsGate>().Pass());
    }

    /// <summary>Begins to validate a map. The start does not wait for a map for which this was called earlier.</summary>
    public void Validate(MapSettings map)
    {
        if (services.GetService<ILoggerFactory>() is { } logging)
            map.OwnLog?.Adopt(logging);
        _validators[map] = new(map, OptionsType.AllIn(registered), services);
        map.ValidateWith(_validators[map]);
        var configuration = services.GetRequiredService<IConfiguration>();
        _subscriptions.Add(ChangeToken.OnChange(configuration.GetReloadToken, () => _ = Task.Run(map.Reconsider)));
    }

    /// <summary>Delays the end of the member if the host, which is stopping or being disposed, has failed to start.</summary>
    public Task WaitIfStartFailedAsync() => _failedStart?.WaitAsync() ?? Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        if (StartupTimeout == Timeout.InfiniteTimeSpan) // a timeout cancels the same token, and a setting may be its cause
            _failedStart?.SkipIfCanceled(cancellationToken);

        // Resolving a transient service again would create a second one.
        if (
            StopsOnWorkerFailure
            && registered.All(static service =>
                service.ServiceType != typeof(IHostedService) || service.Lifetime == ServiceLifetime.Singleton
            )
        )
            _failedStart?.Observe([.. services.GetServices<IHostedService>().OfType<BackgroundService>()]);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose()
    {
        foreach (var subscription in _subscriptions)
            subscription.Dispose();
        foreach (var map in _validators.Keys)
            map.ValidateWith(null);
        WaitIfStartFailedAsync().GetAwaiter().GetResult();
        _failedStart?.Dispose();
    }

    private static bool IsStandardMonitor(ServiceDescriptor service) =>
        !service.IsKeyedService
        && service.ServiceType == typeof(IOptionsMonitor<>)
        && service.ImplementationType == typeof(OptionsMonitor<>);

    private SettingsGate Pass()
    {
        MapSettings[] maps = [.. MapSettings.AllIn(services.GetService<IConfiguration>()).Except(_validators.Keys)];
        Array.ForEach(maps, Validate);
        Array.ForEach(maps, WaitUntilValid);
        if (RepairTime == TimeSpan.Zero)
            return this;
        if (Array.Find(maps, map => _validators[map].HasSeenFailure) is { } incomplete && FindStartupFailure() is { } failure)
            WaitForRepair(incomplete, failure);
        else if (Array.Find(maps, static map => map is { UsesDefaultClient: true, HasValues: true }) is { } used)
            _failedStart = new(used, services.GetRequiredService<IHostApplicationLifetime>(), MemberEnded!, RepairTime, _log.Value);
        return this;
    }

    private void WaitUntilValid(MapSettings map)
    {
        var remindAt = TimeSpan.Zero;
        while (map is { HasValidSettings: false, Rejection: { } rejection })
        {
            if (HasTimedOut)
            {
                string reason = $"The start fails, because the host's StartupTimeout of {StartupTimeout} has passed. {rejection}";
                _log.Value.Log(LogEvent.Setting, Severity.Warning, reason); // the host of .NET 11 replaces the exception
                _log.Value.FlushAsync().GetAwaiter().GetResult(); // the process may exit next
                throw new OperationCanceledException(reason);
            }
            if (_starting.Elapsed >= remindAt)
            {
                _log.Value.Log(LogEvent.Setting, Severity.Warning, $"The application starts when its settings are valid. {rejection}");
                remindAt = _starting.Elapsed + s_reminderInterval;
            }
            Pause();
        }
    }

    /// <summary>Waits for a limited time, because a key that was removed from the map looks like one that is missing from a file.</summary>
    private void WaitForRepair(MapSettings map, Exception failure)
    {
        _log.Value.Log(
            LogEvent.Setting,
            Severity.Error,
            $"The application's options are invalid, and no value in {map} is the cause: {failure.Message.TrimEnd('.')}. The start "
                + $"fails in {RepairTime.TotalSeconds} s. Until then the member runs, so that `quorate map undo` or `quorate map put` "
                + "can restore a missing key."
        );
        var until = _starting.Elapsed + RepairTime;
        while (_starting.Elapsed < until && !HasTimedOut && FindStartupFailure() is not null)
            Pause();
    }

    private Exception? FindStartupFailure()
    {
        try
        {
            EarlyServices.ValidateOptions(services);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    private void Pause()
    {
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.ThrowIfCancellationRequested();
        if (MemberEnded is { IsCompleted: true })
            throw new QuorateException($"Cannot wait for valid settings: the member has stopped. {MemberEnded.Result?.Message}");
        Thread.Sleep(s_pollInterval);
    }
}
