using Microsoft.AspNetCore.Http;

namespace Quorate.ServiceDiscovery;

/// <summary>Reads YARP's configuration by reflection, because this package does not depend on YARP.</summary>
internal static class ProxyAffinity
{
    private const string Feature = "Yarp.ReverseProxy.Model.IReverseProxyFeature";

    private static readonly string[] s_path = ["Cluster", "Config", "SessionAffinity", "Enabled"];

    /// <summary>Determines whether YARP forwards an incoming request to a cluster that has session affinity.</summary>
    public static bool IsEnabledFor(HttpContext? context)
    {
        object? feature = context?.Features.FirstOrDefault(static one => one.Key.FullName == Feature).Value;
        return s_path.Aggregate(feature, static (owner, name) => owner?.GetType().GetProperty(name)?.GetValue(owner)) is true;
    }
}
