using System.Collections.Concurrent;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Keeps a route for each URL that is in use.</summary>
internal sealed class ServiceRoutes
{
    private static readonly TimeSpan s_maxIdleTime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, ServiceRoute> _routes = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>The closed routes of registered services. A rare caller needs their history to take turns and to eject.</summary>
    private readonly ConcurrentDictionary<string, ServiceRoute> _closed = new(StringComparer.OrdinalIgnoreCase);

    public ServiceRoutes(
        ServiceDirectory directory,
        IOptions<ServiceDiscoveryOptions> options,
        TimeProvider time,
        IServiceProvider services
    )
    {
        (Directory, Options, Time) = (directory, options.Value, time);
        Telemetry = new(All, services);
    }

    public ServiceDirectory Directory { get; }

    public ServiceDiscoveryOptions Options { get; }

    public TimeProvider Time { get; }

    public DiscoveryTelemetry Telemetry { get; }

    private IEnumerable<ServiceRoute> All => _routes.Select(static one => one.Value);

    public ServiceRoute Open(ServiceEndpointQuery query, Func<Uri, ServiceEndpoint> createEndpoint) =>
        _routes.GetOrAdd($"{query}", url => Reopen(url) ?? new(query, createEndpoint, this));

    public void Close(string url)
    {
        if (!_routes.TryRemove(url, out var route))
            return;
        if (route.Addresses.Count > 0)
            _closed[url] = route;
        route.Close();
    }

    public ServiceRoute? Find(Uri url) => _routes.GetValueOrDefault(url.GetLeftPart(UriPartial.Authority));

    public IEnumerable<ServiceRoute> LeadingTo(Uri address) => All.Where(route => route.Addresses.Contains(address));

    /// <summary>Closes the idle routes. That fires their tokens, so a consumer that keeps a list, such as YARP, reopens its own.</summary>
    public void CloseIdle()
    {
        foreach (var route in All.Where(static route => route.IdleTime > s_maxIdleTime))
            Close(route.Url);
    }

    public HashSet<Uri> AddressesInUse()
    {
        HashSet<Uri> addresses = [];
        foreach (var route in All)
        {
            route.Update();
            addresses.UnionWith(route.Addresses);
        }
        return addresses;
    }

    private ServiceRoute? Reopen(string url)
    {
        if (_closed.TryRemove(url, out var route))
            route.MarkAsUsed();
        return route;
    }
}
