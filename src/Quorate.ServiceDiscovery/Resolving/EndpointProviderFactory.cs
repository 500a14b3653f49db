using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Supplies the directory's endpoints to Microsoft.Extensions.ServiceDiscovery.</summary>
internal sealed class EndpointProviderFactory(
    ServiceDirectory directory,
    IOptions<QuorateServiceEndpointProviderOptions> options,
    IOptions<ServiceDiscoveryOptions> discovery,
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
        await services.GetRequiredService<RegistryWatcher>().FirstRead.WaitAsync(cancellationToken).ConfigureAwait(false);
        builder.AddChangeToken(directory.ChangeToken); // also without endpoints, because the service may register later
        var instances = directory.UsableInstancesOf(provider.HostName);
        var addresses = EndpointChoice.Select(instances, provider.Query, discovery.Value);
        if (addresses.Length == 0 && instances is [var first, ..])
            _log.Warn(
                $"No endpoint matches {provider.Query}. The instance on {first.Machine} has "
                    + $"{string.Join(", ", first.Endpoints.AsEnumerable())}. "
                    + "Check the scheme and the endpoint name. A loopback address is used only on its own machine."
            );
        if (options.Value.ProbeContinuously)
            directory.Monitor(addresses);
        foreach (var address in directory.PreferReachable(addresses))
        {
            var endpoint = ServiceEndpoint.Create(new UriEndPoint(address));
            endpoint.Features.Set<IServiceEndpointProvider>(provider);
            if (options.Value.ShouldApplyHostNameMetadata(endpoint))
                endpoint.Features.Set<IHostNameFeature>(provider);
            builder.Endpoints.Add(endpoint);
        }
    }

    private sealed class Provider(EndpointProviderFactory factory, ServiceEndpointQuery query) : IServiceEndpointProvider, IHostNameFeature
    {
        public ServiceEndpointQuery Query => query;

        public string HostName => query.ServiceName;

        public ValueTask PopulateAsync(IServiceEndpointBuilder endpoints, CancellationToken cancellationToken) =>
            endpoints.Endpoints.Count > 0 ? default : factory.PopulateAsync(this, endpoints, cancellationToken);

        public ValueTask DisposeAsync() => default;

        public override string ToString() => nameof(Quorate);
    }
}
