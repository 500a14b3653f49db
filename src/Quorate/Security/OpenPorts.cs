using Quorate.Http;

namespace Quorate.Hosting;

/// <summary>Finds unsecured ports that other machines can reach.</summary>
internal static class OpenPorts
{
    /// <summary>Returns one warning for all such ports, or null if there are none.</summary>
    /// <param name="peer">The peer listen address, or null for none.</param>
    public static string? Warning(QuorateOptions options, string? peer, bool hasClientPort = true)
    {
        var open = new List<string>();
        if (hasClientPort && IsExposed(options.ZooKeeper) && !AuthenticationSettings.RequiresProof(options.Compatibility))
            open.Add($"the client port ({options.ZooKeeper}) lets any client read and write");
        if (peer is not null && IsExposed(peer) && options.Keys.Length + options.ClusterSecret.Length == 0 && !ChecksPeers(options))
            open.Add($"the peer port ({peer}) accepts any caller as a member");
        if (
            options.Http is not ("" or "none")
            && AuthenticationSettings.IsHttpOpen(options)
            && HttpEndpoint.Parse(options.Http, out _) is { IsLoopback: false } http
        )
            open.Add($"the HTTP port ({http}) lets any caller change the cluster");
        string ports = open.Count == 1 ? "an unsecured port" : "unsecured ports";
        return open.Count == 0 ? null : $"other machines can reach {ports}: {string.Join("; ", open)}. See docs/run/security.md";
    }

    /// <summary>Determines whether the peer port requires a member's certificate.</summary>
    public static bool ChecksPeers(QuorateOptions options) =>
        options.PeerTlsFiles is not null
        && PortSettings.PeerCertificateMode(options.Compatibility) == Wire.Tls.ClientCertificatePolicy.Need;

    private static bool IsExposed(string address) => Address.Parse(address, out _) is { IsLoopback: false };
}
