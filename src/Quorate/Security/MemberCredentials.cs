using System.Security.Cryptography;
using Quorate.Runtime.Recorder.Capture;
using Quorate.ZooKeeper;

namespace Quorate.Hosting;

/// <summary>Keeps the SASL passwords outside the member's deterministic state, and passes each result to the flight recorder.</summary>
internal sealed class MemberCredentials(IReadOnlyDictionary<string, string> passwords, Recording? recording) : ICredentials
{
    private const int NonceBytes = 30;

    public string SubjectOf(Connection connection) => Recorded(connection.Subject);

    public string NewNonce() => Recorded(Convert.ToBase64String(RandomNumberGenerator.GetBytes(NonceBytes)));

    public bool IsKerberos(ReadOnlySpan<byte> token) => Recorded(KerberosToken.RequestOf(token).IsEmpty ? "" : "GSSAPI").Length > 0;

    public SaslResult Verify(string nonce, ReadOnlySpan<byte> response)
    {
        var result = DigestMd5.Verify(nonce, response, passwords);
        return new(Recorded(result.User), Recorded(result.Reply));
    }

    /// <summary>Verifies a SASL user's password for HTTP, on any thread. The time reveals neither its length nor the users.</summary>
    public bool HasPassword(string user, string password)
    {
        bool exists = passwords.TryGetValue(user, out string? stored);
        var algorithm = HashAlgorithmName.SHA256;
        return PasswordDigest.AreEqual(PasswordDigest.Of(":" + stored, algorithm), PasswordDigest.Of(":" + password, algorithm)) && exists;
    }

    private string Recorded(string result) => recording?.Digest(result) ?? result;
}
