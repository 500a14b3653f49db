using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.ServiceDiscovery.Http;
using Quorate.ServiceDiscovery;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Provides extension methods that register and find services. They need <c>AddQuorate</c> or <c>AddQuorateClient</c>.</summary>
public static class QuorateServiceDiscoveryExtensions
{
    /// <summary>
    /// Offers this instance's addresses to callers once it has started, and while its health checks pass. The instance withdraws before its
    /// server stops accepting requests.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The case-insensitive name of the service, such as "orders" for <c>http://orders</c>.</param>
    /// <param name="configure">A callback that configures the registration.</param>
    /// <returns>The service collection.</returns>
    /// <exception cref="ArgumentException">The name is not a host name without dots.</exception>
    public static IServiceCollection AddQuorateServiceRegistration(
        this IServiceCollection services,
        string name,
        Action<QuorateServiceRegistrationOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        if (!ServiceName.IsValid(name))
            throw new ArgumentException($"\"{name}\" cannot be the name of a service. {ServiceName.Rule}", nameof(name));
        name = name.ToLowerInvariant();
        services
            .AddOptions<QuorateServiceRegistrationOptions>(name)
            .Configure<IConfiguration>((o, settings) => new RegistrySettings(settings, name).ApplyToInstance(o))
            .Configure(configure ?? (static _ => { }))
            .Validate(
                static o =>
                    o
                        is {
                            HealthCheckPeriod: { TotalMilliseconds: >= 1, TotalDays: <= 1 },
                            HealthCheckTimeout: { TotalMilliseconds: >= 1, TotalDays: <= 1 }
                        },
                $"HealthCheckPeriod and HealthCheckTimeout of the service {name} must be between a millisecond and a day."
            )
            .Validate(
                static o => o.DrainDelay is { Ticks: >= 0, TotalDays: <= 1 },
                $"DrainDelay of the service {name} must be between zero and a day."
            );
        services.AddSingleton(new RegisteredName(name));
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHostedService, RegistrationService>());
        return services;
    }

    /// <summary>
    /// Resolves URLs such as <c>http://orders</c> to the registered instances, in all clients of <see cref="IHttpClientFactory"/>. For
    /// YARP, also call <c>AddServiceDiscoveryDestinationResolver</c> and <c>AddServiceDiscoveryForwarderFactory</c>.
    /// </summary>
    /// <remarks>
    /// Endpoints in the configuration section <c>Services</c> take precedence, and other hosts are resolved by DNS as usual. Add
    /// <c>AddStandardResilienceHandler</c> to a client, so that it retries the requests that it sent to a failing instance.
    /// </remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">A callback that configures the provider.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateServiceEndpointProvider(
        this IServiceCollection services,
        Action<QuorateServiceEndpointProviderOptions>? configure = null
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        services
            .AddOptions<QuorateServiceEndpointProviderOptions>()
            .Configure<IConfiguration>(static (o, settings) => new RegistrySettings(settings, null).ApplyToRegistry(o))
            .Configure(configure ?? (static _ => { }))
            .Validate(static o => o.GracePeriod > TimeSpan.Zero, "The GracePeriod of service discovery must be positive.");
        services.AddHttpClient().AddMetrics().AddServiceDiscovery(); // providers are asked in the order of their registration
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<ServiceDirectory>();
        services.TryAddSingleton<ServiceRoutes>();
        services.TryAddSingleton<RegistryWatcher>();
        services.AddHostedService(static provider => provider.GetRequiredService<RegistryWatcher>());
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IServiceEndpointProviderFactory, EndpointProviderFactory>());
        if (!services.Any(static one => one.ServiceType == typeof(FailoverFilter)))
            AddFailoverFilter(services);
        return services;
    }

    /// <summary>Also wraps the framework's factory of handlers, because YARP does not use <see cref="IHttpClientFactory"/>.</summary>
    private static void AddFailoverFilter(IServiceCollection services)
    {
        var wrapped = services.Last(static one =>
            !one.IsKeyedService && one.ServiceType == typeof(IServiceDiscoveryHttpMessageHandlerFactory)
        );
        services.AddHttpContextAccessor();
        services.AddSingleton(provider =>
        {
            object framework = wrapped.ImplementationInstance
                ?? wrapped.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, wrapped.ImplementationType!);
            return new FailoverFilter(
                (IServiceDiscoveryHttpMessageHandlerFactory)framework,
                provider.GetRequiredService<ServiceRoutes>(),
                provider.GetRequiredService<IHttpContextAccessor>()
            );
        });
        services.AddSingleton<IHttpMessageHandlerBuilderFilter>(static provider => provider.GetRequiredService<FailoverFilter>());
        services.AddSingleton<IServiceDiscoveryHttpMessageHandlerFactory>(static provider => provider.GetRequiredService<FailoverFilter>());
    }
}
