using System.Diagnostics;

namespace Quorate.ServiceDiscovery;

/// <summary>Marks the requests for a service, so that a request for one particular instance is never redirected.</summary>
internal sealed class MarkingHandler(ServiceRoutes routes) : DelegatingHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (ServiceName.IsIn(request.RequestUri))
            new ServiceCall(request.RequestUri!, routes, cancellationToken).AttachTo(request);
        return base.SendAsync(request, cancellationToken);
    }
}

/// <summary>Records the URL that a resolver receives, for the <see cref="ChoosingHandler"/> after that resolver.</summary>
internal sealed class NamingHandler : DelegatingHandler
{
    private static readonly HttpRequestOptionsKey<Uri?> s_name = new("Quorate.ServiceDiscovery.Name");

    public static Uri? ServiceOf(HttpRequestMessage request) =>
        request.Options.TryGetValue(s_name, out var url) && ServiceName.IsIn(url) ? url : null;

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Options.Set(s_name, request.RequestUri);
        return ServiceName.IsIn(request.RequestUri) ? ResolveAsync(request, cancellationToken) : base.SendAsync(request, cancellationToken);
    }

    /// <summary>Restores the Host header for a retry, because the resolver restores only the URL.</summary>
    private async Task<HttpResponseMessage> ResolveAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string? host = request.Headers.Host;
        try
        {
            return await SendThroughGateAsync(request, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            request.Headers.Host = host;
        }
    }

    private Task<HttpResponseMessage> SendThroughGateAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ResolverGate.Enter();
        try
        {
            return base.SendAsync(request, cancellationToken);
        }
        finally
        {
            ResolverGate.Leave();
        }
    }
}

/// <summary>Resolves a service, unless the application has added a handler that has already done so.</summary>
internal sealed class ResolvingHandler(Lazy<HttpMessageInvoker> resolver) : DelegatingHandler
{
    private static readonly HttpRequestOptionsKey<ResolvingHandler> s_sender = new("Quorate.ServiceDiscovery.Sender");

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (ServiceCall.Of(request)?.IsUnresolved(request) != true)
            return ContinueAsync(request, cancellationToken);
        request.Options.Set(s_sender, this);
        return resolver.Value.SendAsync(request, cancellationToken);
    }

    private Task<HttpResponseMessage> ContinueAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        base.SendAsync(request, cancellationToken);

    /// <summary>Returns a resolved request to the handlers of its own client.</summary>
    public sealed class Continuation : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.Options.TryGetValue(s_sender, out var sender)
                ? sender.ContinueAsync(request, cancellationToken)
                : throw new UnreachableException();
    }
}

/// <summary>Replaces a resolver's choice with that of the balancer, unless the address came from another provider.</summary>
internal sealed class ChoosingHandler(ServiceRoutes routes) : DelegatingHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        ResolverGate.Leave(); // the later handlers may block
        if (
            NamingHandler.ServiceOf(request) is { } service
            && routes.Find(service) is { } route
            && route.Addresses.Contains(request.Address())
        )
            request.ChooseInstance(route);
        return base.SendAsync(request, cancellationToken);
    }
}
