using Microsoft.Extensions.Caching.Distributed;
using Quorate;
using Quorate.AspNetCore;
using Quorate.Client;

namespace Microsoft.Extensions.DependencyInjection;

public static class QuorateCacheServiceCollectionExtensions
{
    /// <summary>
    /// Adds an IDistributedCache, which sessions and HybridCache use, over the client of AddQuorateClient. A call fails after one second,
    /// and at once during an outage. An entry without an expiration stays until it is removed.
    /// </summary>
    /// <param name="services">The services.</param>
    /// <param name="name">The map in the default group.</param>
    public static IServiceCollection AddQuorateCache(this IServiceCollection services, string name = "cache")
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return services.AddQuorateCache(options => options.Map = name);
    }

    /// <summary>Adds the same cache with another map, group or timeout.</summary>
    public static IServiceCollection AddQuorateCache(this IServiceCollection services, Action<QuorateCacheOptions> configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        var options = new QuorateCacheOptions();
        configure(options);
        ArgumentException.ThrowIfNullOrEmpty(options.Map);
        ArgumentException.ThrowIfNullOrWhiteSpace(options.Group);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.Timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.Timeout, TimeSpan.FromDays(1));
        return services.AddSingleton<IDistributedCache>(provider =>
            new QuorateCache(new SeatMap(provider.FindQuorate(), options.Group, options.Map, options.Timeout)));
    }

    internal static QuorateClient FindQuorate(this IServiceProvider provider) => provider.GetService<QuorateClient>()
        ?? throw new InvalidOperationException("There is no QuorateClient among the services: call services.AddQuorateClient() too.");
}
