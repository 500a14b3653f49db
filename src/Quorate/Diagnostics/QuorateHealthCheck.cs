using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate.Shell;

namespace Quorate.Hosting;

/// <summary>
/// live: the main loop turns. ready: in a quorum and caught up in all groups; a follower is healthy.
/// Reads fields, never asks the cluster.
/// </summary>
internal sealed class QuorateHealthCheck(QuorateMember member, bool ready) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(Check());

    private HealthCheckResult Check() =>
        !member.IsLive ? HealthCheckResult.Unhealthy("the main loop of the member stands still")
        : ready && !member.IsServing ? HealthCheckResult.Unhealthy("not in a quorum, or not caught up")
        : ready && !member.IsReady ? HealthCheckResult.Unhealthy("still catching up after its start")
        : HealthCheckResult.Healthy();
}
