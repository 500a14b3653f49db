using System.Globalization;
using Quorate.Runtime.Registers;
using Quorate.Wire.Tls;

namespace Quorate;

// Encryption, authentication and auditing (docs/run/security.md).
public sealed partial class QuorateOptions
{
    private static readonly string[] s_tlsClients = ["none", "want", "need"];
    private string _tlsClients = "";

    /// <summary>Gets or sets the address on which this member accepts TLS connections from ZooKeeper and .NET clients.</summary>
    /// <remarks>
    /// Specify HOST:PORT, or only a port. If you specify only a port, the host comes from the <see cref="ZooKeeper"/> property. If the
    /// value is empty, the member has no TLS port.
    /// </remarks>
    public string SecureClientPort { get; set; } = "";

    /// <summary>Gets or sets the path of this member's certificate file, in PEM, PKCS#12 or JKS format.</summary>
    /// <remarks>In a PEM file, put any intermediate certificates after the member's certificate.</remarks>
    public string TlsCertificate { get; set; } = "";

    /// <summary>
    /// Gets or sets the path of the private key (PEM). If the path is empty, the key is read from <see cref="TlsCertificate"/>.
    /// </summary>
    public string TlsKey { get; set; } = "";

    /// <summary>Gets or sets the password of the private key or key store.</summary>
    public string TlsPassword { get; set; } = "";

    /// <summary>
    /// Gets or sets the path of the trusted CA certificates (PEM, PKCS#12 or JKS). If the path is empty, the system trust store is used.
    /// </summary>
    public string TlsAuthority { get; set; } = "";

    /// <summary>Gets or sets the password of the <see cref="TlsAuthority"/> file, if it is in PKCS#12 or JKS format.</summary>
    public string TlsAuthorityPassword { get; set; } = "";

    /// <summary>
    /// Gets or sets whether clients must present a certificate: <c>none</c>, <c>want</c> or <c>need</c>. The default is <c>need</c> if
    /// <see cref="TlsAuthority"/> is set, and <c>none</c> otherwise.
    /// </summary>
    public string TlsClients
    {
        get => _tlsClients;
        set => _tlsClients = value.Length == 0 ? "" : SettingValues.MatchChoice(value, s_tlsClients);
    }

    /// <summary>
    /// Gets or sets whether members use mutual TLS with each other. The value is <c>false</c> (the default), <c>true</c>, or the path of a
    /// CA file.
    /// </summary>
    /// <remarks>
    /// With <c>true</c>, members trust the CAs in <see cref="TlsAuthority"/>. With a path, they trust only the CAs in that file. To prevent
    /// a client from connecting as a member with its own certificate, use a separate CA for the members.
    /// </remarks>
    public string TlsMembers { get; set; } = "false";

    /// <summary>The TLS files for connections between members, or null if those are not encrypted.</summary>
    internal TlsFiles? PeerTlsFiles => SecuresMembers ? PortSettings.PeerFiles(this) : null;

    private bool SecuresMembers => TlsMembers.Length > 0 && (SettingValues.Flag(TlsMembers, out bool isOn) is not null || isOn);

    /// <summary>Whether clients connect to a port of their own. Members of caspaxos and of a ring alone serve only HTTP.</summary>
    internal bool HasClientPort => Protocol != RegisterMember.Protocol && !IsRingAlone;

    /// <summary>Gets or sets the path of the users file, which controls access to primitives such as locks and maps.</summary>
    /// <remarks>
    /// Create the file with <c>quorate user add</c>, and use the same content at every member. If the path is empty, every client has all
    /// permissions.
    /// </remarks>
    public string Users { get; set; } = "";

    /// <summary>
    /// Gets or sets the path of the audit log, which gets one JSON line per change. If the path is empty, no audit log is kept.
    /// </summary>
    public string AuditLog { get; set; } = "";

    /// <summary>The TLS files, or null if no certificate is configured.</summary>
    internal TlsFiles? TlsFiles =>
        TlsCertificate.Length == 0
            ? null
            : new TlsFiles(TlsCertificate, TlsKey, TlsPassword, TlsAuthority, TlsAuthorityPassword)
            {
                Rules = PortSettings.ClientRules(Compatibility),
            };

    internal ClientCertificatePolicy ClientCertificateMode =>
        (
            TlsClients.Length > 0 ? TlsClients
            : TlsAuthority.Length > 0 ? "need"
            : "none"
        ) switch
        {
            "need" => ClientCertificatePolicy.Need,
            "want" => ClientCertificatePolicy.Want,
            _ => ClientCertificatePolicy.None,
        };

    /// <summary>Returns the listen address for TLS clients, or null if there is none.</summary>
    internal Address? SecureAddress()
    {
        if (SecureClientPort.Length == 0 || TlsCertificate.Length == 0)
            return null;
        bool isPort = ushort.TryParse(SecureClientPort, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port);
        return isPort ? new Address(Address.Parse(ZooKeeper, out _)?.Host ?? "127.0.0.1", port) : Address.Parse(SecureClientPort, out _);
    }

    private string? CheckTls()
    {
        if (TlsClients.Length > 0 && !s_tlsClients.Contains(TlsClients))
            return InvalidValue("tlsClients", TlsClients, Or(s_tlsClients));
        bool isPort = ushort.TryParse(SecureClientPort, NumberStyles.None, CultureInfo.InvariantCulture, out _);
        if (SecureClientPort.Length > 0 && !isPort && Address.Parse(SecureClientPort, out string reason) is null)
            return InvalidAddress("secureClientPort", SecureClientPort, "a port or HOST:PORT", reason);
        if (Users.Length > 0 && Record.Length > 0)
            return InvalidValue("record", Record, "empty when 'users' is set: the flight recorder does not support access control");
        if (!HasClientPort && Users.Length + AuditLog.Length > 0)
        {
            string kind = IsRingAlone ? $"totem={Totem}" : $"the protocol {Protocol}";
            return Users.Length > 0
                ? $"users: not supported with {kind}: remove the setting, and protect changes with httpChanges=operator"
                : $"auditLog: not supported with {kind}: remove the setting";
        }
        bool membersToo = SecuresMembers;
        if (membersToo && PeerTlsFiles is null)
            return "tlsMembers: each member needs a certificate: set tlsCertificate";
        if (membersToo && PeerTlsFiles is { Authority: "" })
            return "tlsMembers: specify the CA of the members' certificates: set tlsAuthority, or set tlsMembers to the CA file";
        if (membersToo && Keys.Length > 0)
            return $"tlsMembers: not supported with the protocol {Protocol}, whose members authenticate links with their own keys";
        return TlsKey.Length > 0 && TlsCertificate.Length == 0 ? "tlsKey: a key needs its certificate: set tlsCertificate" : null;
    }
}
