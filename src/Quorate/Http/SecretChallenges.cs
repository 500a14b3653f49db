using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Quorate.Hosting;

namespace Quorate.Http;

/// <summary>Lets a command prove the secret for one administrative request (secret.md §5). It is thread-safe.</summary>
internal sealed class SecretChallenges(QuorateOptions options, TimeProvider time)
{
    public const string ChallengeHeader = "Quorate-Challenge";
    public const string ProofHeader = "Quorate-Proof";

    private const int NonceBytes = 24;
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(1);

    private readonly byte[] _sealKey = RandomNumberGenerator.GetBytes(32);

    /// <summary>The answered challenges with their timestamps. Unanswered ones are not stored, so strangers cannot use up memory.</summary>
    private readonly List<(string Nonce, long IssuedAt)> _used = [];

    /// <summary>Answers a challenge with each of the secrets. The request is the route, followed by the query as it is sent.</summary>
    public static string Prove(QuorateOptions secrets, string challenge, string request) =>
        string.Join('.', AnswersOf(secrets, challenge, request).Prepend(challenge));

    public string Issue()
    {
        byte[] bytes = RandomNumberGenerator.GetBytes(NonceBytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes, time.GetTimestamp());
        string nonce = Convert.ToHexString(bytes);
        return $"{nonce}.{Sign(_sealKey, nonce)}";
    }

    /// <summary>Determines whether a proof is valid for the request, and if so uses up its challenge.</summary>
    /// <param name="needsPrevious">Whether the proof is valid only for the previous secret.</param>
    public bool TryRedeem(string proof, string request, out bool needsPrevious)
    {
        needsPrevious = false;
        if (proof.Split('.', 4) is not [var nonce, var seal, .. var answers] || !AreEqual(seal, Sign(_sealKey, nonce)))
            return false;
        bool[] proved = [.. AnswersOf(options, $"{nonce}.{seal}", request).Select(expected => answers.Any(a => AreEqual(a, expected)))];
        if (!proved.Contains(true))
            return false;
        needsPrevious = !proved[0];
        long issuedAt = BinaryPrimitives.ReadInt64LittleEndian(Convert.FromHexString(nonce));
        lock (_used)
        {
            _used.RemoveAll(used => HasExpired(used.IssuedAt));
            if (HasExpired(issuedAt) || _used.Contains((nonce, issuedAt)))
                return false;
            _used.Add((nonce, issuedAt));
            return true;
        }
    }

    private bool HasExpired(long issuedAt) => time.GetElapsedTime(issuedAt) > s_lifetime;

    private static IEnumerable<string> AnswersOf(QuorateOptions secrets, string challenge, string request) =>
        SecretKeys.Of(secrets).Select(keys => Sign(keys.Operator, $"{challenge}\n{request}"));

    private static string Sign(byte[] key, string text) => Convert.ToHexString(HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text)));

    private static bool AreEqual(string shown, string expected) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(shown), Encoding.UTF8.GetBytes(expected));
}
