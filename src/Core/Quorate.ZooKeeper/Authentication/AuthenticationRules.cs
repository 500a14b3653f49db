using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.ZooKeeper;

/// <summary>Decides which identities a ZooKeeper client has, and whether they admit it (access.md §6).</summary>
internal sealed record AuthenticationRules
{
    /// <summary>Gets the verifier of DIGEST-MD5 logins, or null if they are disabled.</summary>
    public ICredentials? Sasl { get; init; }

    /// <summary>Gets the verifier of Kerberos logins, or null if they are disabled.</summary>
    public IKerberos? Kerberos { get; init; }

    /// <summary>Gets the source of certificate subjects, or null if a certificate gives no identity.</summary>
    public ICredentials? X509 { get; init; }

    public string[] SaslSuperUsers { get; init; } = [];

    public string X509SuperUser { get; init; } = "";

    public bool AllowsFailedSasl { get; init; }

    /// <summary>Gets the schemes of which a client needs one. If it is empty, every client is admitted.</summary>
    public string[] RequiredSchemes { get; init; } = [];

    /// <summary>Gets whether a client with only a key is refused, because it would bypass the users file (secret.md §4).</summary>
    public bool KeyNeedsLogin { get; init; }

    /// <summary>Gets the error for a failed SASL login. The connection stays open only if it is 0.</summary>
    public int SaslFailure =>
        RequiredSchemes.Contains("sasl") ? ErrorCode.AuthRequired
        : AllowsFailedSasl ? ErrorCode.Ok
        : ErrorCode.AuthFailed;

    /// <summary>Determines whether a connection is admitted. Keys are not used at the secure client port.</summary>
    public bool Admits(byte[] identities, bool isAtSecurePort) =>
        Admits(identities)
        && (
            !KeyNeedsLogin
            || isAtSecurePort
            || (Identities.Find(identities, "super"u8) ?? Identities.Find(identities, "sasl"u8)) is not null
        );

    public bool Admits(byte[] identities)
    {
        foreach (string scheme in RequiredSchemes)
            if (Identities.Find(identities, Encoding.UTF8.GetBytes(scheme)) is not null)
                return true;
        return RequiredSchemes.Length == 0;
    }

    public byte[] WithCertificate(byte[] identities, Connection connection)
    {
        if (X509?.SubjectOf(connection) is not { Length: > 0 } subject)
            return identities;
        identities = Identities.With(identities, "x509", subject);
        return subject == X509SuperUser ? Identities.With(identities, "super", subject) : identities;
    }

    public byte[] WithSaslUser(byte[] identities, string user)
    {
        identities = Identities.With(identities, "sasl", user);
        return SaslSuperUsers.Contains(user) ? Identities.With(identities, "super", "") : identities;
    }

    /// <summary>Returns the identities after an auth request, or null if the request fails.</summary>
    public static byte[]? WithProof(byte[] identities, ReadOnlySpan<byte> scheme, ReadOnlySpan<byte> proof, FrontendOptions options)
    {
        if (scheme.SequenceEqual("ip"u8) || scheme.SequenceEqual("x509"u8))
            return Identities.Find(identities, scheme) is null ? null : identities;
        if (!scheme.SequenceEqual("digest"u8))
            return null;
        string digest = options.Digest(Encoding.UTF8.GetString(proof));
        if (PasswordDigest.AreEqual(digest, options.SuperDigest))
            identities = Identities.With(identities, "super", "");
        return Identities.With(identities, "digest", digest);
    }
}
