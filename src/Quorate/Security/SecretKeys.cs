using System.Collections.Concurrent;
using System.Security.Cryptography;
using Quorate.Wire.Tls;

namespace Quorate.Hosting;

/// <summary>The keys that are derived from one secret (secret.md §2).</summary>
internal sealed class SecretKeys
{
    /// <summary>Any caller sees a certificate, and can test guesses of the secret against it offline.</summary>
    private const int Iterations = 600_000;

    /// <summary>The derivation is slow by design, and a member, its clients and its HTTP routes all need the result.</summary>
    private static readonly ConcurrentDictionary<string, Lazy<SecretKeys>> s_derived = new();

    private SecretKeys(string secret)
    {
        byte[] master = Rfc2898DeriveBytes.Pbkdf2(
            secret,
            "quorate secret 1"u8,
            Iterations,
            HashAlgorithmName.SHA256,
            SHA256.HashSizeInBytes
        );
        byte[] Expand(ReadOnlySpan<byte> purpose) =>
            HKDF.Expand(HashAlgorithmName.SHA256, master, Endorsements.SeedBytes, purpose.ToArray());
        MemberSigner = Expand("member"u8);
        Client = new ClientKey(Expand("client"u8), Endorsements.FingerprintOf(MemberSigner));
        Operator = Expand("operator"u8);
    }

    public byte[] MemberSigner { get; }

    public ClientKey Client { get; }

    /// <summary>Gets the key with which commands answer a challenge over HTTP (secret.md §5).</summary>
    public byte[] Operator { get; }

    /// <summary>Returns the keys of the secret and of the previous one, as far as they are set.</summary>
    public static SecretKeys[] Of(QuorateOptions options) =>
        [
            .. new[] { options.Secret, options.PreviousSecret }
                .Where(static secret => secret.Length > 0)
                .Select(static secret => s_derived.GetOrAdd(secret, static text => new(() => new SecretKeys(text))).Value),
        ];

    /// <summary>Gives a client that has no key of its own the keys of a member (secret.md §3).</summary>
    public static QuorateClientOptions AddTo(QuorateClientOptions client, QuorateOptions member)
    {
        if (!string.IsNullOrEmpty(client.ClientKey))
            return client;
        client.ClientKey = string.Join(',', Of(member).Select(static keys => keys.Client.Format()));
        client.AllowsPlaintext = SecretSettings.HasPlaintextMembers(member);
        return client;
    }
}
