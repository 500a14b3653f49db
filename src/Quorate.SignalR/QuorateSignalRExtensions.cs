using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Quorate.SignalR;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides an extension method that scales out SignalR with Quorate.</summary>
public static class QuorateSignalRExtensions
{
    /// <summary>
    /// Sends the messages of all hubs to the other servers through Quorate. You must also call <c>AddQuorate</c> or
    /// <c>AddQuorateClient</c> on the service collection.
    /// </summary>
    /// <param name="builder">The SignalR builder.</param>
    /// <param name="configure">A callback that configures the backplane.</param>
    /// <returns>The builder.</returns>
    public static ISignalRServerBuilder AddQuorate(this ISignalRServerBuilder builder, Action<QuorateSignalROptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        builder
            .Services.AddOptions<QuorateSignalROptions>()
            .Configure(configure ?? (static _ => { }))
            .Validate(static o => !string.IsNullOrWhiteSpace(o.Prefix), "The Prefix of the SignalR backplane must not be empty.")
            .Validate(
                static o => o.Timeout is { Ticks: > 0, TotalDays: <= 1 },
                "The Timeout of the SignalR backplane must be positive, and at most a day."
            )
            .Validate(static o => o.MaxQueuedBytes > 0, "MaxQueuedBytes of the SignalR backplane must be positive.");
        builder.Services.AddSingleton(typeof(HubLifetimeManager<>), typeof(ClusterHubLifetime<>));
        builder.Services.TryAddSingleton<FinalDeliveryService>();
        builder.Services.AddHostedService(static provider => provider.GetRequiredService<FinalDeliveryService>());
        return builder;
    }
}
