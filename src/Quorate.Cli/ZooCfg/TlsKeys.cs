namespace Quorate.Cli.ZooCfg;

/// <summary>Applies the <c>ssl.</c> keys for clients, and the <c>ssl.quorum.</c> keys for members.</summary>
internal static class TlsKeys
{
    private const string Clients = "ssl.";
    private const string Quorum = "ssl.quorum.";

    public static void Apply(ZooConfiguration zoo)
    {
        zoo.Set("tlsOnClientPort", zoo.Flag("client.portUnification"), "client.portUnification");
        bool verifiesHosts = !zoo.Flag("fips-mode");
        if (!verifiesHosts)
            zoo["fips-mode"]!.Warn("host names are not verified, and the operating system decides on FIPS compliance");
        if (ClientSwitch(zoo) is not null)
            ApplyClients(zoo, verifiesHosts);
        else
            zoo.Ignore(Clients, "no client port uses TLS", except: static e => e.Key.StartsWith(Quorum, StringComparison.Ordinal));
        if (zoo.Flag("sslQuorum"))
            ApplyQuorum(zoo, verifiesHosts);
        else
            zoo.Ignore(Quorum, "sslQuorum is not true");
    }

    /// <summary>Refuses TLS ports for which no layer has supplied the stores.</summary>
    public static void Conclude(ZooConfiguration zoo, SettingsReader higher)
    {
        var options = zoo.Options;
        if (options.TlsCertificate.Length == 0 && (options.SecureClientPort.Length > 0 || options.Compatibility.TlsOnClientPort))
            ClientSwitch(zoo)?.Refuse("TLS needs a certificate; set ssl.keyStore.location");
        if (zoo["sslQuorum"] is not { IsTrue: true } quorum || higher.IsGiven("tlsMembers"))
            return;
        if (options.TlsMembers == "true" || options.Compatibility.TlsMembersCertificate.Length == 0)
            quorum.Refuse("TLS between members needs both ssl.quorum.keyStore.location and ssl.quorum.trustStore.location");
    }

    /// <summary>Returns the setting that enables TLS for clients, if there is one.</summary>
    public static ZooEntry? ClientSwitch(ZooConfiguration zoo) =>
        zoo["secureClientPort"] ?? (zoo["client.portUnification"] is { IsTrue: true } shared ? shared : null);

    private static void ApplyClients(ZooConfiguration zoo, bool verifiesHosts)
    {
        const string any = Clients + "hostnameVerification";
        const string callers = Clients + "clientHostnameVerification";
        ApplyStore(zoo, Clients + "keyStore.", "tlsCertificate", "tlsPassword");
        ApplyStore(zoo, Clients + "trustStore.", "tlsAuthority", "tlsAuthorityPassword");
        ApplyPolicy(zoo, Clients, "tls", "tlsClients");
        zoo.Set("tlsVerifyClientHosts", verifiesHosts && zoo.Flag(any, true) && zoo.Flag(callers), any, callers);
        zoo.Set("x509", true);
    }

    private static void ApplyQuorum(ZooConfiguration zoo, bool verifiesHosts)
    {
        const string any = Quorum + "hostnameVerification";
        const string callers = Quorum + "clientHostnameVerification";
        zoo.Set("tlsMembers", "true", "sslQuorum");
        ApplyStore(zoo, Quorum + "keyStore.", "tlsMembersCertificate", "tlsMembersPassword");
        ApplyStore(zoo, Quorum + "trustStore.", "tlsMembers", "tlsMembersAuthorityPassword");
        ApplyPolicy(zoo, Quorum, "tlsMembers", "tlsMembersClientAuth");
        string sides =
            !verifiesHosts || !zoo.Flag(any, true) ? "none"
            : zoo.Flag(callers, true) ? "both"
            : "server";
        zoo.Set("tlsMembersVerifyHosts", sides, any, callers);
    }

    private static void ApplyStore(ZooConfiguration zoo, string prefix, string fileSetting, string passwordSetting)
    {
        if (zoo[prefix + "location"] is { Value.Length: > 0 } file)
            zoo.Set(fileSetting, DirectoryKeys.PathOf(file), file.Key);
        if (zoo[prefix + "type"] is { } type && type.Value.ToUpperInvariant() is not ("" or "JKS" or "PKCS12" or "PEM"))
            type.Refuse($"the store type '{type.Value}' is not supported; convert the store to PKCS12 with keytool");
        if (zoo[prefix + "passwordPath"] is { Value.Length: > 0 } path)
        {
            zoo[prefix + "password"]?.Mark(ZooStatus.Overridden, $"replaced by {path.Name}");
            zoo.Try(() => zoo.Set(passwordSetting, ConfigText.FirstLine(path.Value), path.Key));
        }
        else
            zoo.Copy(prefix + "password", passwordSetting);
    }

    private static void ApplyPolicy(ZooConfiguration zoo, string prefix, string settingPrefix, string clientAuthSetting)
    {
        string clientAuth = prefix + "clientAuth";
        string reverse = prefix + "allowReverseDnsLookup";
        zoo.Set(clientAuthSetting, zoo[clientAuth] is { Value.Length: > 0 } mode ? mode.Value.ToLowerInvariant() : "need", clientAuth);
        zoo.Set(settingPrefix + "ReverseDns", zoo.Flag(reverse, true), reverse);
        zoo.Copy(prefix + "ciphersuites", settingPrefix + "CipherSuites");
        if (zoo[prefix + "enabledProtocols"] is { } enabled)
        {
            zoo[prefix + "protocol"]?.Mark(ZooStatus.Overridden, $"replaced by {enabled.Name}");
            zoo.Copy(enabled.Key, settingPrefix + "Protocols");
        }
        else if (zoo[prefix + "protocol"] is { Value: not "TLS" } only)
            zoo.Copy(only.Key, settingPrefix + "Protocols");
    }
}
