namespace Quorate.ServiceDiscovery;

/// <summary>Reads and changes the instance to which a resolved request is addressed.</summary>
internal static class RequestAddress
{
    public static Uri Address(this HttpRequestMessage request) => new(request.RequestUri!.GetLeftPart(UriPartial.Authority));

    public static void ChooseInstance(this HttpRequestMessage request, ServiceRoute route)
    {
        var current = request.Address();
        if (route.Choose(ServiceCall.Of(request)?.Tried.ToArray() ?? []) is not { } chosen || chosen == current)
            return;
        request.RequestUri = new UriBuilder(request.RequestUri!)
        {
            Scheme = chosen.Scheme,
            Host = chosen.Host,
            Port = chosen.Port,
        }.Uri;
        if (request.Headers.Host == route.HostNameOf(current)) // otherwise, the application has set it
            request.Headers.Host = route.HostNameOf(chosen);
    }
}
