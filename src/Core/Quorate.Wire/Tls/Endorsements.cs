using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>Creates and checks certificates that are endorsed by keys from the cluster's secret (secret.md §2).</summary>
internal static class Endorsements
{
    /// <summary>The server name with which a caller announces an endorsed certificate.</summary>
    public const string ServerName = "secret.quorate.invalid";

    public const string Mismatch = "the peer's secret or client key does not match the local one";
    public const int SeedBytes = 32;

    /// <summary>An identifier from a GUID, in the arc that Microsoft provides for them. Windows rejects the long arcs below 2.25.</summary>
    private const string ExtensionId = "1.2.840.113556.1.8000.2554.40213.7719.51842.19306.44071.9127354.6631408";
    private const int CoordinateBytes = 32;
    private const int PublicKeyBytes = 2 * CoordinateBytes;
    private const int EndorsementBytes = 2 * PublicKeyBytes;

    public static DateTimeOffset NotBefore { get; } = new(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public static DateTimeOffset NotAfter { get; } = NotBefore.AddYears(500);

    /// <summary>Creates the P-256 key that a seed determines.</summary>
    public static ECDsa KeyOf(ReadOnlySpan<byte> seed)
    {
        byte[] scalar = seed.ToArray();
        scalar[0] &= 0x7F; // below the order of the curve
        return ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = scalar });
    }

    /// <summary>Returns the hash of a signer's public key.</summary>
    public static byte[] FingerprintOf(byte[] seed)
    {
        using var signer = KeyOf(seed);
        return SHA256.HashData(PublicKeyOf(signer));
    }

    /// <summary>Creates a certificate for a new key, with the endorsement of each signer. Without an issuer, it is self-signed.</summary>
    public static X509Certificate2 CreateCertificate(IReadOnlyList<byte[]> signers, X509Certificate2? issuer = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=Quorate instance", key, HashAlgorithmName.SHA256);
        byte[] subject = request.PublicKey.ExportSubjectPublicKeyInfo();
        var extension = new AsnWriter(AsnEncodingRules.DER);
        extension.WriteOctetString([.. signers.SelectMany(seed => Endorse(seed, subject))]);
        if (signers.Count > 0)
            request.CertificateExtensions.Add(new(ExtensionId, extension.Encode(), critical: false));
        if (issuer is null)
            return request.CreateSelfSigned(NotBefore, NotAfter);
        using var issued = request.Create(issuer, NotBefore, NotAfter, RandomNumberGenerator.GetBytes(16));
        return issued.CopyWithPrivateKey(key);
    }

    /// <summary>Determines whether a signer with one of the fingerprints has endorsed the certificate's key.</summary>
    public static bool IsEndorsed(X509Certificate? shown, IReadOnlyList<byte[]> fingerprints)
    {
        if (shown is not X509Certificate2 certificate || certificate.Extensions[ExtensionId]?.RawData is not { } all)
            return false;
        if (!AsnDecoder.TryReadEncodedValue(all, AsnEncodingRules.DER, out _, out int start, out _, out _))
            return false;

        // Only the first endorsement of a known signer is verified, which bounds the work that a stranger can cause.
        byte[]? endorsement = all.Skip(start)
            .Chunk(EndorsementBytes)
            .FirstOrDefault(e =>
                e.Length == EndorsementBytes && fingerprints.Any(SHA256.HashData(e.AsSpan(..PublicKeyBytes)).SequenceEqual)
            );
        if (endorsement is null)
            return false;
        var point = new ECPoint { X = endorsement[..CoordinateBytes], Y = endorsement[CoordinateBytes..PublicKeyBytes] };
        using var signer = ECDsa.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, Q = point });
        byte[] subject = certificate.PublicKey.ExportSubjectPublicKeyInfo();
        return signer.VerifyData(subject, endorsement.AsSpan(PublicKeyBytes), HashAlgorithmName.SHA256);
    }

    private static byte[] Endorse(byte[] seed, byte[] subject)
    {
        using var signer = KeyOf(seed);
        return [.. PublicKeyOf(signer), .. signer.SignData(subject, HashAlgorithmName.SHA256)];
    }

    private static byte[] PublicKeyOf(ECDsa key)
    {
        var point = key.ExportParameters(includePrivateParameters: false).Q;
        return [.. point.X!, .. point.Y!];
    }
}
