using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;

namespace Quorate.ZooKeeper;

/// <summary>
/// Implements the server of SASL DIGEST-MD5 (RFC 2831) with ZooKeeper's realm, and without a security layer. The hashes cover the bytes
/// that the client sent, so directives are held as Latin-1 strings, with one character per byte.
/// </summary>
internal static class DigestMd5
{
    public const int MaxResponseBytes = 4096;

    private const string Realm = "zk-sasl-md5",
        Service = "zookeeper/" + Realm,
        FirstUse = "00000001",
        Protection = "auth";

    public static string Challenge(string nonce) => $"realm=\"{Realm}\",nonce=\"{nonce}\",charset=utf-8,algorithm=md5-sess";

    /// <summary>Verifies a response. The identity is always the user whose password was proved, whatever <c>authzid</c> requests.</summary>
    public static SaslResult Verify(string nonce, ReadOnlySpan<byte> response, IReadOnlyDictionary<string, string> passwords)
    {
        if (
            response.Length > MaxResponseBytes
            || Parse(Encoding.Latin1.GetString(response)) is not { } given
            || !given.TryGetValue("username", out string? user)
        )
            return new("", "");
        byte[] name = Encoding.Latin1.GetBytes(user);
        if (Utf8.IsValid(name))
            user = Encoding.UTF8.GetString(name);
        if (!AnswersChallenge(given, nonce))
            return new(user, "");

        // An unknown user costs the same hashes, so that the time of a refusal does not reveal which names exist.
        bool exists = passwords.TryGetValue(user, out string? password);
        password ??= "";
        // Java follows the RFC, and hashes a name or password as Latin-1 if it can. kazoo always hashes UTF-8.
        string? standard = ReplyFor($"{AsLatin1OrUtf8(user)}:{Realm}:{AsLatin1OrUtf8(password)}", given);
        string? utf8 = ReplyFor(AsUtf8($"{user}:{Realm}:{password}"), given);
        return new(user, exists ? standard ?? utf8 ?? "" : "");
    }

    private static bool AnswersChallenge(Dictionary<string, string> given, string nonce) =>
        given.GetValueOrDefault("nonce") == nonce
        && given.GetValueOrDefault("realm") == Realm
        && given.GetValueOrDefault("nc", FirstUse) == FirstUse
        && given.GetValueOrDefault("qop", Protection) == Protection
        && Service.Equals(given.GetValueOrDefault("digest-uri"), StringComparison.OrdinalIgnoreCase)
        && given.ContainsKey("cnonce")
        && given.ContainsKey("response");

    /// <summary>Returns the server's proof if the client has proved this secret, and otherwise null.</summary>
    private static string? ReplyFor(string secret, Dictionary<string, string> given)
    {
        (string nonce, string clientNonce, string service) = (given["nonce"], given["cnonce"], given["digest-uri"]);
        string actingAs = given.TryGetValue("authzid", out string? id) ? ":" + id : "";
        string key = HexHash($"{Encoding.Latin1.GetString(Hash(secret))}:{nonce}:{clientNonce}{actingAs}");
        string prefix = $"{key}:{nonce}:{FirstUse}:{clientNonce}:{Protection}:";
        string reply = "rspauth=" + HexHash(prefix + HexHash(":" + service));
        return PasswordDigest.AreEqual(HexHash(prefix + HexHash("AUTHENTICATE:" + service)), given["response"]) ? reply : null;
    }

    /// <summary>Parses name=value pairs that commas separate. Returns null if the text is malformed or repeats a name.</summary>
    private static Dictionary<string, string>? Parse(ReadOnlySpan<char> text)
    {
        var directives = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while (!(text = text.TrimStart(", \t\r\n")).IsEmpty)
        {
            int equals = text.IndexOf('=');
            if (equals < 1)
                return null;
            string name = text[..equals].TrimEnd().ToString();
            text = text[(equals + 1)..].TrimStart();
            if (TakeValue(ref text) is not { } value || !directives.TryAdd(name, value))
                return null;
        }
        return directives;
    }

    private static string? TakeValue(ref ReadOnlySpan<char> text)
    {
        if (text is not ['"', ..])
        {
            var word = text.IndexOf(',') is >= 0 and var comma ? text[..comma] : text;
            text = text[word.Length..];
            return word.TrimEnd().ToString();
        }
        var value = new StringBuilder();
        for (int i = 1; i < text.Length; i++)
        {
            if (text[i] == '"')
            {
                text = text[(i + 1)..].TrimStart();
                return text is [] or [',', ..] ? value.ToString() : null;
            }
            if (text[i] != '\\' || ++i < text.Length)
                value.Append(text[i]);
        }
        return null;
    }

    private static string AsLatin1OrUtf8(string text) => text.AsSpan().ContainsAnyExceptInRange('\0', '\u00ff') ? AsUtf8(text) : text;

    private static string AsUtf8(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    private static string HexHash(string bytes) => Convert.ToHexStringLower(Hash(bytes));

#pragma warning disable CA5351 // the mechanism prescribes the algorithm
    private static byte[] Hash(string bytes) => MD5.HashData(Encoding.Latin1.GetBytes(bytes));
#pragma warning restore CA5351
}
