using System.Text.Json;
using System.Text.Json.Serialization;

namespace Quorate.ServiceDiscovery;

/// <summary>The stored entry of one instance of a service. The command and the console read it too.</summary>
/// <param name="Instance">The random id of the running application.</param>
/// <param name="State">A string, so that later releases can add states. An unknown state receives no requests.</param>
internal sealed record ServiceRecord(string Service, string Instance, string Machine, string State, EndpointRecord[] Endpoints)
{
    public const string MapPrefix = "service-registry:";

    public const string Ready = "ready";
    public const string Unhealthy = "unhealthy";
    public const string Stopping = "stopping";

    /// <summary>Gets when the instance began to listen, or null if other instances may share its addresses, as behind a proxy.</summary>
    public DateTimeOffset? BoundAt { get; init; }

    /// <summary>
    /// Gets whether the instance may replace an empty list while it is unhealthy, because it has been ready and is not stopping. Release
    /// 0.4.0 neither writes nor reads this, so without it, a caller goes by the states that it has seen.
    /// </summary>
    public bool? IsFallback { get; init; }

    /// <summary>Names a registry's map. The suffix lets instances register and withdraw while the memory budget is used up.</summary>
    public static string MapOf(string scope) => $"{MapPrefix}{scope.ToLowerInvariant()}:use-reserve";

    public static string ScopeOf(string map) => map.Split(':')[1];

    /// <summary>Returns null if the value is malformed.</summary>
    public static ServiceRecord? TryRead(byte[] value)
    {
        try
        {
            var record = JsonSerializer.Deserialize(value, ServiceRecordContext.Default.ServiceRecord);
            return
                record is { Service: not null, Instance: not null, Machine: not null, State: not null, Endpoints: not null }
                && record.Endpoints.All(static one => one is { Name: not null, Url: { IsAbsoluteUri: true, Port: > 0 } })
                ? record
                : null;
        }
        catch (JsonException)
        {
            return null; // the caller reports the entry
        }
    }

    public byte[] ToBytes() => JsonSerializer.SerializeToUtf8Bytes(this, ServiceRecordContext.Default.ServiceRecord);
}

/// <summary>An address of an instance.</summary>
/// <param name="Name">The endpoint's name in lowercase. An endpoint without a name has that of its scheme.</param>
internal sealed record EndpointRecord(string Name, Uri Url)
{
    public override string ToString() => (Name == Url.Scheme ? "" : Name + "=") + Url.GetLeftPart(UriPartial.Authority);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ServiceRecord))]
internal sealed partial class ServiceRecordContext : JsonSerializerContext;
