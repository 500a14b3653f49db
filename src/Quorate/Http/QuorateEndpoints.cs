using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Shell;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Extension methods that expose an embedded member's HTTP API, with the same routes as <c>quorate serve</c>.</summary>
public static class QuorateEndpoints
{
    /// <summary>
    /// The default path prefix of the HTTP API. The <c>quorate</c> command automatically looks for the API under this prefix.
    /// </summary>
    public const string DefaultPrefix = "/quorate";

    /// <summary>
    /// Maps the HTTP routes of the member that <c>AddQuorate</c> registered. The routes provide the status page, health checks, metrics,
    /// data access and administration.
    /// </summary>
    /// <param name="endpoints">The application's route builder.</param>
    /// <param name="prefix">The path prefix, or an empty string for the application's root.</param>
    /// <returns>A builder for conventions that apply to all of the routes.</returns>
    /// <exception cref="InvalidOperationException">No member is registered.</exception>
    /// <remarks>
    /// Any caller can read the status, health and metrics. By default, a caller that makes changes or accesses data needs the operator key
    /// from the member's data directory, or signs in as one of its users (see <see cref="Quorate.QuorateOptions.HttpChanges"/>).
    /// Alternatively, the application can authorize callers, as in <c>app.MapQuorate().RequireAuthorization("operators")</c>.
    /// </remarks>
    public static IEndpointConventionBuilder MapQuorate(this IEndpointRouteBuilder endpoints, string prefix = DefaultPrefix)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        _ = endpoints.ServiceProvider.GetService<Quorate.Testing.TestApplication>(); // gives a test's member the application's settings
        var member = endpoints.ServiceProvider.GetService<QuorateMember>()
            ?? throw new InvalidOperationException("No Quorate member is registered. Call services.AddQuorate(...) first.");
        return endpoints.MapQuorate(member, prefix);
    }

    /// <summary>Maps the routes of the specified member. Give each member in an application its own prefix.</summary>
    /// <param name="endpoints">The application's route builder.</param>
    /// <param name="member">The member.</param>
    /// <param name="prefix">The path prefix, or an empty string for the application's root.</param>
    /// <returns>A builder for conventions that apply to all of the routes.</returns>
    public static IEndpointConventionBuilder MapQuorate(this IEndpointRouteBuilder endpoints, IServed member, string prefix = DefaultPrefix)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(member);
        ArgumentNullException.ThrowIfNull(prefix);
        string path = prefix.Trim('/');
        var group = endpoints.MapGroup(path);
        foreach (var route in MemberHttp.RoutesOf(member))
            group.MapMethods(route.Path, route.Methods, route.Handler).WithDisplayName("quorate " + route.DisplayPath);
        AdvertiseAddress(endpoints, member, path);
        if (endpoints.ServiceProvider.GetService<IOptions<KestrelServerOptions>>() is { } kestrel)
            RequestLineLimit.ApplyTo(kestrel.Value.Limits, MemberRunner.Of(member).EventLog);
        // At the root, the application's own routes, such as / or /health, take precedence.
        if (path.Length == 0)
            ((IEndpointConventionBuilder)group).Add(static endpoint => ((RouteEndpointBuilder)endpoint).Order = 1);
        return group;
    }

    /// <summary>Advertises the HTTP address to the other members once the server is listening.</summary>
    private static void AdvertiseAddress(IEndpointRouteBuilder endpoints, IServed member, string path)
    {
        if (endpoints.ServiceProvider.GetService<IHostApplicationLifetime>() is not { } lifetime)
            return;
        var services = endpoints.ServiceProvider;
        lifetime.ApplicationStarted.Register(() =>
        {
            OperatorKey.Prepare(MemberHttp.OptionsOf(member));
            var urls = services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
            var places = urls.Select(url => HttpEndpoint.Parse(url, out _)).OfType<HttpEndpoint>().ToArray();
            if (places.Length == 0 || member.Http.Length > 0)
                return; // the application has set the address
            var best = places.OrderBy(p => p.Tls).ThenBy(p => p.IsLoopback).First();
            member.Http = (best with { Prefix = path.Length == 0 ? "" : "/" + path }).ToString();
        });
    }
}
