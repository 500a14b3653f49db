using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.TestKit;

/// <summary>A certificate authority that writes the certificates it issues to a temporary directory.</summary>
public sealed class Authority : IDisposable
{
    private readonly X509Certificate2 _root;
    private int _lastSerial;

    /// <summary>Creates a root, or with <paramref name="issuer"/> an intermediate authority.</summary>
    public Authority(string name = "Test authority", Authority? issuer = null)
    {
        Directory = System.IO.Directory.CreateTempSubdirectory("quorate-tls-").FullName;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        var (from, until) = (DateTimeOffset.UtcNow.AddDays(-400), DateTimeOffset.UtcNow.AddDays(400));
        using var issued = issuer is null
            ? null
            : request.Create(issuer._root, from.AddDays(1), until.AddDays(-1), BitConverter.GetBytes(++issuer._lastSerial));
        _root = issued?.CopyWithPrivateKey(key) ?? request.CreateSelfSigned(from, until);
        File = Write("authority.pem", _root.ExportCertificatePem());
    }

    public string Directory { get; }

    /// <summary>Gets the path of the authority's own certificate, in PEM format.</summary>
    public string File { get; }

    /// <summary>Issues a certificate, and returns the path of a PEM file that contains it and its key.</summary>
    /// <param name="days">The remaining validity. A negative value creates an expired certificate.</param>
    public string Issue(string subject, string host = "127.0.0.1", int days = 30, string? file = null, string? usage = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=" + subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out var address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        if (usage is not null)
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], false));
        byte[] serial = BitConverter.GetBytes(++_lastSerial);
        using var issued = request.Create(_root, DateTimeOffset.UtcNow.AddDays(-390), DateTimeOffset.UtcNow.AddDays(days), serial);
        return Write(file ?? subject + ".pem", issued.ExportCertificatePem() + "\n" + key.ExportPkcs8PrivateKeyPem() + "\n");
    }

    /// <summary>Converts a PEM file with a certificate and its key to PKCS #12, and returns the new path.</summary>
    public string AsPkcs12(string pem, string password)
    {
        using var both = X509Certificate2.CreateFromPemFile(pem, pem);
        string file = Path.ChangeExtension(pem, ".p12");
        System.IO.File.WriteAllBytes(file, both.Export(X509ContentType.Pkcs12, password));
        return file;
    }

    /// <summary>Writes a file to <see cref="Directory"/>, and returns its path.</summary>
    public string Write(string name, string text)
    {
        string file = Path.Join(Directory, name);
        System.IO.File.WriteAllText(file, text);
        return file;
    }

    public void Dispose()
    {
        _root.Dispose();
        System.IO.Directory.Delete(Directory, recursive: true);
    }
}
