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

/// <summary>Reports each attempt to its routes. An attempt ends with the body of its response.</summary>
internal sealed class OutcomeHandler(Func<HttpRequestMessage, IEnumerable<ServiceRoute>> routesOf, ServiceDirectory directory)
    : DelegatingHandler
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Action<Outcome>? report = null;
        foreach (var route in routesOf(request))
            if (!cancellationToken.IsCancellationRequested && route.Begin(request.Address()) is { } attempt)
                report += outcome => route.End(attempt, outcome);
        return report is null ? base.SendAsync(request, cancellationToken) : ObserveAsync(request, report, cancellationToken);
    }

    private static Outcome OutcomeOf(HttpStatusCode status) =>
        status switch
        {
            >= HttpStatusCode.InternalServerError => Outcome.Failed,
            HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests => Outcome.Declined,
            _ => Outcome.Succeeded,
        };

    private async Task<HttpResponseMessage> ObserveAsync(
        HttpRequestMessage request,
        Action<Outcome> report,
        CancellationToken cancellationToken
    )
    {
        var address = request.Address();
        try
        {
            var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            var outcome = OutcomeOf(response.StatusCode);
            if (outcome == Outcome.Succeeded && ObservedStream.AppliesTo(request, response))
                await ObservedStream.ApplyAsync(response, report).ConfigureAwait(false);
            else
                report(outcome);
            return response;
        }
        catch (Exception failure)
        {
            if (failure is HttpRequestException or OperationCanceledException)
                directory.Suspect(address);
            if (failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError })
                directory.Report(address, ProbeResult.Unreachable); // more failures before the probe could open a circuit breaker
            var callersToken = ServiceCall.Of(request)?.CallersToken ?? cancellationToken;
            report(callersToken.IsCancellationRequested ? Outcome.Canceled : Outcome.Failed);
            throw;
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
