using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>Describes TLS failures for operators. In these messages, "it" is the remote end.</summary>
internal static class TlsErrors
{
    public const string Plaintext = "it connected without TLS, but this port requires TLS",
        ClosedBeforeHandshake = "it disconnected before the handshake",
        ClosedAfterHandshake = "it disconnected right after the handshake: it may not trust the local certificate",
        HandshakeTimeout = "it did not finish the handshake in time";

    private const string NotTrusted = "it refuses the local certificate: it may not trust the issuing CA";

    /// <summary>Maps fragments of the TLS libraries' messages, which are never localized, to explanations.</summary>
    private static readonly (string Said, string Means)[] s_alerts =
    [
        ("unknown ca", "it does not trust the CA of the local certificate: add the CA file to its configuration"),
        ("certificate expired", "it reports that the local certificate has expired"),
        ("certificate required", "it requires a client certificate, but none was presented"),
        ("certificate unknown", NotTrusted),
        ("certificate_unknown", NotTrusted),
        ("bad certificate", "it refuses the local certificate"),
        ("peer did not return a certificate", "it presented no certificate"),
        ("unsupported protocol", "it offers no supported TLS version: use TLS 1.2 or 1.3"),
        ("protocol version", "it offers no supported TLS version: use TLS 1.2 or 1.3"),
        ("no shared cipher", "it offers no supported cipher suite"),
        ("handshake failure", "it found no common TLS parameters, or it requires a client certificate and received none"),
        ("Cannot determine the frame size", "it does not speak TLS"),
        ("unexpected EOF", "it closed the connection during the handshake: the port may not use TLS"),
        ("wrong version number", "it does not speak TLS"),
    ];

    /// <summary>Returns why a certificate is rejected, or null if it is trusted.</summary>
    /// <param name="errors">The errors that the framework found.</param>
    /// <param name="shown">The certificate.</param>
    /// <param name="found">The errors of its chain.</param>
    /// <param name="host">The name that it must contain, or empty if any name is accepted.</param>
    public static string? DescribeRejection(SslPolicyErrors errors, X509Certificate? shown, X509ChainStatusFlags found, string host)
    {
        if (errors == SslPolicyErrors.None) return null;
        if (shown is not X509Certificate2 certificate || errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable))
            return "it presented no certificate";
        const X509ChainStatusFlags Foreign =
            X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.NotSignatureValid;
        if ((found & X509ChainStatusFlags.NotValidForUsage) != 0)
            return $"its certificate is not valid for this use: its extended key usage needs {(host is "" ? "clientAuth" : "serverAuth")}";
        if ((found & Foreign) != 0) return $"its certificate was issued by an untrusted CA: {certificate.Issuer}";
        if ((found & X509ChainStatusFlags.NotTimeValid) != 0) return Time(certificate);
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return $"its certificate is not for {host}: it names {Names(certificate)}";
        return $"its certificate is refused: {found}";
    }

    /// <summary>Explains an exception thrown during or shortly after a handshake.</summary>
    public static string Of(Exception failed)
    {
        string all = "";
        for (var e = failed; e is not null; e = e.InnerException) all += e.Message + " ";
        foreach (var (said, means) in s_alerts)
            if (all.Contains(said, StringComparison.OrdinalIgnoreCase)) return means;
        return failed.GetBaseException().Message.ReplaceLineEndings(" ");
    }

    /// <summary>
    /// Determines whether a reason means that the remote end rejected the connection, rather than that the network failed.
    /// </summary>
    public static bool IsRefusal(string reason) => Array.Exists(s_alerts, a => a.Means == reason);

    private static string Time(X509Certificate2 certificate)
    {
        var (from, until, now) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime(), DateTime.UtcNow);
        if (until < now) return string.Create(CultureInfo.InvariantCulture, $"its certificate expired on {until:yyyy-MM-dd}");
        return from > now
            ? string.Create(CultureInfo.InvariantCulture,
                $"its certificate is not valid until {from:yyyy-MM-dd HH:mm} UTC: check the clock")
            : "the certificate of its CA has expired";
    }

    private static string Names(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static e => e.EnumerateDnsNames().Concat(e.EnumerateIPAddresses().Select(static a => a.ToString()))).ToArray();
        return names.Length == 0 ? certificate.Subject + " and no address" : string.Join(", ", names);
    }
}
