using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Quorate.Wire.Tls;

/// <summary>The local certificate with its key, and the trusted CAs, as loaded from <see cref="TlsFiles"/>.</summary>
internal sealed class TlsIdentity
{
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";
    private const string Rsa = "1.2.840.113549.1.1.1";

    private TlsIdentity(TlsFiles files)
    {
        Rules = files.Rules;
        (Versions, CipherSuites) = Rules.Resolve();
        if (files.Certificate.Length > 0)
        {
            var all = ReadCertificates(files);
            var server = ChooseKey(all, ServerAuth);
            var client = ChooseKey(all, ClientAuth);
            if (server is null || client is null)
                throw new TlsException($"{files.Certificate} has no private key");
            Certificate = server;
            Context = ContextOf(server, all);
            ClientContext = client == server ? Context : ContextOf(client, all);
            IsForServersAndClients = Allows(server, ServerAuth) && Allows(client, ClientAuth);
        }
        if (files.Authority.Length > 0)
            Authorities = ReadAuthorities(files);
    }

    /// <summary>Creates an identity that is in no file. It trusts every certificate of one authority, whatever its name.</summary>
    public TlsIdentity(X509Certificate2 certificate, X509Certificate2? authority)
    {
        Rules = new TlsRules { ServerName = ServerNameCheck.None };
        (Versions, CipherSuites) = Rules.Resolve();
        Certificate = KeyStores.WithStoredKey(certificate);
        Context = ClientContext = ContextOf(Certificate, []);
        Authorities = authority is null ? [] : [authority];
    }

    /// <summary>Gets the fingerprints of the signers whose endorsement makes a certificate trusted (secret.md §2).</summary>
    public IReadOnlyList<byte[]> Endorsers { get; init; } = [];

    public TlsRules Rules { get; }

    public SslProtocols Versions { get; }

    public CipherSuitesPolicy? CipherSuites { get; }

    /// <summary>Gets the local certificate, or null if none is configured.</summary>
    public X509Certificate2? Certificate { get; }

    /// <summary>Gets the local certificate with its intermediates.</summary>
    public SslStreamCertificateContext? Context { get; }

    /// <summary>Gets the trusted CAs, or null to use the system's trust store.</summary>
    public X509Certificate2Collection? Authorities { get; }

    /// <summary>Gets whether the local certificate's extended key usage, if any, allows both ends of a connection.</summary>
    public bool IsForServersAndClients { get; } = true;

    /// <summary>Gets the certificate to present when dialing. A key store may have a separate entry for that.</summary>
    public SslStreamCertificateContext? ClientContext { get; }

    /// <summary>Gets the CAs of a PKCS12 trust store that are not trusted, because they only complete the chain of a key.</summary>
    public X509Certificate2Collection IgnoredAuthorities { get; } = [];

    /// <summary>Whether the authorities include both an intermediate and the authority that issued it.</summary>
    public bool TrustsRootOfIntermediate =>
        Authorities is { } all && all.Any(c => c.Issuer != c.Subject && all.Any(issuer => issuer.Subject == c.Issuer));

