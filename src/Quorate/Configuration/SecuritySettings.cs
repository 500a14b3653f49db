namespace Quorate;

/// <summary>Lists the settings that protect a member, and finds combinations of them that protect less than they appear to.</summary>
internal static class SecuritySettings
{
    /// <summary>Returns whether an empty value from a file or the environment must not replace an earlier value.</summary>
    public static bool Has(Setting setting) =>
        EffectOfEmpty(setting) is not null
        || setting.Name is "tlsProtocols" or "tlsCipherSuites"
        || setting.Name.StartsWith("tlsMembers", StringComparison.Ordinal)
        || setting.Name
            is "tlsKey"
                or "tlsPassword"
                or "tlsAuthorityPassword"
                or "httpChanges"
                or "keys"
                or "clusterSecret"
                or "secret"
                or "4lw.commands.whitelist";

    /// <summary>Returns which protection is off while the setting is empty, or null if none is.</summary>
    public static string? EffectOfEmpty(Setting setting) =>
        setting.Name switch
        {
            "users" => "every client that connects has all permissions",
            "jaasFile" or "kerberosKeytab" => "no client can log in with SASL",
            "requiredAuthSchemes" => "ZooKeeper clients do not need to authenticate",
            "auditLog" => "no audit log is kept",
            "secureClientPort" => "there is no port for clients with TLS",
            "tlsCertificate" => "this member does not use TLS",
            "tlsAuthority" => "clients do not need a certificate from your own CA",
            "tlsClients" => "clients need a certificate only if tlsAuthority is set",
            "tlsMembers" => "links between members are not encrypted",
            _ => null,
        };

    /// <summary>Returns a warning for each TLS setting that is valid but does not have the effect that it suggests.</summary>
    public static IEnumerable<string> TlsWarnings(QuorateOptions options)
    {
        bool hasCertificate = options.TlsCertificate.Length > 0;
        bool hasSecurePort = options.HasClientPort && PortSettings.WidestTlsAddress(options) is not null;
        bool hasHttps = options.Http.StartsWith("https://", StringComparison.OrdinalIgnoreCase);
        bool securesMembers = options.PeerTlsFiles is not null;
        if (options.SecureClientPort.Length > 0 && !hasSecurePort)
        {
            yield return "secureClientPort: no TLS port is opened, because "
                + (
                    options.HasClientPort
                        ? "no certificate is configured: set tlsCertificate"
                        : "this kind of member serves clients only over HTTP"
                );
        }
        if (hasCertificate && !hasSecurePort && !hasHttps && !securesMembers)
            yield return "tlsCertificate: nothing is encrypted, because no port uses TLS: set secureClientPort, tlsMembers or HTTPS";
        if (options.ClientCertificateMode == Wire.Tls.ClientCertificatePolicy.None)
            yield break;
        if (!hasSecurePort && (options.TlsClients.Length > 0 || !securesMembers))
        {
            yield return (options.TlsClients.Length > 0 ? "tlsClients" : "tlsAuthority")
                + ": client certificates are not checked, because this member has no TLS client port: set secureClientPort";
        }
        if (hasSecurePort && options.TlsAuthority.Length == 0)
            yield return "tlsClients: client certificates from every CA in the system trust store are accepted: set tlsAuthority";
    }
}
