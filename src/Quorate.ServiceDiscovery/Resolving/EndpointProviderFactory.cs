using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Supplies the usable endpoints to Microsoft.Extensions.ServiceDiscovery.</summary>
internal sealed class EndpointProviderFactory(
    ServiceRoutes routes,
    IOptions<QuorateServiceEndpointProviderOptions> options,
    IServiceProvider services
) : IServiceEndpointProviderFactory
{
    private readonly DiscoveryLog _log = new(services);

    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        string text = query.IncludedSchemes.Count == 0 ? $"any://{query}" : $"{query}";
        provider = Uri.TryCreate(text, UriKind.Absolute, out var url) && ServiceName.IsIn(url) ? new Provider(this, query) : null;
        return provider is not null;
    }

    private async ValueTask PopulateAsync(Provider provider, IServiceEndpointBuilder builder, CancellationToken cancellationToken)
    {
        if (builder.Endpoints.Count > 0)
        {
            routes.Close($"{provider.Query}"); // the configuration takes precedence, also after a reload
            return;
        }
        await services.GetRequiredService<RegistryWatcher>().FirstRead.WaitAsync(cancellationToken).ConfigureAwait(false);
        builder.AddChangeToken(routes.Directory.ChangeToken); // also without endpoints, because the service may register later
        var (addresses, changed) = routes.Open(provider.Query, address => CreateEndpoint(provider, address)).List();
        builder.AddChangeToken(changed);
        if (
            addresses.Length == 0
            && routes.Directory.TiersOf(provider.HostName).SelectMany(static tier => tier).FirstOrDefault() is { } first
        )
            _log.Warn(
                $"No endpoint matches {provider.Query}. The instance on {first.Machine} has "
                    + $"{string.Join(", ", first.Endpoints.AsEnumerable())}. "
                    + "Check the scheme and the endpoint name. A loopback address is used only on its own machine."
            );
        foreach (var address in addresses)
            builder.Endpoints.Add(CreateEndpoint(provider, address));
    }

    private ServiceEndpoint CreateEndpoint(Provider provider, Uri address)
    {
        var endpoint = ServiceEndpoint.Create(new UriEndPoint(address));
        endpoint.Features.Set<IServiceEndpointProvider>(provider);
        if (options.Value.ShouldApplyHostNameMetadata(endpoint))
            endpoint.Features.Set<IHostNameFeature>(provider);
        return endpoint;
    }

    private sealed class Provider(EndpointProviderFactory factory, ServiceEndpointQuery query) : IServiceEndpointProvider, IHostNameFeature
    {
        public ServiceEndpointQuery Query => query;

        public string HostName => query.ServiceName;

        public ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken) =>
            factory.PopulateAsync(this, endpoints, cancellationToken);

        public ValueTask DisposeAsync() => default;

        public override string ToString() => nameof(Quorate);
    }
}
