using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate.Client;
using Quorate.Shell;

namespace Quorate.Hosting;

/// <summary>
/// Checks liveness (the event loop is running) or readiness (the member is in a quorum and caught up in all groups, as leader or follower).
/// It reads local state and never queries the cluster.
/// </summary>
internal sealed class QuorateHealthCheck(QuorateMember member, HostedClients? clients, bool ready) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(Check());

    private HealthCheckResult Check() =>
        !member.IsLive ? HealthCheckResult.Unhealthy("the member's event loop is stalled or stopped")
        : !ready ? HealthCheckResult.Healthy()
        : member.IsReady ? ClientHealthCheck.ResultOf(clients?.Problems ?? [])
        : member.IsServing ? HealthCheckResult.Unhealthy("still catching up after startup")
        : HealthCheckResult.Unhealthy("not in a quorum, or not caught up");
}
