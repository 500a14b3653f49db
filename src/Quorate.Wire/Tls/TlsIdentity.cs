using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>The local certificate with its key, and the trusted CAs, as loaded from <see cref="TlsFiles"/>.</summary>
internal sealed class TlsIdentity
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1", ClientAuth = "1.3.6.1.5.5.7.3.2";

    private TlsIdentity(X509Certificate2? own, X509Certificate2Collection between, X509Certificate2Collection? authorities)
    {
        (Certificate, Authorities) = (own, authorities);
        Context = own is null ? null : SslStreamCertificateContext.Create(own, between, offline: true);
    }

    /// <summary>Gets the local certificate, or null if none is configured.</summary>
    public X509Certificate2? Certificate { get; }

    /// <summary>Gets the local certificate with its intermediates.</summary>
    public SslStreamCertificateContext? Context { get; }

    /// <summary>Gets the trusted CAs, or null to use the system's trust store.</summary>
    public X509Certificate2Collection? Authorities { get; }

    /// <summary>Whether the extended key usage of the own certificate, if it has one, allows both ends of a connection.</summary>
    public bool IsForServersAndClients => Certificate?.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault() is not { } usage
        || usage.EnhancedKeyUsages.Cast<Oid>().Count(static oid => oid.Value is ServerAuth or ClientAuth) == 2;

    /// <summary>Whether the authorities include both an intermediate and the authority that issued it.</summary>
    public bool TrustsRootOfIntermediate =>
        Authorities is { } all && all.Any(c => c.Issuer != c.Subject && all.Any(issuer => issuer.Subject == c.Issuer));

    /// <summary>Creates the policy that validates the remote certificate.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (Authorities is null) return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(Authorities);
        return policy;
    }

    /// <summary>Throws <see cref="TlsException"/>.</summary>
    public static TlsIdentity Read(TlsFiles files)
    {
        var between = new X509Certificate2Collection();
        try
        {
            var own = files.Certificate.Length == 0 ? null : ReadCertificate(files, between);
            return new TlsIdentity(own, between, files.Authority.Length == 0 ? null : ReadAuthorities(files));
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // The files are read more than once, and may be replaced in between.
            throw new TlsException($"{string.Join(", ", files.Paths)} cannot be read: {no.Message}", no);
        }
    }

    private static X509Certificate2 ReadCertificate(TlsFiles files, X509Certificate2Collection between)
    {
        byte[] bytes = Bytes(files.Certificate);
        try
        {
            var own = IsPem(bytes) ? ReadPem(files, between) : ReadPkcs12(files, bytes, between);
            // Windows cannot present a certificate whose key is not in a store.
            return OperatingSystem.IsWindows()
                ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own;
        }
        catch (Exception no) when (no is CryptographicException or ArgumentException)
        {
            throw new TlsException($"{files.Certificate}: {DescribeFailure(files, bytes, no)}", no);
        }
    }

    private static X509Certificate2 ReadPem(TlsFiles files, X509Certificate2Collection between)
    {
        string key = files.Key.Length > 0 ? files.Key : files.Certificate;
        if (!Text(key).Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            throw new TlsException(files.Key.Length == 0 ? $"{key} has no private key: specify the key file"
                : $"{key} is not a PEM private key");
        between.ImportFromPemFile(files.Certificate);
        if (between.Count > 0) between.RemoveAt(0);
        return files.Password.Length > 0 && Text(key).Contains("ENCRYPTED", StringComparison.Ordinal)
            ? X509Certificate2.CreateFromEncryptedPemFile(files.Certificate, files.Password, key)
            : X509Certificate2.CreateFromPemFile(files.Certificate, key);
    }

    private static X509Certificate2 ReadPkcs12(TlsFiles files, byte[] bytes, X509Certificate2Collection between)
    {
        var all = X509CertificateLoader.LoadPkcs12Collection(bytes, files.Password);
        var own = all.FirstOrDefault(static c => c.HasPrivateKey) ?? throw new TlsException($"{files.Certificate} has no private key");
        between.AddRange(all.Where(c => c != own).ToArray());
        return own;
    }

    private static X509Certificate2Collection ReadAuthorities(TlsFiles files)
    {
        byte[] bytes = Bytes(files.Authority);
        var found = new X509Certificate2Collection();
        try
        {
            if (IsPem(bytes)) found.ImportFromPemFile(files.Authority);
            else if (IsJks(bytes)) throw new TlsException($"{files.Authority}: {JksUnsupported}");
            else found = X509CertificateLoader.LoadPkcs12Collection(bytes, files.AuthorityPassword);
        }
        catch (CryptographicException no)
        {
            throw new TlsException($"{files.Authority}: cannot read CA certificates from this file: {no.Message}", no);
        }
        return found.Count > 0 ? found : throw new TlsException($"{files.Authority} contains no CA certificate");
    }

    private const string JksUnsupported = "Java keystores (JKS) are not supported; convert the file with: "
        + "keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12";

    private static string DescribeFailure(TlsFiles files, byte[] bytes, Exception no)
    {
        if (IsJks(bytes)) return JksUnsupported;
        if (no is CryptographicException && !IsPem(bytes))
            return files.Password.Length == 0 ? "it is not a PEM file; a PKCS12 file needs its password"
                : "it is not a PKCS12 file, or the password is wrong";
        if (no.Message.Contains("match", StringComparison.OrdinalIgnoreCase))
            return $"the key in {files.Key} belongs to another certificate";
        return files.Password.Length == 0
            && Text(files.Key.Length > 0 ? files.Key : files.Certificate).Contains("ENCRYPTED", StringComparison.Ordinal)
            ? "its key needs a password" : "it cannot be used: " + no.Message;
    }

    private static bool IsPem(ReadOnlySpan<byte> bytes) => bytes.IndexOf("-----BEGIN"u8) >= 0;

    private static bool IsJks(ReadOnlySpan<byte> bytes) => bytes.StartsWith((ReadOnlySpan<byte>)[0xfe, 0xed, 0xfe, 0xed]);

    private static string Text(string path) => System.Text.Encoding.Latin1.GetString(Bytes(path));

    private static byte[] Bytes(string path)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (Exception no) when (no is IOException or UnauthorizedAccessException)
        {
            throw new TlsException(no is FileNotFoundException or DirectoryNotFoundException ? $"there is no file {path}"
                : $"{path} cannot be read: {no.Message}", no);
        }
    }
}
