using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Client;

/// <summary>Fails while the client has no session: before its first connection, and after the session timeout has passed.</summary>
internal sealed class ClientHealthCheck(QuorateClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (client is not ConnectedClient connected)
            return HealthCheckResult.Healthy(); // a mock client has no connection to check
        return await connected.FindProblemAsync(cancellationToken).ConfigureAwait(false) is { } trouble
            ? new HealthCheckResult(context.Registration.FailureStatus, trouble)
            : ResultOf(connected.Context.Problems);
    }

    /// <summary>Reported problems only degrade the health, because a restart would not solve them.</summary>
    public static HealthCheckResult ResultOf(IEnumerable<string> problems) =>
        string.Join(' ', problems) is { Length: > 0 } all ? HealthCheckResult.Degraded(all) : HealthCheckResult.Healthy();
}
