using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Client;

/// <summary>Fails while the client has no session: before its first connection, and after the session timeout has passed.</summary>
internal sealed class ClientHealthCheck(QuorateClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        // A mock client has no connection to check.
        string? trouble = client is ConnectedClient connected
            ? await connected.FindProblemAsync(cancellationToken).ConfigureAwait(false)
            : null;
        return trouble is null ? HealthCheckResult.Healthy() : new HealthCheckResult(context.Registration.FailureStatus, trouble);
    }
}
