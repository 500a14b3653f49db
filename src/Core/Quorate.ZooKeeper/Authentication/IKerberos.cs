namespace Quorate.ZooKeeper;

/// <summary>The outcome of one token of a Kerberos login. Exactly one of its values is not empty.</summary>
/// <param name="Reply">The next token for the client, in Base64.</param>
/// <param name="User">The identity of the client, if the login has succeeded.</param>
/// <param name="Failure">The cause, if the login has failed.</param>
internal readonly record struct KerberosStep(string Reply = "", string User = "", string Failure = "");

/// <summary>
/// The I/O interface for Kerberos logins (access.md §8). No method blocks. A flight recorder captures only the results.
/// </summary>
internal interface IKerberos
{
    /// <summary>Starts to process the next token of an exchange.</summary>
    void Begin(long exchange, ReadOnlySpan<byte> token);

    /// <summary>Returns the outcome of the pending token of an exchange, or null if it is not known yet.</summary>
    KerberosStep? Take(long exchange);

    /// <summary>Releases the resources of an exchange, after its pending token.</summary>
    void End(long exchange);
}
