using Quorate.Http;
using Quorate.Http.Overview;

namespace Quorate.Hosting;

/// <summary>Finds unsecured ports that other machines can reach.</summary>
internal static class OpenPorts
{
    /// <summary>Logs what is unprotected, and returns the advice for the console, which only a member with a secret shows.</summary>
    /// <exception cref="QuorateConfigurationException">A port would be open because the secret is blank.</exception>
    public static Advice? Report(QuorateOptions options, string? peer, bool hasClientPort, IEventLog eventLog)
    {
        if (options.Secret.Length > 0 && HttpEndpoint.Parse(options.Http, out _) is { IsLoopback: false, Tls: false } http)
            eventLog.Log(
                LogEvent.Setting,
                Severity.Info,
                $"the secret does not encrypt HTTP ({http}): send the operator's key only through a tunnel or a TLS proxy"
            );
        if (Warning(options, peer, hasClientPort) is not { } warning)
            return null;
        if (options is { ExpectsSecret: true, Secret: "" })
            throw new QuorateConfigurationException($"secret: the value is empty; set it, or remove the setting. Without it, {warning}");
        eventLog.Log(LogEvent.OpenPort, Severity.Warning, warning);
        if (options.Secret.Length + options.ClusterSecret.Length == 0)
            return null;
        string step =
            options.Secret.Length == 0
                ? "The setting clusterSecret protects only the peer port. Move to the setting secret, which takes two rolling restarts."
                : "When all callers have a credential, remove the setting that opens the port, and restart one member at a time.";
        string title = "Open to other machines: " + string.Join("; ", Find(options, peer, hasClientPort));
        return new Advice("open-ports", ClusterSummary.Warning, title, "run/security.md#change-the-secret", [new(step)]);
    }

    /// <summary>Returns one warning for all such ports, or null if there are none.</summary>
    /// <param name="peer">The peer listen address, or null for none.</param>
    public static string? Warning(QuorateOptions options, string? peer, bool hasClientPort = true)
    {
        var open = Find(options, peer, hasClientPort);
        string ports = open.Count == 1 ? "an unsecured port" : "unsecured ports";
        string cause = options is { Secret: "", ClusterSecret.Length: > 0 }
            ? "Unlike 'secret', clusterSecret protects only the peer port. "
            : "";
        return open.Count == 0 ? null : $"other machines can reach {ports}: {string.Join("; ", open)}. {cause}See docs/run/security.md";
    }

    private static List<string> Find(QuorateOptions options, string? peer, bool hasClientPort)
    {
        var open = new List<string>();
        bool needsNoLogin = hasClientPort && !AuthenticationSettings.RequiresProof(options.Compatibility);
        if (needsNoLogin && IsExposed(options.ZooKeeper) && !SecretSettings.AuthenticatesClients(options))
            open.Add($"the client port ({options.ZooKeeper}) lets any client read and write");
        if (
            needsNoLogin
            && options.Secret.Length + options.ClusterSecret.Length > 0
            && options.ClientCertificateMode != Wire.Tls.ClientCertificatePolicy.Need
            && options.SecureAddress() is { IsLoopback: false } secure
        )
            open.Add($"the TLS client port ({secure}) needs neither a key nor a certificate");
        if (peer is not null && IsExposed(peer) && options.Keys.Length == 0 && !SecretSettings.AuthenticatesMembers(options))
            open.Add($"the peer port ({peer}) accepts any caller as a member");
        if (
            options.Http is not ("" or "none")
            && AuthenticationSettings.IsHttpOpen(options)
            && HttpEndpoint.Parse(options.Http, out _) is { IsLoopback: false } http
        )
            open.Add($"the HTTP port ({http}) lets any caller change the cluster");
        return open;
    }

    /// <summary>Determines whether the peer port requires a member's certificate.</summary>
    public static bool ChecksPeers(QuorateOptions options) =>
        options.PeerTlsFiles is not null && options.Compatibility.TlsMembersClientAuth.Equals("need", StringComparison.OrdinalIgnoreCase);

    private static bool IsExposed(string address) => Address.Parse(address, out _) is { IsLoopback: false };
}
