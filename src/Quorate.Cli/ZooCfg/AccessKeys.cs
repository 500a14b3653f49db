namespace Quorate.Cli.ZooCfg;

/// <summary>Applies the keys for authentication, ACLs and auditing.</summary>
internal static class AccessKeys
{
    private const string Krb5 = "java.security.krb5.";
    private const string Providers = "org.apache.zookeeper.server.auth.";
    private const string Sasl = Providers + "SASLAuthenticationProvider";
    private const string X509 = Providers + "X509AuthenticationProvider";

    /// <summary>Gets the ACL schemes that ZooKeeper knows only with a provider, and the providers' classes.</summary>
    public static IReadOnlyList<(string Scheme, string Provider)> OptionalProviders { get; } = [("sasl", Sasl), ("x509", X509)];

    public static void Apply(ZooConfiguration zoo)
    {
        if (zoo[ZooKeys.Jaas] is { } jaas)
            zoo.Set("jaasFile", Hosting.JaasFile.PathOf(jaas.Value.TrimStart('=')), jaas.Key);
        zoo.Options.Compatibility.JavaProperties = zoo
            .Entries.Where(static e => e.IsOption)
            .GroupBy(static e => e.Name[2..])
            .ToDictionary(static same => same.Key, static same => same.Last().Value);
        zoo.Copy("sasl.serverconfig", "jaasSection");
        zoo.Copy("SASLAuthenticationProvider.superPassword", "saslSuperPassword");
        zoo.Copy("X509AuthenticationProvider.superUser", "x509SuperUser");
        zoo.Copy("DigestAuthenticationProvider.superDigest", "DigestAuthenticationProvider.superDigest");
        zoo.Copy("DigestAuthenticationProvider.digestAlg", "digestAlgorithm");
        zoo.Set("saslAllowFailed", zoo.Flag("allowSaslFailedClients"), "allowSaslFailedClients");
        zoo.Set("checkAcls", zoo["skipACL"]?.Value != "yes", "skipACL");
        if (zoo["skipACL"] is { Value: not ("yes" or "no" or "false") } skip)
            skip.Mark(ZooStatus.NoEffect, "ACLs are checked, as in ZooKeeper, because the value is not 'yes'", isWarning: true);
        if (zoo.Flag("audit.enable"))
            zoo.Set("auditLog", "audit.log", "audit.enable");
        ApplyKerberos(zoo);
        ApplySuperUsers(zoo);
        ApplyRequiredSchemes(zoo);
        foreach (var provider in zoo.WithPrefix("authProvider."))
        {
            if (provider.Value == Sasl)
                zoo.Set("saslAcls", true, provider.Key);
            else if (provider.Value == X509)
                zoo.Set("x509", true, provider.Key);
            else if (provider.Value is not ("" or Providers + "DigestAuthenticationProvider" or Providers + "IPAuthenticationProvider"))
                provider.Refuse($"the Java class '{provider.Value}' cannot be loaded; use the sasl, x509, digest or ip scheme instead");
        }
    }

    /// <summary>Returns the optional schemes that ZooKeeper would provide. A TLS port for clients implies the x509 provider.</summary>
    public static string[] ProvidedSchemes(ZooConfiguration zoo)
    {
        var classes = zoo.WithPrefix("authProvider.").Select(static entry => entry.Value);
        if (TlsKeys.ClientSwitch(zoo) is not null)
            classes = classes.Append(X509);
        return [.. OptionalProviders.Where(known => classes.Contains(known.Provider)).Select(static known => known.Scheme)];
    }

    /// <summary>Applies what depends on the final data directory and JAAS file.</summary>
    public static void Conclude(ZooConfiguration zoo, SettingsReader higher)
    {
        var options = zoo.Options;
        if (options.AuditLog.Length > 0 && !higher.IsGiven("auditLog"))
            options.AuditLog = Path.Join(options.Data, options.AuditLog);
        if (options.Compatibility.HasSasl)
            return;
        zoo.Ignore(Krb5, "there is no JAAS file");
        foreach (var entry in zoo.WithPrefix("kerberos.remove").Concat(zoo.WithPrefix(ZooKeys.NameRules)).Where(ZooKeys.IsOn))
            entry.Refuse(ZooKeys.NeedsJaas);
        zoo.WithPrefix("authProvider.")
            .FirstOrDefault(static e => e.Value == Sasl)
            ?.Warn($"no client can log in with SASL, because there is no JAAS file; add -D{ZooKeys.Jaas}=FILE to SERVER_JVMFLAGS");
    }

    /// <summary>Determines whether an entry configures Kerberos at a member that does not use Kerberos.</summary>
    public static bool IsUnusedKerberosKey(ZooEntry entry, QuorateOptions options)
    {
        if (entry.Key != ZooKeys.NameRules && entry.Key.Split('.') is not (["kerberos", _] or ["java", "security", "krb5", _]))
            return false;
        try
        {
            return Hosting.JaasFile.KerberosOf(options.Compatibility) is null;
        }
        catch (QuorateConfigurationException)
        {
            return true; // the start reads the JAAS file again, and stops with this error
        }
    }

    private static void ApplyKerberos(ZooConfiguration zoo)
    {
        zoo.Copy(Krb5 + "conf", "kerberosConfig");
        zoo.Copy(Krb5 + "realm", "kerberosRealm");
        zoo.Copy(ZooKeys.NameRules, "kerberosNameRules");
        foreach (string part in (string[])["Host", "Realm"])
        {
            if (zoo[$"kerberos.remove{part}FromPrincipal"] is not { } entry)
                continue;
            zoo.Set("kerberosRemove" + part, entry.Value == "true", entry.Key);
            if (entry is { Value: not "true", IsFalse: false })
                entry.Warn("it counts as false, as in ZooKeeper, because the value is not exactly 'true'");
        }
    }

    private static void ApplySuperUsers(ZooConfiguration zoo)
    {
        var users = zoo.WithPrefix("superUser").ToArray();
        // ZooKeeper compares the whole value, so splitting it would grant privileges that ZooKeeper did not.
        foreach (var list in users.Where(static e => SettingValues.SplitList(e.Value) is not [var only] || only != e.Value))
            list.Mark(ZooStatus.NoEffect, "the value is not one user name; for several users, add superUser.1 and so on", isWarning: true);
        zoo.Set(
            "saslSuperUsers",
            string.Join(',', users.Where(static e => e.Status == ZooStatus.Honored).Select(static e => e.Value)),
            [.. users.Select(static e => e.Key)]
        );
    }

    private static void ApplyRequiredSchemes(ZooConfiguration zoo)
    {
        const string sasl = "sessionRequireClientSASLAuth";
        const string enabled = "enforce.auth.enabled";
        const string schemes = "enforce.auth.schemes";
        if (zoo.Flag(sasl))
            zoo.Set("requiredAuthSchemes", "sasl", sasl, enabled, schemes);
        else if (!zoo.Flag(enabled))
            zoo.Ignore(schemes, $"{enabled} is not true");
        else if (zoo[schemes] is { } list && list.Value.Any(char.IsLetter))
            zoo.Set("requiredAuthSchemes", list.Value, enabled, schemes);
        else
            zoo[enabled]!.Refuse($"no scheme is listed; set {schemes}");
    }
}
