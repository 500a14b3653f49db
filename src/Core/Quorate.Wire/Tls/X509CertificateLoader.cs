#if !NET9_0_OR_GREATER
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>Stands in for the class of this name that .NET 9 introduced.</summary>
internal static class X509CertificateLoader
{
    public static X509Certificate2 LoadCertificate(ReadOnlySpan<byte> data) => new(data);

    public static X509Certificate2 LoadPkcs12(byte[] data, string? password, X509KeyStorageFlags flags = default) =>
        new(data, password, flags);

    public static X509Certificate2Collection LoadPkcs12Collection(byte[] data, string? password)
    {
        if (X509Certificate2.GetCertContentType(data) != X509ContentType.Pkcs12)
            throw new CryptographicException("it is not PKCS #12");
        var all = new X509Certificate2Collection();
        all.Import(data, password, X509KeyStorageFlags.DefaultKeySet);
        return all;
    }
}
#endif
