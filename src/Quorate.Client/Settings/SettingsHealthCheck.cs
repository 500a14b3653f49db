using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Client;

/// <summary>Fails until every Quorate map in the application's configuration has valid settings. A rejected change degrades it.</summary>
internal sealed class SettingsHealthCheck(IConfiguration configuration) : IHealthCheck
{
    public static HealthCheckRegistration CreateRegistration() =>
        new("quorate-settings", static provider => new SettingsHealthCheck(provider.GetRequiredService<IConfiguration>()), null, ["ready"]);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(
            MapSettings.AllIn(configuration).ToArray() switch
            {
                [] => HealthCheckResult.Unhealthy("the configuration has no Quorate map: call Configuration.AddQuorate"),
                var maps when Array.Find(maps, static map => !map.Loaded.IsCompleted) is { } missing => HealthCheckResult.Unhealthy(
                    $"the settings in {missing} have not been loaded"
                ),
                var maps when Array.Find(maps, static map => map is { HasValidSettings: false, Rejection: not null }) is { } invalid =>
                    HealthCheckResult.Unhealthy(invalid.Rejection),
                var maps when Array.Find(maps, static map => map.Rejection is not null) is { } stale => HealthCheckResult.Degraded(
                    stale.Rejection
                ),
                _ => HealthCheckResult.Healthy(),
            }
        );
}
