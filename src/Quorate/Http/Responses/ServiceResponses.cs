namespace Quorate.Http.Responses;

/// <summary>A registered instance of a service.</summary>
/// <param name="Key">The key of its entry in the registry's map.</param>
/// <param name="State">ready, unhealthy, stopping, or unreadable for a malformed entry. Callers use only ready instances.</param>
internal sealed record ServiceInstanceJson(
    string Service,
    string Scope,
    string Key,
    string Machine,
    string State,
    IReadOnlyList<ServiceEndpointJson> Endpoints
) : ResponseJson;

/// <summary>An address of an instance.</summary>
/// <param name="Name">The name of the endpoint, or its scheme if it has none.</param>
internal sealed record ServiceEndpointJson(string Name, string Url);

internal sealed record ServicesJson(IReadOnlyList<ServiceInstanceJson> Instances) : ResponseJson;
