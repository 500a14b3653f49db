using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>The local certificate with its key, and the trusted CAs, as loaded from <see cref="TlsFiles"/>.</summary>
internal sealed class TlsIdentity
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1", ClientAuth = "1.3.6.1.5.5.7.3.2";

    private TlsIdentity(X509Certificate2? own, X509Certificate2Collection chain, X509Certificate2Collection? authorities)
    {
        (Certificate, Authorities) = (own, authorities);
        Context = own is null ? null : SslStreamCertificateContext.Create(own, chain, offline: true);
    }

    /// <summary>Gets the local certificate, or null if none is configured.</summary>
    public X509Certificate2? Certificate { get; }

    /// <summary>Gets the local certificate with its intermediates.</summary>
    public SslStreamCertificateContext? Context { get; }

    /// <summary>Gets the trusted CAs, or null to use the system's trust store.</summary>
    public X509Certificate2Collection? Authorities { get; }

    /// <summary>Gets whether the local certificate's extended key usage, if any, allows both ends of a connection.</summary>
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

    /// <summary>Loads the files, or throws <see cref="TlsException"/>.</summary>
    public static TlsIdentity Read(TlsFiles files)
    {
        var chain = new X509Certificate2Collection();
        try
        {
            var own = files.Certificate.Length == 0 ? null : ReadCertificate(files, chain);
            return new TlsIdentity(own, chain, files.Authority.Length == 0 ? null : ReadAuthorities(files));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // The files are read more than once, and may be replaced in between.
            throw new TlsException($"{string.Join(", ", files.Paths)} cannot be read: {error.Message}", error);
        }
    }

    private static X509Certificate2 ReadCertificate(TlsFiles files, X509Certificate2Collection chain)
    {
        byte[] bytes = Bytes(files.Certificate);
        try
        {
            var own = IsPem(bytes) ? ReadPem(files, chain) : ReadPkcs12(files, bytes, chain);
            // Windows cannot present a certificate whose key is not in a store.
            return OperatingSystem.IsWindows()
                ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new TlsException($"{files.Certificate}: {DescribeFailure(files, bytes, error)}", error);
        }
    }

    private static X509Certificate2 ReadPem(TlsFiles files, X509Certificate2Collection chain)
    {
        string key = files.Key.Length > 0 ? files.Key : files.Certificate;
        if (!Text(key).Contains("PRIVATE KEY-----", StringComparison.Ordinal))
            throw new TlsException(files.Key.Length == 0 ? $"{key} has no private key: specify the key file"
                : $"{key} is not a PEM private key");
        chain.ImportFromPemFile(files.Certificate);
        if (chain.Count > 0) chain.RemoveAt(0);
        return files.Password.Length > 0 && Text(key).Contains("ENCRYPTED", StringComparison.Ordinal)
            ? X509Certificate2.CreateFromEncryptedPemFile(files.Certificate, files.Password, key)
            : X509Certificate2.CreateFromPemFile(files.Certificate, key);
    }

    private static X509Certificate2 ReadPkcs12(TlsFiles files, byte[] bytes, X509Certificate2Collection chain)
    {
        var all = X509CertificateLoader.LoadPkcs12Collection(bytes, files.Password);
        var own = all.FirstOrDefault(static c => c.HasPrivateKey) ?? throw new TlsException($"{files.Certificate} has no private key");
        chain.AddRange(all.Where(c => c != own).ToArray());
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
        catch (CryptographicException error)
        {
            throw new TlsException($"{files.Authority}: cannot read CA certificates from this file: {error.Message}", error);
        }
        return found.Count > 0 ? found : throw new TlsException($"{files.Authority} contains no CA certificate");
    }

    private const string JksUnsupported = "Java keystores (JKS) are not supported; convert the file with: "
        + "keytool -importkeystore -srckeystore OLD -destkeystore NEW -deststoretype PKCS12";

    private static string DescribeFailure(TlsFiles files, byte[] bytes, Exception error)
    {
        if (IsJks(bytes)) return JksUnsupported;
        if (error is CryptographicException && !IsPem(bytes))
            return files.Password.Length == 0 ? "the file is not in PEM format; if it is a PKCS12 file, specify its password"
                : "the file is not in PKCS12 format, or the password is wrong";
        if (error.Message.Contains("match", StringComparison.OrdinalIgnoreCase))
            return $"the key in {files.Key} belongs to another certificate";
        return files.Password.Length == 0
            && Text(files.Key.Length > 0 ? files.Key : files.Certificate).Contains("ENCRYPTED", StringComparison.Ordinal)
            ? "the private key is encrypted and needs a password" : "the file cannot be used: " + error.Message;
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
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new TlsException(error is FileNotFoundException or DirectoryNotFoundException ? $"there is no file {path}"
                : $"{path} cannot be read: {error.Message}", error);
        }
    }
}
