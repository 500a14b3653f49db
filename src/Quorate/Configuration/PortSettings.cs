using Quorate.Wire.Tls;

namespace Quorate;

/// <summary>Interprets and validates the <see cref="CompatibilityOptions"/> for TLS and for ZooKeeper's monitoring ports.</summary>
internal static class PortSettings
{
    /// <summary>Returns the listen address for plaintext clients, or null if the member has only a TLS port.</summary>
    public static string? PlainAddress(QuorateOptions options) => options.ZooKeeper == "none" ? null : options.ZooKeeper;

    /// <summary>Returns an address at which TLS clients arrive, and prefers one that other machines can reach.</summary>
    public static Address? WidestTlsAddress(QuorateOptions options) =>
        options.Compatibility.TlsOnClientPort && options.SecureAddress() is not { IsLoopback: false }
            ? Address.Parse(options.ZooKeeper, out _)
            : options.SecureAddress();

    public static ClientCertificatePolicy PeerCertificateMode(CompatibilityOptions options) =>
        Enum.Parse<ClientCertificatePolicy>(options.TlsMembersClientAuth, ignoreCase: true);

    public static TlsRules ClientRules(CompatibilityOptions options) =>
        new(options.TlsProtocols, options.TlsCipherSuites)
        {
            ChecksClientName = options.TlsVerifyClientHosts,
            UsesReverseDns = options.TlsReverseDns,
            TrustsAsJava = options.DataDir.Length > 0,
        };

    /// <summary>Returns the files for encrypted links between members, or null if there is no certificate.</summary>
    public static TlsFiles? PeerFiles(QuorateOptions options)
    {
        var more = options.Compatibility;
        bool hasOwnKey = more.TlsMembersCertificate.Length > 0;
        bool hasOwnTrust = SettingValues.Flag(options.TlsMembers, out _) is not null;
        bool hasOwnPassword = hasOwnTrust && (hasOwnKey || more.TlsMembersAuthorityPassword.Length > 0);
        var files = hasOwnKey ? new TlsFiles(more.TlsMembersCertificate, Password: more.TlsMembersPassword) : options.TlsFiles;
        return files is null
            ? null
            : files with
            {
                Authority = hasOwnTrust ? options.TlsMembers : options.TlsAuthority,
                Rules = PeerRules(more, dialsAnyAddress: options.Join.Length > 0),
                AuthorityPassword = hasOwnPassword ? more.TlsMembersAuthorityPassword : options.TlsAuthorityPassword,
            };
    }

    /// <summary>Returns the first error, or null if the options are valid.</summary>
    public static string? Check(QuorateOptions options)
    {
        var more = options.Compatibility;
        if (PlainAddress(options) is null && (options.SecureAddress() is null || more.TlsOnClientPort))
            return "zookeeper: 'none' needs a separate TLS port: set secureClientPort and tlsCertificate, and not tlsOnClientPort";
        if (more.TlsOnClientPort && options.TlsFiles is null)
            return "tlsOnClientPort: TLS needs a certificate: set tlsCertificate";
        if (more.TlsMembersCertificate.Length > 0 && options.PeerTlsFiles is null)
            return "tlsMembersCertificate: links between members would not be encrypted: set tlsMembers";
        if (more.TlsMembersClientAuth.ToUpperInvariant() is not ("NONE" or "WANT" or "NEED"))
            return $"tlsMembersClientAuth: '{more.TlsMembersClientAuth}' is not allowed; it must be none, want or need";
        if (more.TlsMembersVerifyHosts is not ("none" or "dialed" or "server" or "both"))
            return $"tlsMembersVerifyHosts: '{more.TlsMembersVerifyHosts}' is not allowed; it must be none, dialed, server or both";
        if (!more.AdminServerPath.StartsWith('/'))
            return $"adminServerPath: '{more.AdminServerPath}' is not allowed; it must begin with /";
        return CheckRules("tlsProtocols", new(more.TlsProtocols))
            ?? CheckRules("tlsCipherSuites", ClientRules(more))
            ?? CheckRules("tlsMembersProtocols", new(more.TlsMembersProtocols))
            ?? CheckRules("tlsMembersCipherSuites", PeerRules(more))
            ?? CheckListener("adminServer", more.AdminServer, options)
            ?? CheckListener("prometheus", more.Prometheus, options);
    }

    /// <param name="dialsAnyAddress">Whether peers are dialed at discovered IP addresses, which no certificate can list.</param>
    private static TlsRules PeerRules(CompatibilityOptions options, bool dialsAnyAddress = false) =>
        new(options.TlsMembersProtocols, options.TlsMembersCipherSuites)
        {
            ServerName = options.TlsMembersVerifyHosts switch
            {
                "none" => ServerNameCheck.None,
                "server" or "both" => ServerNameCheck.HostOrAddress,
                _ => dialsAnyAddress ? ServerNameCheck.None : ServerNameCheck.Dialed,
            },
            ChecksClientName = options.TlsMembersVerifyHosts == "both",
            UsesReverseDns = options.TlsMembersReverseDns,
            TrustsAsJava = options.DataDir.Length > 0,
        };

    private static string? CheckRules(string setting, TlsRules rules)
    {
        try
        {
            rules.Resolve();
            return null;
        }
        catch (TlsException invalid)
        {
            return $"{setting}: {invalid.Message}";
        }
    }

    private static string? CheckListener(string setting, string address, QuorateOptions options) =>
        address.Length == 0 ? null
        : Address.Parse(address, out string reason) is null ? $"{setting}: '{address}' is not HOST:PORT: {reason}"
        : options.HasClientPort ? null
        : $"{setting}: this kind of member serves no ZooKeeper clients: remove the setting";
}
