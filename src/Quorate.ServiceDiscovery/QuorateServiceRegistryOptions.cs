using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Selects a registry of services. A service and its callers must select the same one.</summary>
public abstract class QuorateServiceRegistryOptions
{
    /// <summary>Gets or sets a name that separates environments in one cluster, such as "staging". The default is "default".</summary>
    /// <remarks>The configuration key <c>ServiceRegistration:Scope</c> sets it for the application's registrations and lookups.</remarks>
    public string Scope { get; set; } = "default";

    /// <summary>Gets or sets the partition group that stores the registry. The default is "default".</summary>
    public string Group { get; set; } = "default";

    /// <summary>Gets or sets the name of a keyed <see cref="QuorateClient"/> to use instead of the default one.</summary>
    public string? ServiceKey { get; set; }

    internal QuorateClient ClientIn(IServiceProvider services) =>
        ServiceKey is not null
            ? services.GetRequiredKeyedService<QuorateClient>(ServiceKey)
            : services.GetService<QuorateClient>()
                ?? throw new QuorateConfigurationException("Service discovery needs a client. Call AddQuorate or AddQuorateClient.");

    internal QuorateMap<string, byte[]> MapIn(IServiceProvider services) =>
        ServiceName.IsValid(Scope)
            ? ClientIn(services).GetGroup(Group).GetMap<string, byte[]>(ServiceRecord.MapOf(Scope))
            : throw new QuorateConfigurationException($"\"{Scope}\" cannot be the Scope of a service registry. {ServiceName.Rule}");
}

/// <summary>Configures how an instance of a service registers.</summary>
public sealed class QuorateServiceRegistrationOptions : QuorateServiceRegistryOptions
{
    /// <summary>
    /// Gets or sets where callers reach this instance: a host name or an IP address, which is combined with the server's ports, or URLs
    /// such as <c>http://node7:30080;admin=http://node7:30081</c>. By default, the server's addresses are registered.
    /// </summary>
    /// <remarks>Its configuration key is <c>ServiceRegistration:NAME:Address</c> or <c>ServiceRegistration:Address</c>.</remarks>
    public string? Address { get; set; }

    /// <summary>Gets or sets which health checks count. By default, all of the application's count. Quorate's own never do.</summary>
    public Func<HealthCheckRegistration, bool>? HealthCheckPredicate { get; set; }

    /// <summary>Gets or sets the pause between two runs of the health checks. The default is 5 seconds.</summary>
    public TimeSpan HealthCheckPeriod { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets or sets the time after which unfinished health checks count as failed. The default is 10 seconds.</summary>
    public TimeSpan HealthCheckTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Gets or sets how long a stopping instance accepts requests after it has withdrawn. The default is 2 seconds.</summary>
    public TimeSpan DrainDelay { get; set; } = TimeSpan.FromSeconds(2);
}

/// <summary>Configures how a caller finds services.</summary>
public sealed class QuorateServiceEndpointProviderOptions : QuorateServiceRegistryOptions
{
    /// <summary>
    /// Gets or sets how long a responding instance is still used if its entry disappears without a withdrawal, such as in a restore. The
    /// period starts again after an outage, and a service in use keeps such instances until another is ready. The default is one minute.
    /// </summary>
    public TimeSpan GracePeriod { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Gets or sets whether the caller opens a TCP connection to each endpoint in use every second, to detect crashed and frozen instances.
    /// A service is in use until a minute after its last request, and always under YARP. The default is true.
    /// </summary>
    public bool ProbeContinuously { get; set; } = true;

    /// <summary>
    /// Gets or sets which endpoints receive the service's name as the Host header, and need a certificate for that name. By default, these
    /// are the HTTPS endpoints that have an IP address other than a loopback address.
    /// </summary>
    public Func<ServiceEndpoint, bool> ShouldApplyHostNameMetadata { get; set; } =
        static endpoint =>
            endpoint.EndPoint is UriEndPoint { Uri: { Scheme: "https", HostNameType: not UriHostNameType.Dns, IsLoopback: false } };
}
