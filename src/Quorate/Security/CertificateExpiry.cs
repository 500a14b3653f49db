using System.Security.Cryptography.X509Certificates;
using Quorate.Wire.Tls;

namespace Quorate.Hosting;

/// <summary>The validity period of a certificate that a member has loaded.</summary>
/// <param name="Use">What the certificate is for: member, authority or member_authority.</param>
internal sealed record CertificateExpiry(string Use, DateTimeOffset From, DateTimeOffset Until)
{
    public static MetricFamily<CertificateExpiry> Family { get; } =
        new(
            [new("certificate", "quorate.certificate", c => c.Use)],
            [
                new("quorate.certificate.expiry.timestamp", "s", "the Unix time at which the loaded certificate expires", false, c =>
                    c.Until.ToUnixTimeSeconds()
                ),
            ]
        );

    /// <summary>Determines whether less than 14 days and a fifth of the period are left, which suits short-lived certificates.</summary>
    public bool IsDue(DateTimeOffset now) => Until - now < TimeSpan.FromDays(14) && Until - now < (Until - From).Duration() / 5;

    /// <summary>
    /// Lists the first certificate of the member's chains to expire, and the last of each CA file, which may still contain a retired CA.
    /// </summary>
    /// <param name="peers">The identity for links between members, if it has its own files.</param>
    public static IEnumerable<CertificateExpiry> Of(TlsIdentity? identity, TlsIdentity? peers)
    {
        var own = new[] { identity?.Context, peers?.Context, peers?.ClientContext }.SelectMany(static chain =>
            chain?.IntermediateCertificates.Append(chain.TargetCertificate) ?? []
        );
        if (own.MinBy(static c => c.NotAfter) is { } first)
            yield return Of("member", first);
        if (identity?.Authorities?.MaxBy(static c => c.NotAfter) is { } authority)
            yield return Of("authority", authority);
        if (peers?.Authorities?.MaxBy(static c => c.NotAfter) is { } ofMembers)
            yield return Of("member_authority", ofMembers);
    }

    private static CertificateExpiry Of(string use, X509Certificate2 certificate) =>
        new(use, certificate.NotBefore.ToUniversalTime(), certificate.NotAfter.ToUniversalTime());
}
