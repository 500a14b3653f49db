using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Quorate.Wire.Tls;

namespace Quorate.Hosting;

/// <summary>Turns the secrets in a member's settings into its TLS identities (secret.md §2).</summary>
internal static class SecretIdentity
{
    /// <summary>Members of release 0.3.0 derive the same authority, so this number cannot change.</summary>
    private const int ClusterSecretIterations = 100_000;

    /// <summary>Returns the identity for the peer port, or null if neither secret nor clusterSecret is set.</summary>
    public static Certificates? ForPeers(QuorateOptions options)
    {
        var keys = SecretKeys.Of(options);
        using var authority = options.ClusterSecret.Length == 0 ? null : AuthorityOf(options.ClusterSecret, options.ClusterName);
        return keys is [] && authority is null ? null : Create(keys, authority, static key => key.Members);
    }

    /// <summary>Returns the identity for the client port, or null if there is no secret.</summary>
    public static Certificates? ForClients(QuorateOptions options) =>
        SecretKeys.Of(options) is [_, ..] keys ? Create(keys, null, static key => Endorsements.FingerprintOf(key.Signer)) : null;

    private static Certificates Create(SecretKeys[] secrets, X509Certificate2? authority, Func<ClientKey, byte[]> endorserOfCallers)
    {
        var own = Endorsements.CreateCertificate([.. secrets.Select(static keys => keys.MemberSigner)], authority);
        var trusted = authority is null
            ? null
            : System.Security.Cryptography.X509Certificates.X509CertificateLoader.LoadCertificate(authority.RawData);
        return new(new TlsIdentity(own, trusted) { Endorsers = [.. secrets.Select(keys => endorserOfCallers(keys.Client))] });
    }

    /// <summary>Derives the certificate authority of a clusterSecret, from which each instance issues itself a certificate.</summary>
    private static X509Certificate2 AuthorityOf(string secret, string clusterName)
    {
        byte[] salt = Encoding.UTF8.GetBytes("quorate cluster " + clusterName);
        using var key = Endorsements.KeyOf(
            Rfc2898DeriveBytes.Pbkdf2(secret, salt, ClusterSecretIterations, HashAlgorithmName.SHA256, Endorsements.SeedBytes)
        );
        var request = new CertificateRequest(TlsErrors.SecretAuthority, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        return request.CreateSelfSigned(Endorsements.NotBefore, Endorsements.NotAfter);
    }
}
