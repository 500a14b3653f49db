namespace Quorate.ZooKeeper;

/// <summary>The outcome of a SASL login.</summary>
/// <param name="User">The user that logged in, or the name that a refused client gave.</param>
/// <param name="Reply">The last token for the client, or an empty string if the login failed.</param>
internal readonly record struct SaslResult(string User, string Reply)
{
    public bool IsAccepted => Reply.Length > 0;
}

/// <summary>
/// The I/O interface for the parts of authentication that need passwords, certificates or secure random numbers. A flight recorder captures
/// only its results (docs/internals/decisions/0011).
/// </summary>
internal interface ICredentials
{
    /// <summary>Returns the subject of the client's verified certificate, or an empty string.</summary>
    string SubjectOf(Connection connection);

    /// <summary>Returns an unpredictable nonce for one SASL exchange.</summary>
    string NewNonce();

    /// <summary>Determines whether a token begins a Kerberos login. A replay cannot see this, because its tokens are masked.</summary>
    bool IsKerberos(ReadOnlySpan<byte> token);

    /// <summary>Verifies the client's response to the challenge with this nonce.</summary>
    SaslResult Verify(string nonce, ReadOnlySpan<byte> response);
}
