using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Quorate.Orleans;

/// <summary>Opens the primitives of membership tables. They may use the memory reserve, so that grain state cannot block them.</summary>
internal sealed class MembershipStore(QuorateClients clients, IOptions<QuorateClusteringOptions> options, ILogger<MembershipStore> logger)
{
    private readonly QuorateGroup _group = clients.GroupOf(options.Value);

    /// <summary>Gets the variable with a cluster's <see cref="StoredTable"/>.</summary>
    public QuorateVariable<byte[]> TableOf(string clusterId) =>
        _group
            .GetVariable<byte[]>($"orleans:members:{clusterId}:use-reserve")
            .WithReads(ReadConsistency.Linearizable)
            .WithTimeout(options.Value.Timeout);

    /// <summary>Gets the time of each silo's last heartbeat. It is not in the table, so that it invalidates no ETag.</summary>
    public QuorateMap<string, byte[]> HeartbeatsOf(string clusterId) =>
        _group
            .GetMap<string, byte[]>($"orleans:heartbeats:{clusterId}:use-reserve")
            .WithReads(ReadConsistency.Linearizable)
            .WithTimeout(options.Value.Timeout);

    /// <summary>Repeats an idempotent call while the cluster forms, because Orleans does not retry an initialization.</summary>
    public async Task WhenAvailableAsync(Func<Task> call, CancellationToken cancellationToken)
    {
        for (var waited = Stopwatch.StartNew(); ; await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken).ConfigureAwait(false))
        {
            try
            {
                await call().ConfigureAwait(false);
                return;
            }
            catch (QuorateException failure) when (failure is not QuorateNotAllowedException && waited.Elapsed < options.Value.StartTimeout)
            {
                logger.LogWarning("Orleans is waiting for the Quorate cluster. {Reason}", failure.Message);
            }
        }
    }
}
