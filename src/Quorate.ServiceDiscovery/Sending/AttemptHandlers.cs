using System.Net;

namespace Quorate.ServiceDiscovery;

/// <summary>Sends a retry or a hedged attempt to another instance, and explains why a service was looked up in DNS.</summary>
internal sealed class FailoverHandler : DelegatingHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var call = ServiceCall.Of(request);
        if (call?.IsUnresolved(request) == true)
            return SendByDnsAsync(request, cancellationToken);
        if (call?.Route is { } route)
        {
            bool isRepeated = call.Tried.Contains(request.Address());
            if (isRepeated)
                request.ChooseInstance(route);
            if (isRepeated || route.Addresses.Contains(request.Address()))
                call.Tried.Enqueue(request.Address());
        }
        return base.SendAsync(request, cancellationToken);
    }

    private async Task<HttpResponseMessage> SendByDnsAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var url = request.RequestUri!;
        try
        {
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (HttpRequestException failure) when (failure.HttpRequestError == HttpRequestError.NameResolutionError)
        {
            throw new HttpRequestException(
                failure.HttpRequestError,
                $"This application knows no ready instance of {url.Scheme}://{url.Host}, and the DNS lookup failed: {failure.Message}. "
                    + "Check `quorate services`, the Scope, and the connection to Quorate.",
                failure.InnerException
            );
        }
    }
}

/// <summary>Reports each attempt to its routes. A cancellation is a failure, because a timeout looks the same from here.</summary>
internal sealed class OutcomeHandler(Func<HttpRequestMessage, IEnumerable<ServiceRoute>> routesOf, ServiceDirectory directory)
    : DelegatingHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        List<(ServiceRoute, EndpointHistory)> attempts = [];
        foreach (var route in routesOf(request))
            if (!cancellationToken.IsCancellationRequested && route.Begin(request.Address()) is { } endpoint)
                attempts.Add((route, endpoint));
        return attempts.Count == 0 ? base.SendAsync(request, cancellationToken) : ObserveAsync(request, attempts, cancellationToken);
    }

    /// <summary>Matches the statuses that count toward the standard circuit breaker.</summary>
    private static bool IsFailure(HttpStatusCode status) =>
        status is >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests;

    private async Task<HttpResponseMessage> ObserveAsync(
        HttpRequestMessage request,
        List<(ServiceRoute Route, EndpointHistory Endpoint)> attempts,
        CancellationToken cancellationToken
    )
    {
        bool hasFailed = true;
        try
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            hasFailed = IsFailure(response.StatusCode);
            return response;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            var address = attempts[0].Endpoint.Address;
            directory.Suspect(address);
            if (failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError })
                directory.Report(address, ProbeResult.Unreachable); // more failures before the probe could open a circuit breaker
            throw;
        }
        finally
        {
            foreach (var (route, endpoint) in attempts)
                route.End(endpoint, hasFailed);
        }
    }
}

/// <summary>Reads a resolved service's response within the attempt. <see cref="HttpClient"/> reads it too late for a retry.</summary>
internal sealed class ReadAheadHandler(TimeProvider time) : DelegatingHandler
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        bool isResolved = ServiceCall.Of(request)?.IsUnresolved(request) == false;
        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (isResolved && ReadAheadStream.AppliesTo(request, response))
            await ReadAheadStream.ApplyAsync(response, time, cancellationToken).ConfigureAwait(false);
        return response;
    }
}
