using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>Why a handshake failed, in an operator's words. "it" is the other end.</summary>
internal static class TlsWords
{
    public const string Plain = "it speaks without TLS; this port speaks TLS only", Silent = "it went before it was greeted",
        Gone = "it went right behind the greeting: perhaps it does not believe this end's certificate",
        Late = "it did not finish the greeting in time";

    private const string NotBelieved = "it refuses this end's certificate: perhaps it does not know its authority";

    /// <summary>What the libraries say, in English whatever the machine's language is, and what it means.</summary>
    private static readonly (string Said, string Means)[] s_alerts =
    [
        ("unknown ca", "it does not know the authority of this end's certificate: give it the authority's file"),
        ("certificate expired", "it says that this end's certificate has expired"),
        ("certificate required", "it wants a certificate, and this end showed none"),
        ("certificate unknown", NotBelieved),
        ("certificate_unknown", NotBelieved),
        ("bad certificate", "it refuses this end's certificate"),
        ("peer did not return a certificate", "it shows no certificate"),
        ("unsupported protocol", "it has no version of TLS that is spoken here: 1.2 and 1.3 are"),
        ("protocol version", "it has no version of TLS that is spoken here: 1.2 and 1.3 are"),
        ("no shared cipher", "it has no cipher that is spoken here"),
        ("handshake failure", "it found no common way to speak, or it wants a certificate and got none"),
        ("Cannot determine the frame size", "it does not speak TLS"),
        ("unexpected EOF", "it closed the connection in the middle of the greeting: perhaps this port speaks without TLS"),
        ("wrong version number", "it does not speak TLS"),
    ];

    /// <summary>Why this certificate is not believed; null when it is.</summary>
    /// <param name="errors">What the framework found.</param>
    /// <param name="shown">It.</param>
    /// <param name="found">The faults of its chain.</param>
    /// <param name="host">Whom it had to name; empty: nobody.</param>
    public static string? WhyNot(SslPolicyErrors errors, X509Certificate? shown, X509ChainStatusFlags found, string host)
    {
        if (errors == SslPolicyErrors.None) return null;
        if (shown is not X509Certificate2 certificate || errors.HasFlag(SslPolicyErrors.RemoteCertificateNotAvailable))
            return "it shows no certificate";
        const X509ChainStatusFlags Foreign =
            X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.NotSignatureValid;
        if ((found & X509ChainStatusFlags.NotValidForUsage) != 0)
            return $"its certificate is not valid for this use: its extended key usage needs {(host is "" ? "clientAuth" : "serverAuth")}";
        if ((found & Foreign) != 0) return $"its certificate is of an authority that is unknown here: {certificate.Issuer}";
        if ((found & X509ChainStatusFlags.NotTimeValid) != 0) return Time(certificate);
        if (errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
            return $"its certificate is not for {host}: it names {Names(certificate)}";
        return $"its certificate is refused: {found}";
    }

    /// <summary>What an exception of a handshake, or of a connection soon after it, means.</summary>
    public static string Of(Exception failed)
    {
        string all = "";
        for (var e = failed; e is not null; e = e.InnerException) all += e.Message + " ";
        foreach (var (said, means) in s_alerts)
            if (all.Contains(said, StringComparison.OrdinalIgnoreCase)) return means;
        return failed.GetBaseException().Message.ReplaceLineEndings(" ");
    }

    /// <summary>The other end said that it does not like this one, rather than that the wire broke.</summary>
    public static bool IsRefusal(string reason) => Array.Exists(s_alerts, a => a.Means == reason);

    private static string Time(X509Certificate2 certificate)
    {
        var (from, until, now) = (certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime(), DateTime.UtcNow);
        if (until < now) return string.Create(CultureInfo.InvariantCulture, $"its certificate expired on {until:yyyy-MM-dd}");
        return from > now
            ? string.Create(CultureInfo.InvariantCulture, $"its certificate is valid from {from:yyyy-MM-dd HH:mm} (UTC) on: a wrong clock?")
            : "the certificate of its authority has expired";
    }

    private static string Names(X509Certificate2 certificate)
    {
        var names = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>()
            .SelectMany(static e => e.EnumerateDnsNames().Concat(e.EnumerateIPAddresses().Select(static a => a.ToString()))).ToArray();
        return names.Length == 0 ? certificate.Subject + " and no address" : string.Join(", ", names);
    }
}