    /// <summary>Creates the policy that validates the remote certificate.</summary>
    public X509ChainPolicy Policy()
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (Authorities is null)
            return policy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(Authorities);
        return policy;
    }

    /// <summary>Determines whether the trust store lists this very certificate. Java then checks neither its dates nor its usage.</summary>
    public bool IsPinned(X509Certificate? shown) => Rules.TrustsAsJava && Authorities is { } all && all.Any(c => AreSame(c, shown));

    /// <summary>Removes the errors that <see cref="Rules"/> excuse, or leave to a later check.</summary>
    public SslPolicyErrors ApplyRules(SslPolicyErrors errors, X509Certificate? shown)
    {
        if (IsPinned(shown))
            errors &= ~SslPolicyErrors.RemoteCertificateChainErrors;
        return Rules.ServerName == ServerNameCheck.Dialed ? errors : errors & ~SslPolicyErrors.RemoteCertificateNameMismatch;
    }

    public bool IsOwn(X509Certificate? shown) => Certificate is { } own && AreSame(own, shown);

    /// <summary>Loads the files, or throws <see cref="TlsException"/>.</summary>
    public static TlsIdentity Read(TlsFiles files)
    {
        try
        {
            return new TlsIdentity(files);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // The files are read more than once, and may be replaced in between.
            throw new TlsException($"{string.Join(", ", files.Paths)} cannot be read: {error.Message}", error);
        }
    }

    /// <summary>Compares all bytes. The framework's equality compares only the issuer and the serial number.</summary>
    private static bool AreSame(X509Certificate2 known, X509Certificate? shown) =>
        shown is X509Certificate2 other && known.RawDataMemory.Span.SequenceEqual(other.RawDataMemory.Span);

    private static bool Allows(X509Certificate2 certificate, string use) =>
        certificate.Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault() is not { } usage
        || usage.EnhancedKeyUsages.Cast<Oid>().Any(oid => oid.Value == use);

    /// <summary>Chooses the most suitable key entry. A store may also hold expired keys, and the key of the CA.</summary>
    private X509Certificate2? ChooseKey(X509Certificate2Collection all, string use) =>
        all.Where(static c => c.HasPrivateKey)
            .OrderByDescending(c => Allows(c, use))
            .ThenByDescending(static c => c.NotBefore <= DateTime.Now && DateTime.Now <= c.NotAfter)
            .ThenBy(static c => c.Extensions.OfType<X509BasicConstraintsExtension>().Any(static e => e.CertificateAuthority))
            .ThenByDescending(c => Rules.CipherSuites.Contains(c.GetKeyAlgorithm() == Rsa ? "_RSA_" : "_ECDSA_", StringComparison.Ordinal))
            .FirstOrDefault();

    private static SslStreamCertificateContext ContextOf(X509Certificate2 own, X509Certificate2Collection all)
    {
        var others = new X509Certificate2Collection(all.Where(c => c != own).ToArray());
        try
        {
            return SslStreamCertificateContext.Create(own, others, offline: true);
        }
        catch (InvalidOperationException failure)
            when (OperatingSystem.IsLinux() && Environment.GetEnvironmentVariable("HOME") is null or "")
        {
            throw new TlsException(".NET cannot use certificates, because this user has no home directory. Set HOME to any path", failure);
        }
    }

    private static X509Certificate2Collection ReadCertificates(TlsFiles files)
    {
        byte[] bytes = Bytes(files.Certificate);
        try
        {
            if (!IsPem(bytes))
                return KeyStores.ReadKeys(files.Certificate, bytes, files.Password);
            var chain = new X509Certificate2Collection();
            chain.Insert(0, KeyStores.WithStoredKey(ReadPem(files, chain)));
            return chain;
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
            throw new TlsException(
                files.Key.Length == 0 ? $"{key} has no private key: specify the key file" : $"{key} is not a PEM private key"
            );
        chain.ImportFromPemFile(files.Certificate);
        if (chain.Count > 0)
            chain.RemoveAt(0);
        return files.Password.Length > 0 && Text(key).Contains("ENCRYPTED", StringComparison.Ordinal)
            ? X509Certificate2.CreateFromEncryptedPemFile(files.Certificate, files.Password, key)
            : X509Certificate2.CreateFromPemFile(files.Certificate, key);
    }

    private X509Certificate2Collection ReadAuthorities(TlsFiles files)
    {
        try
        {
            return ParseAuthorities(files, Bytes(files.Authority));
        }
        catch (TlsException error)
        {
            throw new TlsException(error.Message, error.InnerException) { IsAboutAuthority = true };
        }
    }

    private X509Certificate2Collection ParseAuthorities(TlsFiles files, byte[] bytes)
    {
        var found = new X509Certificate2Collection();
        try
        {
            if (IsPem(bytes))
                found.ImportFromPemFile(files.Authority);
            else
                found = KeyStores.ReadTrusted(files, bytes, IgnoredAuthorities);
        }
        catch (CryptographicException error)
        {
            string advice = IsPem(bytes) || files.AuthorityPassword.Length > 0 ? "" : " If it is a PKCS12 file, specify its password.";
            throw new TlsException($"{files.Authority}: cannot read CA certificates from this file: {error.Message}{advice}", error);
        }
        return found.Count > 0 ? found : throw new TlsException($"{files.Authority} contains no CA certificate");
    }

    private static string DescribeFailure(TlsFiles files, byte[] bytes, Exception error)
    {
        if (JavaKeyStore.Matches(bytes))
            return "a key in this Java key store cannot be used: " + error.Message;
        if (error is CryptographicException && !IsPem(bytes))
            return files.Password.Length == 0
                ? "the file is not in PEM format; if it is a PKCS12 file, specify its password"
                : "the file is not in PKCS12 format, or the password is wrong";
        if (error.Message.Contains("match", StringComparison.OrdinalIgnoreCase))
            return $"the key in {files.Key} belongs to another certificate";
        return
            files.Password.Length == 0
            && Text(files.Key.Length > 0 ? files.Key : files.Certificate).Contains("ENCRYPTED", StringComparison.Ordinal)
            ? "the private key is encrypted and needs a password"
            : "the file cannot be used: " + error.Message;
    }

    private static bool IsPem(ReadOnlySpan<byte> bytes) => bytes.IndexOf("-----BEGIN"u8) >= 0;

    private static string Text(string path) => System.Text.Encoding.Latin1.GetString(Bytes(path));

    private static byte[] Bytes(string path)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new TlsException(
                error is FileNotFoundException or DirectoryNotFoundException
                    ? $"there is no file {path}"
                    : $"{path} cannot be read: {error.Message}",
                error
            );
        }
    }
}
