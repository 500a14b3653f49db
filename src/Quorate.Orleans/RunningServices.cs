using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Quorate.Integrations;

namespace Quorate.Orleans;

/// <summary>The service of a running silo. It is not in the table, from which a silo of release 0.3.0 would drop it.</summary>
internal sealed record StoredService(string ServiceId, bool IsSeparate);

/// <summary>Registers this silo's service, and reports two services that form one cluster, or one service that forms two.</summary>
internal sealed class RunningServices(
    MembershipStore store,
    IOptions<QuorateClusteringOptions> options,
    IOptions<ClusterOptions> cluster,
    IOptions<ClusterMembershipOptions> membership,
    ILogger<RunningServices> logger,
    IHostApplicationLifetime? lifetime = null
) : IHealthCheck, IDisposable
{
    public const string CheckName = "quorate-orleans";

    private readonly GuardedLogger _logger = new(logger);
    private readonly UnnamedSilos _unnamed = new(store, cluster.Value.ClusterId, membership.Value, new GuardedLogger(logger));
    private readonly CancellationTokenSource _stopping = CancellationTokenSource.CreateLinkedTokenSource(
        lifetime?.ApplicationStopped ?? default
    );
    private readonly TaskCompletionSource _attempted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Task? _following;
    private volatile string? _problem;

    /// <summary>Registers the silo before it checks the others, so that one of two silos that start together sees the other.</summary>
    /// <exception cref="OrleansConfigurationException">The silo would split its service into two clusters.</exception>
    public async Task JoinAsync(SiloAddress self, CancellationToken cancellationToken)
    {
        _following ??= Task.WhenAll(
            RetryLoop.RunAsync(token => FollowAsync(self, token), Failed, _stopping.Token),
            store.Service.IsSeparate
                ? RetryLoop.RunAsync(token => _unnamed.FollowAsync(self, token), _unnamed.Failed, _stopping.Token)
                : Task.CompletedTask
        );
        await _attempted.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        var services = await store.ReadServicesAsync(cancellationToken).ConfigureAwait(false);
        if ((SplitOf(services) ?? await _unnamed.RefusalAsync(self, cancellationToken).ConfigureAwait(false)) is not { } reason)
            return;
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _following.WaitAsync(options.Value.Timeout, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        throw new OrleansConfigurationException(reason);
    }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult((_problem ?? _unnamed.Problem) is { } problem ? HealthCheckResult.Degraded(problem) : HealthCheckResult.Healthy());

    public void Dispose() => _stopping.Cancel();

    private async Task FollowAsync(SiloAddress self, CancellationToken stopping)
    {
        var registration = await store
            .Services.RegisterAsync(self.ToParsableString(), OrleansJson.Write(store.Service), stopping)
            .ConfigureAwait(false);
        await using var registered = registration.ConfigureAwait(false);
        _attempted.TrySetResult();
        await foreach (var entries in store.Services.FollowAsync(stopping).ConfigureAwait(false))
        {
            var services = entries.ToDictionary(static one => one.Key, static one => OrleansJson.TryRead<StoredService>(one.Value));
            Report(MixtureOf(services) ?? SplitOf(services), LogLevel.Error);
        }
    }

    private void Failed(Exception failure)
    {
        _attempted.TrySetResult();
        Report($"Cannot compare the ServiceIds of the silos now, and will retry. {failure.Message}", LogLevel.Warning);
    }

    private void Report(string? problem, LogLevel level)
    {
        if (problem is not null && problem != _problem)
            _logger.Log(level, "{Problem}", problem);
        _problem = problem;
    }

    private string? MixtureOf(Dictionary<string, StoredService?> services) =>
        options.Value is { SeparateByServiceId: false, AllowMixedServiceIds: false }
        && services.Values.FirstOrDefault(one => one is { IsSeparate: false, ServiceId: not null } && one != store.Service) is { } other
            ? $"Silos with the ServiceIds \"{store.Service.ServiceId}\" and \"{other.ServiceId}\" form the one Orleans cluster "
                + $"\"{cluster.Value.ClusterId}\", so a grain's state depends on the silo that activates it. "
                + "Set SeparateByServiceId, or use different ClusterIds. If you intend this, set AllowMixedServiceIds."
            : null;

    private string? SplitOf(Dictionary<string, StoredService?> services) =>
        services.FirstOrDefault(one => one.Value == store.ServiceWithOtherSetting).Key is { } silo
            ? $"The silo {silo} of the service \"{store.Service.ServiceId}\" has another value of SeparateByServiceId, so two clusters "
                + "would activate the same grains. Stop all silos of the service before you change that option."
            : null;
}
