using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate;
using Quorate.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers a client, and what stands on it, where applications look for it.</summary>
public static class QuorateClientServiceCollectionExtensions
{
    private const string DefaultName = "quorate";

    /// <summary>
    /// A singleton <see cref="QuorateClient"/> from "ConnectionStrings:quorate", as Aspire and appsettings.json have it. The host refuses
    /// to start without that key, but not without a server.
    /// </summary>
    public static IServiceCollection AddQuorateClient(this IServiceCollection services, Action<QuorateClientOptions>? configure = null)
    {
        Configure(services, DefaultName, configure);
        services.TryAddSingleton(provider => Create(provider, DefaultName));
        return services;
    }

    /// <summary>Another one, by [FromKeyedServices(name)], from "ConnectionStrings:NAME".</summary>
    public static IServiceCollection AddKeyedQuorateClient(
        this IServiceCollection services, string name, Action<QuorateClientOptions>? configure = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        Configure(services, name, configure);
        services.TryAddKeyedSingleton(name, (provider, _) => Create(provider, name));
        return services;
    }

    /// <summary>
    /// Adds a check that fails while the client has no session: before its first connection, and when no member has answered for the
    /// session timeout. It checks the keyed client of this name, or otherwise the default one.
    /// </summary>
    public static IHealthChecksBuilder AddQuorateClient(this IHealthChecksBuilder builder, string name = DefaultName) =>
        builder.AddQuorateClient(failureStatus: null, tags: null, name);

    /// <summary>Adds the same check with tags.</summary>
    public static IHealthChecksBuilder AddQuorateClient(
        this IHealthChecksBuilder builder, IEnumerable<string> tags, string name = DefaultName) =>
        builder.AddQuorateClient(failureStatus: null, tags, name);

    /// <summary>Adds the same check with the status that it reports when it fails.</summary>
    public static IHealthChecksBuilder AddQuorateClient(
        this IHealthChecksBuilder builder, HealthStatus? failureStatus, IEnumerable<string>? tags = null, string name = DefaultName)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(new HealthCheckRegistration(
            name, provider => new ClientHealthCheck(provider.GetKeyedService<QuorateClient>(name) ?? Find(provider)), failureStatus, tags));
    }

    /// <summary>
    /// In the place of AddHostedService: an unchanged BackgroundService, on one instance only. Each term makes a new one in a scope of its
    /// own, where it can ask for its <see cref="Leadership"/>; that is given back only after StopAsync has returned. One that fails is
    /// logged, and there is a new term, here or elsewhere. One that ends its work keeps the leadership until the host stops.
    /// </summary>
    public static IServiceCollection AddLeaderService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TService>(
        this IServiceCollection services, string election)
        where TService : class, IHostedService
    {
        ArgumentException.ThrowIfNullOrEmpty(election);
        services.TryAddScoped<LeaderTerm>();
        services.TryAddScoped(provider => provider.GetRequiredService<LeaderTerm>().Leadership);
        services.TryAddScoped<TService>();
        return services.AddSingleton<IHostedService>(provider =>
            new LeaderService<TService>(Find(provider).GetElection(election), provider.GetRequiredService<IServiceScopeFactory>()));
    }

    private static void Configure(IServiceCollection services, string name, Action<QuorateClientOptions>? configure)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddOptions<QuorateClientOptions>(name);
        options.Configure<IServiceProvider>((o, provider) =>
        {
            if (provider.GetService<IConfiguration>()?.GetConnectionString(name) is { } found) o.ConnectionString = found;
            o.LoggerFactory ??= provider.GetService<ILoggerFactory>();
        });
        if (configure is not null) options.Configure(configure);
        services.AddSingleton<IValidateOptions<QuorateClientOptions>>(new ClientOptionsCheck(name));
        services.TryAddSingleton<HostedClients>();
        options.ValidateOnStart();
    }

    private static QuorateClient Create(IServiceProvider provider, string name) =>
        provider.GetRequiredService<HostedClients>().Create(provider.GetRequiredService<IOptionsMonitor<QuorateClientOptions>>().Get(name));

    private static QuorateClient Find(IServiceProvider provider) => provider.GetService<QuorateClient>()
        ?? throw new InvalidOperationException("There is no QuorateClient among the services: call services.AddQuorateClient() too.");
}
