using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;
using Microsoft.Extensions.ServiceDiscovery.Http;

namespace Quorate.ServiceDiscovery;

/// <summary>Adds handlers to every HTTP client, which resolve services and send a retry to another instance. They never retry.</summary>
/// <remarks>
/// Without them, every retry can reach the same dead instance: concurrent requests share the round-robin position, and a resilience handler
/// that was added after service discovery retries the resolved address.
/// </remarks>
internal sealed class FailoverFilter(
    ServiceDirectory directory,
    IOptions<ServiceDiscoveryOptions> options,
    TimeProvider time,
    IServiceProvider services
) : IHttpMessageHandlerBuilderFilter, IDisposable
{
    /// <summary>The name of a type from a package that this one does not depend on.</summary>
    private const string ResilienceHandler = "Microsoft.Extensions.Http.Resilience.ResilienceHandler";

    private static readonly HttpRequestOptionsKey<Attempts> s_attempts = new("Quorate.ServiceDiscovery.Attempts");
    private static readonly HttpRequestOptionsKey<ResolvingHandler> s_sender = new("Quorate.ServiceDiscovery.Sender");

    /// <summary>The framework's resolving handler. All clients share it, so that it outlives the rotation of their handlers.</summary>
    private readonly Lazy<HttpMessageInvoker> _resolver = new(() =>
        new(services.GetRequiredService<IServiceDiscoveryHttpMessageHandlerFactory>().CreateHandler(new ResolvedHandler()))
    );

    public Action<HttpMessageHandlerBuilder> Configure(Action<HttpMessageHandlerBuilder> next) =>
        builder =>
        {
            next(builder);
            builder.AdditionalHandlers.Insert(0, new MarkingHandler());
            builder.AdditionalHandlers.Add(new ResolvingHandler(_resolver));
            builder.AdditionalHandlers.Add(new FailoverHandler(directory, options.Value));
            if (builder.AdditionalHandlers.Any(static one => one.GetType().FullName == ResilienceHandler))
                builder.AdditionalHandlers.Add(new ReadAheadHandler(time));
        };

    public void Dispose()
    {
        if (_resolver.IsValueCreated)
            _resolver.Value.Dispose();
    }

    private static Uri AddressOf(Uri url) => new(url.GetLeftPart(UriPartial.Authority));

    /// <summary>The URL that the application requested, and the addresses at which this request has failed.</summary>
    private sealed record Attempts(Uri Service, Uri[] Failed);

    /// <summary>Marks the requests for a service, so that a request for one particular instance is never redirected.</summary>
    private sealed class MarkingHandler : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (ServiceName.IsIn(request.RequestUri))
                request.Options.Set(s_attempts, new(request.RequestUri!, []));
            return base.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Resolves a service, unless the application has added a handler that has already done so.</summary>
    private sealed class ResolvingHandler(Lazy<HttpMessageInvoker> resolver) : DelegatingHandler
    {
        public Task<HttpResponseMessage> ContinueAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            base.SendAsync(request, cancellationToken);

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            if (!request.Options.TryGetValue(s_attempts, out var attempts) || request.RequestUri?.Authority != attempts.Service.Authority)
                return ContinueAsync(request, cancellationToken);
            request.Options.Set(s_sender, this);
            return resolver.Value.SendAsync(request, cancellationToken);
        }
    }

    /// <summary>Returns a resolved request to the handlers of its own client.</summary>
    private sealed class ResolvedHandler : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.Options.TryGetValue(s_sender, out var sender)
                ? sender.ContinueAsync(request, cancellationToken)
                : throw new System.Diagnostics.UnreachableException();
    }

    /// <summary>Reads a resolved service's response within the attempt. <see cref="HttpClient"/> reads it too late for a retry.</summary>
    private sealed class ReadAheadHandler(TimeProvider time) : DelegatingHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            bool isResolved =
                request.Options.TryGetValue(s_attempts, out var attempts) && request.RequestUri?.Authority != attempts.Service.Authority;
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (isResolved && ReadAheadStream.AppliesTo(request, response))
                await ReadAheadStream.ApplyAsync(response, time, cancellationToken).ConfigureAwait(false);
            return response;
        }
    }

    private sealed class FailoverHandler(ServiceDirectory directory, ServiceDiscoveryOptions options) : DelegatingHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            request.Options.TryGetValue(s_attempts, out var attempts)
                ? AttemptAsync(request, attempts, cancellationToken)
                : base.SendAsync(request, cancellationToken);

        private async Task<HttpResponseMessage> AttemptAsync(
            HttpRequestMessage request,
            Attempts attempts,
            CancellationToken cancellationToken
        )
        {
            var url = request.RequestUri!;
            if (attempts.Failed.Length > 0 && attempts.Failed.Contains(AddressOf(url)) && FindOther(attempts) is { } other)
                request.RequestUri = url = new Uri(other.GetLeftPart(UriPartial.Authority) + url.PathAndQuery);
            try
            {
                return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            }
            catch (HttpRequestException failure)
                when (failure.HttpRequestError == HttpRequestError.NameResolutionError && url.Authority == attempts.Service.Authority)
            {
                throw new HttpRequestException(
                    failure.HttpRequestError,
                    $"This application knows no ready instance of {url.Scheme}://{url.Host}, and the DNS lookup failed: {failure.Message}. "
                        + "Check `quorate services`, the Scope, and the connection to Quorate.",
                    failure.InnerException
                );
            }
            catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
            {
                var address = AddressOf(url);
                if (!directory.Suspect(address))
                    throw;
                request.Options.Set(s_attempts, attempts with { Failed = [.. attempts.Failed, address] });
                if (failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError })
                    directory.Report(address, ProbeResult.Unreachable); // more failures before the probe could open a circuit breaker
                throw;
            }
        }

        private Uri? FindOther(Attempts attempts)
        {
            if (!ServiceEndpointQuery.TryParse(attempts.Service.GetLeftPart(UriPartial.Authority), out var query))
                return null;
            var all = EndpointChoice.Select(directory.UsableInstancesOf(query.ServiceName), query, options);
            var others = directory.PreferReachable([.. all.Except(attempts.Failed)]);
            return others.Length > 0 ? others[Random.Shared.Next(others.Length)] : null;
        }
    }
}
