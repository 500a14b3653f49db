using System.Net.Security;
using System.Security.Authentication;

namespace Quorate.Wire.Tls;

/// <summary>Specifies which name the certificate of a dialed server must have.</summary>
internal enum ServerNameCheck : byte
{
    /// <summary>The host as it was dialed. The handshake checks it.</summary>
    Dialed,

    /// <summary>The dialed host or its IP address, as in ZooKeeper. The network checks it after the handshake.</summary>
    HostOrAddress,
    None,
}

/// <summary>The restrictions on the handshakes of one port.</summary>
/// <param name="Protocols">Java's names of the allowed versions, separated by commas; empty for TLS 1.2 and 1.3.</param>
/// <param name="CipherSuites">The IANA names of the allowed cipher suites, separated by commas; empty for the system's defaults.</param>
internal sealed record TlsRules(string Protocols = "", string CipherSuites = "")
{
    public const SslProtocols DefaultVersions = SslProtocols.Tls12 | SslProtocols.Tls13;

    /// <summary>Parts of the names that Java accepts in a list, but never negotiates.</summary>
    private static readonly string[] s_disabled = ["_anon_", "_NULL_", "_RC4_", "DES_", "_EXPORT_", "_SCSV"];

    public ServerNameCheck ServerName { get; init; }

    /// <summary>Gets whether the certificate of a connecting peer must name the address that it connects from.</summary>
    public bool ChecksClientName { get; init; }

    public bool UsesReverseDns { get; init; }

    /// <summary>Gets whether the trust store means what it means to Java (docs/reference/operations/zookeeper-security.md).</summary>
    public bool TrustsAsJava { get; init; }

    /// <summary>Gets whether a server with the local certificate is trusted under any name, so that a member can dial itself.</summary>
    public bool TrustsItself { get; init; }

    /// <summary>Returns the versions and cipher suites to offer, or throws <see cref="TlsException"/> if there are none.</summary>
    public (SslProtocols Versions, CipherSuitesPolicy? Suites) Resolve()
    {
        var versions = Protocols.Length == 0 ? DefaultVersions : Union(Split(Protocols).Select(ParseVersion));
        if (versions == SslProtocols.None)
            throw new TlsException($"'{Protocols}' has no supported TLS version: add TLSv1.2 or TLSv1.3");
        if (CipherSuites.Length == 0)
            return (versions, null);
        TlsCipherSuite[] suites =
        [
            .. Split(CipherSuites).Where(static n => !s_disabled.Any(d => n.Contains(d, StringComparison.Ordinal))).Select(ParseSuite),
        ];
        versions &= Union(suites.Select(static suite => IsForTls13(suite) ? SslProtocols.Tls13 : SslProtocols.Tls12));
        if (versions == SslProtocols.None)
            throw new TlsException($"'{CipherSuites}' has no secure cipher suite for the enabled TLS versions: add one");
        if (OperatingSystem.IsWindows() || OperatingSystem.IsAndroid())
            throw new TlsException("this operating system does not let a process choose cipher suites: use the system's policy instead");
        return (versions, new CipherSuitesPolicy(suites));
    }

    private static bool IsForTls13(TlsCipherSuite suite) => (int)suite >> 8 == 0x13;

    private static string[] Split(string list) => list.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static SslProtocols Union(IEnumerable<SslProtocols> versions) => versions.Aggregate(SslProtocols.None, static (a, b) => a | b);

    private static SslProtocols ParseVersion(string name) =>
        name switch
        {
            "TLSv1.3" => SslProtocols.Tls13,
            "TLSv1.2" => SslProtocols.Tls12,
            "TLSv1.1" or "TLSv1" or "SSLv3" or "SSLv2Hello" => SslProtocols.None,
            _ => throw new TlsException($"'{name}' is not a TLS version: use TLSv1.2 or TLSv1.3"),
        };

    private static TlsCipherSuite ParseSuite(string name) =>
        name.Split('_', 2) is ["TLS" or "SSL", var rest] && Enum.TryParse("TLS_" + rest, out TlsCipherSuite suite)
            ? suite
            : throw new TlsException($"'{name}' is not a cipher suite: use IANA names, such as TLS_AES_128_GCM_SHA256");
}
