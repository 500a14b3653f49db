namespace Quorate;

/// <summary>The options with which a member replaces a ZooKeeper server. <see cref="CompatibilitySettings"/> describes them.</summary>
internal sealed class CompatibilityOptions
{
    public string JaasFile { get; set; } = "";

    public string JaasSection { get; set; } = "Server";

    public string KerberosKeytab { get; set; } = "";

    public string KerberosPrincipal { get; set; } = "";

    public string KerberosConfig { get; set; } = "";

    public string KerberosRealm { get; set; } = "";

    public string KerberosNameRules { get; set; } = "DEFAULT";

    public bool KerberosRemoveHost { get; set; }

    public bool KerberosRemoveRealm { get; set; }

    /// <summary>Gets a value indicating whether a file for SASL logins is specified.</summary>
    public bool HasSasl => JaasFile.Length > 0 || KerberosKeytab.Length > 0;

    public string SaslSuperUsers { get; set; } = "";

    public string SaslSuperPassword { get; set; } = "";

    public bool SaslAllowFailed { get; set; }

    /// <summary>Gets or sets the <c>-D</c> options of the JVM, which <c>${name}</c> in the JAAS file refers to.</summary>
    public IReadOnlyDictionary<string, string> JavaProperties { get; set; } = new Dictionary<string, string>();

    public bool SaslAcls { get; set; }

    public string DigestAlgorithm { get; set; } = "SHA1";

    public bool X509 { get; set; }

    public string X509SuperUser { get; set; } = "";

    public string RequiredAuthSchemes { get; set; } = "";

    public bool CheckAcls { get; set; } = true;

    public bool TlsOnClientPort { get; set; }

    public string TlsMembersCertificate { get; set; } = "";

    public string TlsMembersPassword { get; set; } = "";

    public string TlsMembersAuthorityPassword { get; set; } = "";

    public string TlsProtocols { get; set; } = "";

    public string TlsCipherSuites { get; set; } = "";

    public bool TlsVerifyClientHosts { get; set; }

    public bool TlsReverseDns { get; set; }

    public string TlsMembersProtocols { get; set; } = "";

    public string TlsMembersCipherSuites { get; set; } = "";

    public string TlsMembersClientAuth { get; set; } = "need";

    public string TlsMembersVerifyHosts { get; set; } = "dialed";

    public bool TlsMembersReverseDns { get; set; }

    public string AdminServer { get; set; } = "";

    public string AdminServerPath { get; set; } = "/commands";

    public string Prometheus { get; set; } = "";

    public bool ReadOnlyMode { get; set; }

    public bool AllowReconfig { get; set; }

    /// <summary>Gets or sets the <c>server.N</c> lines of zoo.cfg. Empty for a standalone server, and without a zoo.cfg.</summary>
    public IReadOnlyList<ServerLine> Servers { get; set; } = [];

    /// <summary>Gets or sets the version of ZooKeeper's dynamic configuration file, or 0.</summary>
    public long ConfigVersion { get; set; }

    /// <summary>Gets or sets the number in ZooKeeper's <c>myid</c> file, if there is one.</summary>
    public long? ServerId { get; set; }

    /// <summary>Gets or sets ZooKeeper's <c>dataDir</c>. Empty without a zoo.cfg.</summary>
    public string DataDir { get; set; } = "";

    /// <summary>Gets or sets ZooKeeper's <c>dataLogDir</c>, which defaults to <see cref="DataDir"/>.</summary>
    public string DataLogDir { get; set; } = "";

    public bool Import { get; set; }
}
