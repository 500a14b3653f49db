using Microsoft.Extensions.ServiceDiscovery;

namespace Quorate.ServiceDiscovery;

/// <summary>Selects the endpoints that match the schemes and the endpoint name of a URL.</summary>
internal static class EndpointChoice
{
    private static readonly string s_machine = Environment.MachineName;

    /// <summary>Leaves out another machine's loopback addresses, which would lead to an unrelated process on this one.</summary>
    public static IEnumerable<EndpointRecord> VisibleIn(ServiceRecord instance) =>
        instance.Endpoints.Where(one => !one.Url.IsLoopback || instance.Machine == s_machine);

    /// <summary>Returns the addresses for the first scheme that has any.</summary>
    public static Uri[] Select(ServiceRecord[] instances, ServiceEndpointQuery query, ServiceDiscoveryOptions options)
    {
        var found = instances
            .SelectMany(instance => VisibleIn(instance).Where(one => HasName(one, instance, query.EndpointName)))
            .Select(static one => one.Url)
            .Where(url => options.AllowAllSchemes || options.AllowedSchemes.Contains(url.Scheme, StringComparer.OrdinalIgnoreCase))
            .Distinct()
            .ToArray();
        return query.IncludedSchemes.Count == 0
            ? found
            : query
                .IncludedSchemes.Select(scheme => Array.FindAll(found, url => url.Scheme == scheme))
                .FirstOrDefault(static all => all.Length > 0, []);
    }

    /// <summary>Matches a name. Without one, a named endpoint is used only if it is the instance's only choice.</summary>
    private static bool HasName(EndpointRecord endpoint, ServiceRecord instance, string? name) =>
        !string.IsNullOrEmpty(name) ? endpoint.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
        : instance.Endpoints.Any(IsDefault) ? IsDefault(endpoint)
        : instance.Endpoints.Count(other => other.Url.Scheme == endpoint.Url.Scheme) == 1;

    private static bool IsDefault(EndpointRecord endpoint) => endpoint.Name == "default" || endpoint.Name == endpoint.Url.Scheme;
}
