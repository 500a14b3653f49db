using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Quorate.Wire.Tls;

namespace Quorate.Hosting;

/// <summary>
/// Turns the cluster's secret into mutual TLS (joining.md §2). Every instance derives the key of the same authority, and issues itself a
/// certificate for a random key.
/// </summary>
internal static class SecretIdentity
{
    /// <summary>Any caller sees a certificate, and can test guesses of the secret against it offline.</summary>
    private const int Iterations = 100_000;

    private static readonly DateTimeOffset s_notBefore = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset s_notAfter = s_notBefore.AddYears(500);

    public static TlsIdentity Derive(string secret, string clusterName)
    {
        byte[] salt = Encoding.UTF8.GetBytes("quorate cluster " + clusterName);
        byte[] scalar = Rfc2898DeriveBytes.Pbkdf2(secret, salt, Iterations, HashAlgorithmName.SHA256, 32);
        scalar[0] &= 0x7F; // below the order of the curve
        using var authorityKey = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
        var authorityRequest = new CertificateRequest("CN=Quorate cluster secret", authorityKey, HashAlgorithmName.SHA256);
        authorityRequest.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var authority = authorityRequest.CreateSelfSigned(s_notBefore, s_notAfter);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var issued = new CertificateRequest("CN=Quorate instance", key, HashAlgorithmName.SHA256).Create(
            authority,
            s_notBefore,
            s_notAfter,
            RandomNumberGenerator.GetBytes(16)
        );
        return new TlsIdentity(
            issued.CopyWithPrivateKey(key),
            System.Security.Cryptography.X509Certificates.X509CertificateLoader.LoadCertificate(authority.RawData)
        );
    }
}
