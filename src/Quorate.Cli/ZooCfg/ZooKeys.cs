using System.Globalization;
using System.Text;

namespace Quorate.Cli.ZooCfg;

/// <summary>Classifies every ZooKeeper setting. The tables in docs/zookeeper/zoo-cfg.md are generated from this one.</summary>
internal static class ZooKeys
{
    public const string Jaas = "java.security.auth.login.config";
    public const string NameRules = "security.auth_to_local";
    public const string NeedsJaas = $"Kerberos needs a JAAS file; add -D{Jaas}=FILE to SERVER_JVMFLAGS, or remove this setting";
    private const ZooKeyScope InFile = ZooKeyScope.File;
    private const ZooKeyScope InJvm = ZooKeyScope.Jvm;

    private static readonly ZooKey[] s_honored =
    [
        Honored("dataDir dataLogDir", "ZooKeeper's files; `data` is the subdirectory quorate of dataLogDir, or else of dataDir", InFile),
        Honored("clientPort clientPortAddress", "sets `zookeeper`; default: all interfaces", InFile),
        Honored("tickTime minSessionTimeout maxSessionTimeout maxClientCnxns", "sets the setting of the same name", InFile),
        Honored("server.*", "a member or an observer, with its quorum port and client address; the election port is not used", InFile),
        Honored("group.* weight.*", "sets `quorums` and `protocol=zab`, unless the rule is a simple majority", InFile),
        Honored("dynamicConfigFile version", "the list of servers, and its version", InFile),
        Honored("standaloneEnabled", "unless false, a server that is the only one listed opens no quorum port", InFile),
        Honored("quorumListenOnAllIPs", "if true, `peer` listens on all interfaces", InFile),
        Honored("syncLimit", "raises `electionTimeoutMs`, to at most 1000 and one eighth of the minimum session timeout", InFile),
        Honored("reconfigEnabled", "sets `allowReconfig`", InFile),
        Honored("readonlymode.enabled", "sets `readOnlyMode`", InJvm),
        Honored("4lw.commands.whitelist extendedTypesEnabled enforceQuota", "sets the setting of the same name"),
        Honored("jute.maxbuffer", "sets the setting of the same name; a value above 8 MiB is lowered, with a warning", InJvm),
        Honored(
            "znode.container.checkIntervalMs znode.container.maxPerMinute znode.container.maxNeverUsedIntervalMs",
            "sets the setting of the same name",
            InJvm
        ),
        Protective("admin.enableServer admin.serverAddress", "sets `adminServer`; default: enabled on all interfaces"),
        Honored("admin.serverPort admin.commandURL", "sets `adminServer` and `adminServerPath`"),
        Honored(
            "metricsProvider.className metricsProvider.httpHost metricsProvider.httpPort",
            "sets `prometheus` if the class is the Prometheus provider; default: 0.0.0.0:7000",
            InFile
        ),
        Protective("audit.enable", "if true, `auditLog` is audit.log in the data directory"),
        Honored("skipACL", "`yes`, and no other value, sets `checkAcls=false`"),
        Protective(Jaas, "sets `jaasFile`, for Kerberos or DIGEST-MD5", InJvm),
        Honored("java.security.krb5.conf java.security.krb5.realm", "sets `kerberosConfig` and `kerberosRealm`", InJvm),
        Protective(NameRules, "sets `kerberosNameRules`"),
        Protective(
            "kerberos.removeHostFromPrincipal kerberos.removeRealmFromPrincipal",
            "sets `kerberosRemoveHost` and `kerberosRemoveRealm`"
        ),
        Protective("sasl.serverconfig allowSaslFailedClients", "sets `jaasSection` and `saslAllowFailed`"),
        Protective("sessionRequireClientSASLAuth enforce.auth.enabled enforce.auth.schemes", "sets `requiredAuthSchemes`"),
        Protective("superUser superUser.* SASLAuthenticationProvider.superPassword", "sets `saslSuperUsers` and `saslSuperPassword`"),
        Protective("X509AuthenticationProvider.superUser", "sets `x509SuperUser`"),
        Protective("DigestAuthenticationProvider.superDigest", "sets the setting of the same name"),
        Protective("DigestAuthenticationProvider.digestAlg", "sets `digestAlgorithm`"),
        Protective("authProvider.*", "enables ZooKeeper's SASL, X509, digest or IP provider; any other class stops the start"),
        Protective("secureClientPort secureClientPortAddress", "sets `secureClientPort`; default: all interfaces", InFile),
        Protective("client.portUnification", "sets `tlsOnClientPort`"),
        Protective("sslQuorum", "if true, members use TLS with the ssl.quorum stores", InFile),
        Protective(Ssl("keyStore.location keyStore.password keyStore.passwordPath"), "the certificate and its key"),
        Protective(Ssl("trustStore.location trustStore.password trustStore.passwordPath"), "the trusted certificates"),
        Protective(Ssl("keyStore.type trustStore.type"), "JKS, PKCS12 and PEM are recognized by content; any other type stops the start"),
        Protective(Ssl("clientAuth"), "whether the caller needs a certificate; default: need"),
        Protective(Ssl("protocol enabledProtocols ciphersuites"), "restricts the TLS versions and cipher suites"),
        Protective(
            Ssl("hostnameVerification clientHostnameVerification allowReverseDnsLookup") + " fips-mode",
            "controls how the host names in certificates are verified"
        ),
    ];

