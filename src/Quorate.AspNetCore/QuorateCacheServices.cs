using Microsoft.Extensions.Caching.Distributed;
using Quorate;
using Quorate.AspNetCore;
using Quorate.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register a distributed cache backed by Quorate.</summary>
public static class QuorateCacheServiceCollectionExtensions
{
    /// <summary>
    /// Registers an <see cref="IDistributedCache"/> for ASP.NET Core session state or <c>HybridCache</c>. You must also call
    /// <c>AddQuorateClient</c>.
    /// </summary>
    /// <remarks>
    /// A cache call times out after one second. While the cluster is known to be unavailable, calls fail immediately. An entry that has no
    /// expiration is kept until it is removed.
    /// </remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The name of the map, in the default group, that stores the entries.</param>
    public static IServiceCollection AddQuorateCache(this IServiceCollection services, string name = "cache")
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return services.AddQuorateCache(options => options.Map = name);
    }

    /// <summary>
    /// Registers an <see cref="IDistributedCache"/> with the specified options. You must also call <c>AddQuorateClient</c>.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A callback that configures the cache.</param>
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
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.SizeLimit ?? 1, "options.SizeLimit");
        return services.AddSingleton<IDistributedCache>(provider => new QuorateCache(
            new BlockingMap(provider.FindQuorate(), options.Group, options.Map, options.Timeout),
            options.SizeLimit,
            options.Timeout
        ));
    }

    internal static QuorateClient FindQuorate(this IServiceProvider provider) =>
        provider.GetService<QuorateClient>()
        ?? throw new InvalidOperationException("No QuorateClient is registered. Call services.AddQuorateClient().");
}
