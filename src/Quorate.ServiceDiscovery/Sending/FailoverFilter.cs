using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.ServiceDiscovery.Http;

namespace Quorate.ServiceDiscovery;

/// <summary>Adds handlers that resolve services and choose instances to every HTTP client and to YARP. They never retry.</summary>
/// <remarks>
/// The framework's resolver uses round robin, and cannot be given another policy. A resilience handler that was added after it retries the
/// resolved address.
/// </remarks>
internal sealed class FailoverFilter(
    IServiceDiscoveryHttpMessageHandlerFactory framework,
    ServiceRoutes routes,
    IHttpContextAccessor incoming
) : IHttpMessageHandlerBuilderFilter, IServiceDiscoveryHttpMessageHandlerFactory, IDisposable
{
    /// <summary>The name of a type from a package that this one does not depend on.</summary>
    private const string ResilienceHandler = "Microsoft.Extensions.Http.Resilience.ResilienceHandler";

    /// <summary>The name of the internal type that <c>AddServiceDiscovery</c> adds to a client.</summary>
    private const string FrameworkResolver = "Microsoft.Extensions.ServiceDiscovery.Http.ResolvingHttpDelegatingHandler";

    /// <summary>The framework's resolving handler. All clients share it, so that it outlives the rotation of their handlers.</summary>
    private readonly Lazy<HttpMessageInvoker> _resolver = new(() => new(framework.CreateHandler(new ResolvingHandler.Continuation())));

    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) =>
        builder =>
        {
            next(builder);
            var handlers = builder.AdditionalHandlers;
            DelegatingHandler[] configured = [.. handlers, new ResolvingHandler(_resolver)];
            handlers.Clear();
            handlers.Add(new MarkingHandler(routes));
            foreach (var handler in configured.SelectMany(SurroundResolver))
                handlers.Add(handler);
            handlers.Add(new FailoverHandler());
            handlers.Add(
                new OutcomeHandler(static request => ServiceCall.Of(request)?.Route is { } route ? [route] : [], routes.Directory)
            );
            if (configured.Any(static one => one.GetType().FullName == ResilienceHandler))
                handlers.Add(new ReadAheadHandler(routes.Time));
        };

    /// <summary>Creates the handler of YARP's forwarder.</summary>
    public HttpMessageHandler CreateHandler(HttpMessageHandler handler)
    {
        var outcomes = new OutcomeHandler(RoutesOfForwarded, routes.Directory) { InnerHandler = handler };
        return new NamingHandler { InnerHandler = framework.CreateHandler(new ChoosingHandler(routes) { InnerHandler = outcomes }) };
    }

    public void Dispose()
    {
        if (_resolver.IsValueCreated)
            _resolver.Value.Dispose();
    }

    /// <summary>
    /// Finds the routes by the address, because YARP may have chosen it. A request that YARP pins to an instance has none: one user's errors
    /// would all count against that instance, and its ejection would move the sessions of the other users.
    /// </summary>
    private IEnumerable<ServiceRoute> RoutesOfForwarded(HttpRequestMessage request) =>
        NamingHandler.ServiceOf(request) is null && ProxyAffinity.IsEnabledFor(incoming.HttpContext)
            ? []
            : routes.LeadingTo(request.Address());

    /// <summary>Chooses the instance right after a resolver, so that the application's later handlers see the final address.</summary>
    private DelegatingHandler[] SurroundResolver(DelegatingHandler handler) =>
        handler is ResolvingHandler || handler.GetType().FullName == FrameworkResolver
            ? [new NamingHandler(), handler, new ChoosingHandler(routes)]
            : [handler];
}
