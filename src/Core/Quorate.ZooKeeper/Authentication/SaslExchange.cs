using System.Text;

namespace Quorate.ZooKeeper;

/// <summary>The answer to a SASL token.</summary>
/// <param name="Token">The token for the client, or null.</param>
/// <param name="User">The identity of the client, if this token has completed the login.</param>
/// <param name="Failure">The cause, if the token is refused.</param>
internal readonly record struct SaslAnswer(byte[]? Token = null, string? User = null, string? Failure = null);

/// <summary>The SASL exchange of one connection, which has one attempt to log in (access.md §6, §8).</summary>
internal sealed class SaslExchange(ReplyingConnection client)
{
    private string? _nonce;
    private KerberosLogins.Login? _login;

    /// <summary>Gets a value indicating whether the login has succeeded or failed.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Answers a token, or returns null if the answer is not known yet. Without SASL, every answer is a null token.</summary>
    public SaslAnswer? Answer(ReadOnlySpan<byte> token)
    {
        if (IsOver)
            return new(Failure: "a connection can log in only once");
        var answer =
            client.Frontend.Kerberos is { } logins ? KerberosAnswer(logins, token)
            : client.Frontend.Options.Authentication.Sasl is { } credentials ? DigestAnswer(credentials, token)
            : default(SaslAnswer);
        if (answer is { User: not null } or { Failure: not null })
            End();
        return answer;
    }

    public void End()
    {
        IsOver = true;
        if (_login is not null)
            client.Frontend.Kerberos!.Close(_login);
        _login = null;
    }

    private SaslAnswer? KerberosAnswer(KerberosLogins logins, ReadOnlySpan<byte> token)
    {
        if (token.Length > KerberosToken.MaxBytes)
            return new(Failure: "the Kerberos token is larger than 128 KiB");
        return logins.Process(_login ??= logins.Open(client), token) switch
        {
            null => null,
            { User: [_, ..] user } => new(User: user),
            { Reply: [_, ..] reply } => new(Convert.FromBase64String(reply)),
            { Failure: var failure } => new(Failure: failure),
        };
    }

    private SaslAnswer DigestAnswer(ICredentials credentials, ReadOnlySpan<byte> token)
    {
        if (_nonce is null)
        {
            return token.Length > 0 && credentials.IsKerberos(token)
                ? new(Failure: "the client uses Kerberos, but this member uses DIGEST-MD5; use the same login module in both JAAS files")
                : new(Encoding.UTF8.GetBytes(DigestMd5.Challenge(_nonce = credentials.NewNonce())));
        }
        return credentials.Verify(_nonce, token) switch
        {
            { IsAccepted: true } login => new(Encoding.UTF8.GetBytes(login.Reply), login.User),
            { User: "" } => new(Failure: "the token is not a DIGEST-MD5 response"),
            { User: var user } => new(
                Failure: $"the user {AuditNames.Printable(user, 128)} does not exist, or the password or the response is wrong"
            ),
        };
    }
}
