using System.Globalization;
using Quorate.Runtime.Registers;
using Quorate.Wire.Tls;

namespace Quorate;

// Who reaches this member encrypted, and what he has to show (docs/security.md).
public sealed partial class QuorateOptions
{
    private static readonly string[] s_tlsClients = ["none", "want", "need"];
    private string _tlsClients = "";

    /// <summary>
    /// HOST:PORT for clients that speak TLS, or a port alone: then on the host of <see cref="ZooKeeper"/>. ZooKeeper's and typed clients
    /// use it. Empty: there is none.
    /// </summary>
    public string SecureClientPort { get; set; } = "";

    /// <summary>The file of this member's certificate: PEM, with what stands between it and its authority behind it, or PKCS12.</summary>
    public string TlsCertificate { get; set; } = "";

    /// <summary>The PEM file of its private key; empty: the key stands in <see cref="TlsCertificate"/>.</summary>
    public string TlsKey { get; set; } = "";

    /// <summary>The password of the key, or of the PKCS12 file.</summary>
    public string TlsPassword { get; set; } = "";

    /// <summary>
    /// The certificates of the authorities whose clients and members are believed, PEM or PKCS12; empty: those that the system knows.
    /// </summary>
    public string TlsAuthority { get; set; } = "";

    /// <summary>The password of a PKCS12 file of authorities.</summary>
    public string TlsAuthorityPassword { get; set; } = "";

    /// <summary>
    /// Whether clients show a certificate: none, want or need. Empty: need when <see cref="TlsAuthority"/> is given, else none.
    /// </summary>
    public string TlsClients
    {
        get => _tlsClients;
        set => _tlsClients = value.Length == 0 ? "" : SettingValues.Word(value, s_tlsClients);
    }

    /// <summary>
    /// false, or members speak TLS with each other, and each shows a certificate. true: of <see cref="TlsAuthority"/>. A file: of the
    /// authority in it, so that no client's certificate makes a member.
    /// </summary>
    public string TlsMembers { get; set; } = "false";

    /// <summary>By what members know each other; null: they speak plainly.</summary>
    internal TlsFiles? TlsFilesOfMembers => !SecuresMembers || TlsFiles is not { } files ? null
        : SettingValues.Flag(TlsMembers, out _) is null ? files : files with { Authority = TlsMembers };

    private bool SecuresMembers => TlsMembers.Length > 0 && (SettingValues.Flag(TlsMembers, out bool isOn) is not null || isOn);

    /// <summary>Whether clients connect to a port of their own. Members of caspaxos and of a ring alone serve only HTTP.</summary>
    internal bool HasClientPort => Protocol != RegisterMember.Protocol && !IsRingAlone;

    /// <summary>
    /// The file of who may use typed primitives, and what (`quorate user add`); the same at every member. Empty: everybody, everything.
    /// </summary>
    public string Users { get; set; } = "";

    /// <summary>A file that gets a line of JSON for each change: who, what, name, outcome. Empty: nobody keeps it.</summary>
    public string AuditLog { get; set; } = "";

    /// <summary>What the certificate is read from; null: there is none.</summary>
    internal TlsFiles? TlsFiles => TlsCertificate.Length == 0 ? null
        : new TlsFiles(TlsCertificate, TlsKey, TlsPassword, TlsAuthority, TlsAuthorityPassword);

    internal AskedCertificate AskedOfClients => (TlsClients.Length > 0 ? TlsClients : TlsAuthority.Length > 0 ? "need" : "none") switch
    {
        "need" => AskedCertificate.Need,
        "want" => AskedCertificate.Want,
        _ => AskedCertificate.None,
    };

    /// <summary>Where clients connect with TLS; null: nowhere.</summary>
    internal Address? SecureAddress()
    {
        if (SecureClientPort.Length == 0 || TlsCertificate.Length == 0) return null;
        bool isPort = ushort.TryParse(SecureClientPort, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port);
        return isPort ? new Address(Address.Parse(ZooKeeper, out _)!.Value.Host, port) : Address.Parse(SecureClientPort, out _);
    }

    private string? CheckTls()
    {
        if (TlsClients.Length > 0 && !s_tlsClients.Contains(TlsClients)) return Wrong("tlsClients", TlsClients, Or(s_tlsClients));
        bool isPort = ushort.TryParse(SecureClientPort, NumberStyles.None, CultureInfo.InvariantCulture, out _);
        if (SecureClientPort.Length > 0 && !isPort && Address.Parse(SecureClientPort, out string reason) is null)
            return NoAddress("secureClientPort", SecureClientPort, "a port or HOST:PORT", reason);
        if (Users.Length > 0 && Record.Length > 0) return Wrong("record", Record, "empty beside users: the flight recorder knows none");
        if (!HasClientPort && Users.Length + AuditLog.Length > 0)
        {
            string kind = IsRingAlone ? $"totem={Totem}" : $"the protocol {Protocol}";
            return Users.Length > 0 ? $"users: not supported with {kind}: remove it, and protect changes with httpChanges=operator"
                : $"auditLog: not supported with {kind}: remove it";
        }
        bool membersToo = SecuresMembers;
        if (membersToo && TlsCertificate.Length == 0) return "tlsMembers: members need a certificate each: name it with tlsCertificate";
        if (membersToo && TlsFilesOfMembers is { Authority: "" })
            return "tlsMembers: name the authority whose certificates are members' ones: with tlsAuthority, or here in the place of true";
        if (membersToo && Keys.Length > 0)
            return $"tlsMembers: not with the protocol {Protocol}: its members seal their links with their own keys";
        return TlsKey.Length > 0 && TlsCertificate.Length == 0 ? "tlsKey: a key needs its certificate: name it with tlsCertificate" : null;
    }
}
