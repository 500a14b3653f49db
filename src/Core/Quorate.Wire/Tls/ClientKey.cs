using System.Security.Cryptography;

namespace Quorate.Wire.Tls;

/// <summary>The credential of a client, which is derived from the cluster's secret (secret.md §2).</summary>
/// <param name="signer">The seed of the client signer.</param>
/// <param name="members">The fingerprint of the member signer.</param>
internal sealed class ClientKey(byte[] signer, byte[] members)
{
    private const string Prefix = "qk1_";
    private const int ContentBytes = Endorsements.SeedBytes + SHA256.HashSizeInBytes;

    /// <summary>With this length, the Base64 text needs no padding.</summary>
    private const int ChecksumBytes = 2;

    public byte[] Signer => signer;

    public byte[] Members => members;

    /// <summary>Returns null if the text is not a complete key.</summary>
    public static ClientKey? Parse(string text)
    {
        byte[] bytes = new byte[ContentBytes + ChecksumBytes];
        if (
            !text.StartsWith(Prefix, StringComparison.Ordinal)
            || !Convert.TryFromBase64String(text[Prefix.Length..].Replace('-', '+').Replace('_', '/'), bytes, out _)
        )
            return null;
        var key = new ClientKey(bytes[..Endorsements.SeedBytes], bytes[Endorsements.SeedBytes..ContentBytes]);
        return key.Format() == text ? key : null;
    }

    /// <summary>Creates an identity that connects to members with the secret of any of the keys.</summary>
    public static TlsIdentity IdentityOf(IReadOnlyList<ClientKey> keys) =>
        new(Endorsements.CreateCertificate([.. keys.Select(static key => key.Signer)]), authority: null)
        {
            Endorsers = [.. keys.Select(static key => key.Members)],
        };

    public string Format()
    {
        byte[] content = [.. signer, .. members];
        byte[] all = [.. content, .. SHA256.HashData(content).AsSpan(..ChecksumBytes)];
        return Prefix + Convert.ToBase64String(all).Replace('+', '-').Replace('/', '_');
    }
}
