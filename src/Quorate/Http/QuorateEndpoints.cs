using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Http;
using Quorate.Shell;

namespace Microsoft.AspNetCore.Builder;

/// <summary>app.MapQuorate(): an embedded member answers over HTTP what one of `quorate serve` does.</summary>
public static class QuorateEndpoints
{
    /// <summary>Where the member is mapped unless told otherwise; the `quorate` command looks there by itself.</summary>
    public const string DefaultPrefix = "/quorate";

    /// <summary>
    /// Maps the member of services.AddQuorate(...): the page, health, metrics, status and the changes of the cluster.
    /// Reading is open to whoever reaches the port. Changes need the operator's key, which is a file in the member's data directory,
    /// or an authorization: app.MapQuorate().RequireAuthorization("operators").
    /// </summary>
    /// <param name="endpoints">The application.</param>
    /// <param name="prefix">Empty: the root of the application.</param>
    public static IEndpointConventionBuilder MapQuorate(this IEndpointRouteBuilder endpoints, string prefix = DefaultPrefix)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var member = endpoints.ServiceProvider.GetService<QuorateMember>()
            ?? throw new InvalidOperationException("there is no member in this application: call services.AddQuorate(...) first");
        return endpoints.MapQuorate(member, prefix);
    }

    /// <summary>Maps one of several members, each with a prefix of its own.</summary>
    public static IEndpointConventionBuilder MapQuorate(this IEndpointRouteBuilder endpoints, IServed member, string prefix = DefaultPrefix)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(member);
        ArgumentNullException.ThrowIfNull(prefix);
        string path = prefix.Trim('/');
        var group = endpoints.MapGroup(path);
        foreach (var route in MemberHttp.RoutesOf(member))
            group.MapMethods(route.Path, route.Methods, route.Answer).WithDisplayName("quorate " + route.Shown);
        TellWhere(endpoints, member, path);
        // At the root the application may have a page or a /health of its own: then that one answers.
        if (path.Length == 0) ((IEndpointConventionBuilder)group).Add(static endpoint => ((RouteEndpointBuilder)endpoint).Order = 1);
        return group;
    }

    /// <summary>Once the server listens it is known where operators can ask this member, and the other members are told.</summary>
    private static void TellWhere(IEndpointRouteBuilder endpoints, IServed member, string path)
    {
        if (endpoints.ServiceProvider.GetService<IHostApplicationLifetime>() is not { } lifetime) return;
        var services = endpoints.ServiceProvider;
        lifetime.ApplicationStarted.Register(() =>
        {
            OperatorKey.Prepare(MemberHttp.OptionsOf(member));
            var urls = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
            var places = urls.Select(url => HttpPlace.Parse(url, out _)).OfType<HttpPlace>().ToArray();
            if (places.Length == 0 || member.Http.Length > 0) return; // the application has said it
            var best = places.OrderBy(p => p.Tls).ThenBy(p => p.IsLoopback).First();
            member.Http = (best with { Prefix = path.Length == 0 ? "" : "/" + path }).ToString();
        });
    }
}