    private static readonly ZooKey[] s_security =
    [
        Security(
            "quorum.auth.serverRequireSasl quorum.auth.learnerRequireSasl",
            "members cannot require SASL of each other; "
                + "use mutual TLS (sslQuorum=true), or `secret` with `openPorts=client`, or set this to false",
            static (e, o) => !e.IsFalse && !SecretSettings.AuthenticatesMembers(o),
            InFile
        ),
        Security("requireKerberosConfig", NeedsJaas, static (e, o) => IsOn(e) && !o.Compatibility.HasSasl),
        Security(Ssl("crl ocsp"), "certificate revocation is not checked; set this to false to accept that", static (e, _) => IsOn(e)),
        Security(Ssl("context.supplier.class"), "a Java class cannot supply the TLS context; use key stores", static (e, _) => IsOn(e)),
        Security("ssl.authProvider", "certificates are authenticated only by the x509 provider; remove this setting", static (e, _) =>
            e.Value != "x509"
        ),
        Security(
            "DigestAuthenticationProvider.enabled",
            "the digest scheme cannot be disabled; remove this setting to accept that",
            static (e, _) => !e.IsTrue
        ),
        Security("ensembleAuthName", "the name of the ensemble is not checked; remove this setting to accept that", static (e, _) =>
            IsOn(e)
        ),
        Security(
            "admin.forceHttps admin.needClientAuth",
            "the AdminServer has no HTTPS; set admin.enableServer=false, or set this to false",
            static (e, o) => IsOn(e) && o.Compatibility.AdminServer.Length > 0
        ),
        Security(
            "metricsProvider.httpsPort metricsProvider.ssl.*",
            "the Prometheus port has no HTTPS; remove this setting, or remove metricsProvider.className",
            static (e, o) => IsOn(e) && e.Value != "-1" && o.Compatibility.Prometheus.Length > 0,
            InFile
        ),
        Security(
            "audit.impl.class",
            "a custom audit logger cannot be loaded; remove this setting, and collect the file `auditLog`",
            static (e, o) =>
                IsOn(e) && o.AuditLog.Length > 0 && !e.Value.StartsWith("org.apache.zookeeper.audit.", StringComparison.Ordinal)
        ),
        Security(
            "com.sun.net.ssl.checkRevocation java.security.properties jdk.tls.server.protocols jdk.tls.server.cipherSuites "
                + "jdk.tls.namedGroups",
            "the JVM's TLS policy is not applied; replace it with ssl.enabledProtocols and ssl.ciphersuites",
            static (e, o) => IsOn(e) && (o.TlsFiles ?? o.PeerTlsFiles) is not null,
            InJvm
        ),
        Security(
            "javax.net.ssl.trustStore",
            "the JVM's trust store is not used for clients; set ssl.trustStore.location",
            static (_, o) => o.TlsFiles is not null && o.TlsAuthority.Length == 0 && o.TlsClients != "none",
            InJvm
        ),
    ];

