using Microsoft.AspNetCore.Http;
using Quorate.Http.Responses;
using Quorate.ServiceDiscovery;

namespace Quorate.Http.Data;

/// <summary>The HTTP route that lists the instances of services (docs/build/services.md).</summary>
internal sealed class ServiceApi(MemberClient member, DataRequestRunner runner)
{
    public HttpRoute[] Routes => [new("/api/services", runner.Wrap(ListAsync))];

    /// <summary>Reads all registries of a group that the user may read.</summary>
    public static async Task<List<ServiceInstanceJson>> ReadAsync(QuorateGroup group, CancellationToken cancellationToken)
    {
        var instances = new List<ServiceInstanceJson>();
        var maps = group.ListPrimitivesAsync(ServiceRecord.MapPrefix, QuoratePrimitiveKind.Map, cancellationToken);
        await foreach (var map in maps.ConfigureAwait(false))
        {
            await foreach (var entry in group.GetMap<string, byte[]>(map.Name).ReadAllAsync(cancellationToken).ConfigureAwait(false))
                instances.Add(Describe(ServiceRecord.ScopeOf(map.Name), entry));
        }
        return instances;
    }

    private static ServiceInstanceJson Describe(string scope, Entry<string, byte[]> entry)
    {
        var record = ServiceRecord.TryRead(entry.Value) ?? new(entry.Key, "", "", "unreadable", []);
        var endpoints = record.Endpoints.Select(static one => new ServiceEndpointJson(one.Name, one.Url.GetLeftPart(UriPartial.Authority)));
        return new(record.Service, scope, entry.Key, record.Machine, record.State, [.. endpoints]);
    }

    private async Task ListAsync(HttpContext context)
    {
        var instances = await ReadAsync(member.GroupOf(context), CancellationToken.None).ConfigureAwait(false);
        await Reply.JsonAsync(context, new ServicesJson(instances)).ConfigureAwait(false);
    }
}
