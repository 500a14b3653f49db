using System.Collections.Concurrent;

namespace Quorate.ServiceDiscovery;

/// <summary>The state of one request for a service. It is mutable, because hedging copies the options before any attempt.</summary>
internal sealed class ServiceCall(Uri service, ServiceRoutes routes, CancellationToken callersToken)
{
    private static readonly HttpRequestOptionsKey<ServiceCall> s_key = new("Quorate.ServiceDiscovery.Call");

    private ServiceRoute? _route;

    /// <summary>Gets the URL that the application requested.</summary>
    public Uri Service => service;

    /// <summary>Gets the application's token. If an attempt is canceled without it, a resilience handler has stopped waiting.</summary>
    public CancellationToken CallersToken => callersToken;

    /// <summary>Gets the route, or null if Quorate does not resolve the URL. A slow attempt can outlast the route's idle time.</summary>
    public ServiceRoute? Route => _route = routes.Find(service) ?? _route;

    /// <summary>Gets the addresses of the attempts so far, including those that are still waiting.</summary>
    public ConcurrentQueue<Uri> Tried { get; } = new();

    public static ServiceCall? Of(HttpRequestMessage request) => request.Options.TryGetValue(s_key, out var call) ? call : null;

    public void AttachTo(HttpRequestMessage request) => request.Options.Set(s_key, this);

    public bool IsUnresolved(HttpRequestMessage request) => request.RequestUri?.Authority == service.Authority;
}