    private static readonly ZooKey[] s_noEffect =
    [
        Missed(
            "localSessionsEnabled localSessionsUpgradingEnabled",
            "sessions are always local in read-only mode, and otherwise replicated"
        ),
        Missed("oraclePath", "there is no oracle, so a cluster of two members needs both"),
        Missed("emulate353TTLNodes", "the TTL format of ZooKeeper 3.5.3 is not supported"),
        Missed("maxCnxns", "only maxClientCnxns and `clientMemoryBudget` limit connections"),
        Missed("admin.portUnification", "the AdminServer accepts only plain HTTP"),
        Missed("letAnySaslUserDoX", "SASL users have only the permissions that ACLs grant them"),
        Missed("requireClientAuthScheme", "ZooKeeper ignores this key too, so it requires no login; see sessionRequireClientSASLAuth"),
        Missed("quorum.auth.enableSasl", "members do not use SASL with each other; only TLS or `secret` authenticates them"),
        NoEffect(
            "quorum.auth.learner.saslLoginContext quorum.auth.server.saslLoginContext quorum.auth.learner.loginContext "
                + "quorum.auth.server.loginContext quorum.auth.kerberos.servicePrincipal",
            "members do not use SASL with each other"
        ),
        NoEffect("java.security.krb5.kdc", "a member never contacts the KDC"),
        NoEffect("peerType", "the role in the server's own line decides, as in ZooKeeper"),
        NoEffect("portUnification", "the quorum port uses either TLS or plain text, as sslQuorum specifies"),
        NoEffect("client.certReload sslQuorumReloadCertFiles", "changed certificate files are always reloaded"),
        NoEffect("initLimit", "a member may take any time to catch up"),
        NoEffect("forceSync", "see `storage`"),
        NoEffect(
            "autopurge.purgeInterval autopurge.snapRetainCount snapCount",
            "old files are deleted automatically; see `snapshotDueBytes`"
        ),
        NoEffect("sasl.client sasl.client.* sasl.clientconfig client.secure clientCnxnSocket request.timeout", "a setting of Java clients"),
    ];

    /// <summary>Gets all rows. The last one has the keys of <see cref="ZooKeeperSettings"/> that no other row has.</summary>
    public static IReadOnlyList<ZooKey> All { get; } = WithTuning([.. s_honored, .. s_security, .. s_noEffect]);

    public static ZooKey? Find(string key) => All.FirstOrDefault(row => row.Matches(key));

    /// <summary>Returns the key that an unknown one probably stands for, or null.</summary>
    public static string? Suggest(string key)
    {
        const int longest = 100;
        string plain = ZooKeeperSettings.WithoutPrefix(key);
        string number = string.Concat(key.Where(char.IsAsciiDigit).DefaultIfEmpty('1'));
        return key.Length > longest ? null
            : Find(plain) is not null ? plain
            : Settings.Nearest(plain, All.SelectMany(static r => r.Names).Select(n => n.Replace("*", number, StringComparison.Ordinal)));
    }

    /// <summary>Returns the table of the documentation.</summary>
    public static string Markdown()
    {
        var table = new StringBuilder("| key | class | notes |\n|---|---|---|\n");
        foreach (var row in All)
        {
            string names = string.Join(", ", row.Names.Select(name => row.Scope == InJvm ? $"`-D{name}`" : $"`{name}`"));
            string kind = row.Kind switch
            {
                ZooKeyKind.Honored => "honored",
                ZooKeyKind.Security => "security",
                _ => "no effect",
            };
            table.Append(CultureInfo.InvariantCulture, $"| {names} | {kind} | {row.About} |\n");
        }
        return table.ToString();
    }

    private static ZooKey[] WithTuning(ZooKey[] rows)
    {
        string more = Ssl("handshakeDetectionTimeoutMillis sslProvider") + " jvm.pause.* jaasLoginRenew kinit traceFile";
        var names = ZooKeeperSettings.All.Concat(more.Split(' ')).Where(name => name != "authProvider" && !rows.Any(r => r.Matches(name)));
        return [.. rows, NoEffect(string.Join(' ', names.Order(StringComparer.Ordinal)), "tunes a component that Quorate does not have")];
    }

    public static bool IsOn(ZooEntry entry) => !entry.IsFalse && entry.Value is not ("" or "0");

    private static string Ssl(string names) => string.Join(' ', names.Split(' ').Select(static name => $"ssl.{name} ssl.quorum.{name}"));

    private static ZooKey Honored(string names, string about, ZooKeyScope scope = default) =>
        new(names.Split(' '), ZooKeyKind.Honored, scope, about);

    private static ZooKey Protective(string names, string about, ZooKeyScope scope = default) =>
        Honored(names, about, scope) with
        {
            Protects = true,
        };

    private static ZooKey Security(
        string names,
        string reason,
        Func<ZooEntry, QuorateOptions, bool> refuses,
        ZooKeyScope scope = default
    ) => new(names.Split(' '), ZooKeyKind.Security, scope, reason) { Refuses = refuses, Protects = true };

    private static ZooKey NoEffect(string names, string about) => new(names.Split(' '), ZooKeyKind.NoEffect, default, about);

    private static ZooKey Missed(string names, string about) => NoEffect(names, about) with { Warns = IsOn };
}
