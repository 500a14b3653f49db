using System.Security.Cryptography;
using System.Text;

namespace Quorate.ZooKeeper;

/// <summary>Computes the identities of the <c>digest</c> scheme (zookeeper.md §2.5).</summary>
internal static class PasswordDigest
{
    /// <summary>Returns the digest identity of user:password with the default algorithm.</summary>
    public static string Of(string userAndPassword) => Of(userAndPassword, HashAlgorithmName.SHA1);

    /// <summary>Returns user:BASE64(HASH(user:password)), the form that access lists hold.</summary>
    public static string Of(string userAndPassword, HashAlgorithmName algorithm)
    {
        int colon = userAndPassword.IndexOf(':', StringComparison.Ordinal);
        string user = colon < 0 ? userAndPassword : userAndPassword[..colon];
        return user + ":" + Convert.ToBase64String(CryptographicOperations.HashData(algorithm, Encoding.UTF8.GetBytes(userAndPassword)));
    }

    /// <summary>Finds an algorithm by its name in Java. Returns null if it is not available.</summary>
    public static HashAlgorithmName? FindAlgorithm(string name) =>
        name.ToUpperInvariant() switch
        {
            "SHA" or "SHA1" or "SHA-1" => HashAlgorithmName.SHA1,
            "SHA256" or "SHA-256" => HashAlgorithmName.SHA256,
            "SHA384" or "SHA-384" => HashAlgorithmName.SHA384,
            "SHA512" or "SHA-512" => HashAlgorithmName.SHA512,
            "SHA3-256" when SHA3_256.IsSupported => HashAlgorithmName.SHA3_256,
            "SHA3-384" when SHA3_384.IsSupported => HashAlgorithmName.SHA3_384,
            "SHA3-512" when SHA3_512.IsSupported => HashAlgorithmName.SHA3_512,
            _ => null,
        };

    /// <summary>Compares two digests in a time that does not depend on where they differ.</summary>
    public static bool AreEqual(string first, string second) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(first), Encoding.UTF8.GetBytes(second));
}
