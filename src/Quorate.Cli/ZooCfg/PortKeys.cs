namespace Quorate.Cli.ZooCfg;

/// <summary>Applies the addresses of the client ports, the AdminServer and the Prometheus port.</summary>
internal static class PortKeys
{
    private const string AllInterfaces = "0.0.0.0";
    private const string Metrics = "org.apache.zookeeper.metrics.";

    public static void Apply(ZooConfiguration zoo, ServerLine? own)
    {
        var client = AddressOf(zoo, "clientPortAddress", "clientPort");
        if (own is not null && Address.Parse(own.ClientAddress, out _) is { } listed)
        {
            if (client is { } given && Contradicts(given, listed))
                zoo["clientPort"]!.Refuse($"{given} differs from the client address {listed} of server.{own.Id}; remove one of them");
            client = IsWildcard(listed) ? client ?? listed : listed;
        }
        zoo.Set("zookeeper", client is { } plain ? InFamilyOf(own, plain) : "none", "clientPort", "clientPortAddress");
        if (AddressOf(zoo, "secureClientPortAddress", "secureClientPort") is { } secure)
            zoo.Set("secureClientPort", InFamilyOf(own, secure), "secureClientPort", "secureClientPortAddress");
        // Quorate's own API is new to this deployment: it must neither be open to others nor take a port that is in use.
        zoo.Set("http", "127.0.0.1:0");
        zoo.Set("httpChanges", "operator");
        ApplyAdminServer(zoo);
        ApplyMetrics(zoo);
    }

    /// <summary>Checks the final addresses.</summary>
    public static void Conclude(ZooConfiguration zoo, SettingsReader higher)
    {
        var options = zoo.Options;
        if (options is { ZooKeeper: "none", SecureClientPort: "" } && zoo["clientPort"] is null)
            zoo.Refuse($"{zoo.Origin}: there is no client port; set clientPort, or end this server's line with ;PORT");
        RefuseSharedPorts(zoo);
        if (
            Quorate.Http.HttpEndpoint.Parse(options.Http, out _) is not { } http
            || Address.Parse(options.Compatibility.AdminServer, out _) is not { } admin
            || !Overlap(admin, http.Address)
        )
            return;
        higher.Add($"the AdminServer is disabled, because 'http' uses its port {admin.Port}; change http or admin.serverPort");
        options.Compatibility.AdminServer = "";
    }

    private static void RefuseSharedPorts(ZooConfiguration zoo)
    {
        string[] texts = [zoo.Options.ZooKeeper, zoo.Options.SecureClientPort, zoo.Options.Compatibility.Prometheus];
        Address[] addresses = [.. texts.Select(static text => Address.Parse(text, out _)).OfType<Address>()];
        foreach (var shared in addresses.Where((address, index) => addresses.Take(index).Any(earlier => Overlap(earlier, address))))
            zoo.Refuse($"{zoo.Origin}: port {shared.Port} is used twice; clientPort, secureClientPort and the metrics port must differ");
    }

    private static bool Overlap(Address first, Address second) =>
        first.Port > 0 && first.Port == second.Port && (IsWildcard(first) || IsWildcard(second) || first.Host == second.Host);

    /// <summary>Chooses the wildcard of the server's own address family. In Java, 0.0.0.0 includes IPv6.</summary>
    private static Address InFamilyOf(ServerLine? own, Address address) =>
        address.Host == AllInterfaces && own?.Host.Contains(':', StringComparison.Ordinal) == true ? address with { Host = "::" } : address;

    private static bool IsWildcard(Address address) => address.Host is AllInterfaces or "::";

    /// <summary>Compares two addresses without resolving names, because two names can refer to one host.</summary>
    private static bool Contradicts(Address given, Address listed) =>
        given.Port != listed.Port
        || (
            !IsWildcard(given)
            && !IsWildcard(listed)
            && System.Net.IPAddress.TryParse(given.Host, out var first)
            && System.Net.IPAddress.TryParse(listed.Host, out var second)
            && !first.Equals(second)
        );

    private static void ApplyAdminServer(ZooConfiguration zoo)
    {
        const string enable = "admin.enableServer";
        if (zoo[enable] is { IsFalse: true })
        {
            zoo[enable]!.Mark(ZooStatus.Honored, "the AdminServer is disabled");
            zoo.Ignore("admin.", "the AdminServer is disabled", except: static e => e.Key == enable);
            return;
        }
        if (zoo[enable] is { IsTrue: false } unclear)
            unclear.Warn("the AdminServer is enabled, because the value is not 'false'");
        var address = AddressOf(zoo, "admin.serverAddress", "admin.serverPort", 8080)!.Value;
        zoo.Set("adminServer", address, enable, "admin.serverAddress", "admin.serverPort");
        zoo.Copy("admin.commandURL", "adminServerPath");
    }

    private static void ApplyMetrics(ZooConfiguration zoo)
    {
        const string host = "metricsProvider.httpHost";
        const string port = "metricsProvider.httpPort";
        var provider = zoo["metricsProvider.className"];
        if (provider?.Value == Metrics + "prometheus.PrometheusMetricsProvider")
        {
            zoo.Set("prometheus", AddressOf(zoo, host, port, 7000)!.Value, provider.Key, host, port);
            return;
        }
        zoo.Ignore("metricsProvider.", "the Prometheus provider is not selected");
        if (provider is not null && !provider.Value.StartsWith(Metrics + "impl.", StringComparison.Ordinal))
            provider.Warn("no effect: only ZooKeeper's Prometheus provider is supported");
    }

    private static Address? AddressOf(ZooConfiguration zoo, string hostKey, string portKey, int? defaultPort = null)
    {
        var host = zoo[hostKey];
        if ((zoo.Number(portKey, 0, ushort.MaxValue) ?? defaultPort) is not { } port)
        {
            if (zoo[portKey] is null)
                host?.Refuse($"{portKey} is not set; add it, or remove this line");
            return null;
        }
        // Java resolves an empty host name to the loopback address.
        string name =
            host is null ? AllInterfaces
            : host.Value.Length == 0 ? "127.0.0.1"
            : host.Value.Trim('[', ']');
        var address = new Address(name, (int)port);
        if (Address.Parse(address.ToString(), out _) is null)
            host!.Refuse($"'{host.Value}' is not a host name or an IP address");
        return address;
    }
}
