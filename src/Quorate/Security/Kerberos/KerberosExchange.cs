using System.Buffers;
using System.Net.Security;
using System.Security.Authentication;
using Quorate.ZooKeeper;

namespace Quorate.Hosting;

/// <summary>Implements the server of one SASL GSSAPI exchange (RFC 4752), without a security layer. It blocks on files.</summary>
/// <param name="identityOf">Maps an authenticated principal to its identity.</param>
internal sealed class KerberosExchange(ServiceKeys keys, ReplayCache replays, Func<string, string> identityOf) : IDisposable
{
    private const byte NoSecurityLayer = 1;

    /// <summary>The library adds this number to the error codes of RFC 4120, section 7.5.9.</summary>
    private const int ErrorBase = -1765328384;

    private NegotiateAuthentication? _server;
    private bool _hasOffered;

    private enum Error
    {
        BadIntegrity = ErrorBase + 31,
        Expired = ErrorBase + 32,
        NotYetValid = ErrorBase + 33,
        Repeated = ErrorBase + 34,
        OtherPrincipal = ErrorBase + 35,
        ClockSkew = ErrorBase + 37,
        KeyVersion = ErrorBase + 44,
        NoKey = ErrorBase + 45,
    }

    /// <exception cref="AuthenticationException">The login has failed.</exception>
    public KerberosStep Step(byte[] token, long arrivedAt) =>
        _server is null ? Accept(token, arrivedAt)
        : _hasOffered ? Conclude(_server, token)
        : Offer(_server);

    public void Dispose() => _server?.Dispose();

    private KerberosStep Accept(byte[] token, long arrivedAt)
    {
        var request = KerberosToken.RequestOf(token);
        if (request.IsEmpty)
        {
            string mechanism = token.Length == 0 ? "DIGEST-MD5" : "another mechanism, such as SPNEGO or NTLM";
            throw new AuthenticationException(
                $"the client uses {mechanism}, but this member uses Kerberos; configure the client with Krb5LoginModule or GSSAPI"
            );
        }
        if (keys.Read(arrivedAt) is not [_, ..] current)
            throw new AuthenticationException($"the keytab no longer has a key of {keys.Principal}; add its current key");
        using var library = new KerberosLibrary();
        _server = library.CreateServer(current);
        byte[]? reply = _server.GetOutgoingBlob(token, out var status);
        if (status != NegotiateAuthenticationStatusCode.Completed)
        {
            var (code, text) = library.Diagnose(request);
            throw new AuthenticationException($"{Explain((Error)code)} ({(code == 0 ? status.ToString() : text)})");
        }
        if (!replays.TryAdd(KerberosToken.AuthenticatorOf(request), DateTimeOffset.UtcNow.ToUnixTimeSeconds(), library.IsWithinSkew))
            throw new AuthenticationException(Explain(Error.Repeated));
        return reply is [_, ..] ? new(Convert.ToBase64String(reply)) : Offer(_server);
    }

    private KerberosStep Offer(NegotiateAuthentication server)
    {
        _hasOffered = true;
        var offer = new ArrayBufferWriter<byte>();
        var status = server.Wrap([NoSecurityLayer, 0, 0, 0], offer, requestEncryption: false, out _);
        return status == NegotiateAuthenticationStatusCode.Completed
            ? new(Convert.ToBase64String(offer.WrittenSpan))
            : throw new AuthenticationException($"the Kerberos library cannot sign the reply ({status})");
    }

    /// <summary>Verifies the client's choice. The authorization id that follows it is only a claim, and is never read.</summary>
    private KerberosStep Conclude(NegotiateAuthentication server, byte[] token)
    {
        var choice = new ArrayBufferWriter<byte>();
        if (token.Length == 0 || server.Unwrap(token, choice, out _) != NegotiateAuthenticationStatusCode.Completed)
            throw new AuthenticationException("the last token is not signed with the key of the Kerberos ticket");
        return choice.WrittenSpan is [NoSecurityLayer, _, _, _, ..]
            ? new(User: identityOf(server.RemoteIdentity.Name ?? ""))
            : throw new AuthenticationException("the client requires a SASL security layer; set its qop to 'auth', and use TLS");
    }

    private string Explain(Error error) =>
        error switch
        {
            Error.OtherPrincipal => $"the ticket is for another principal than {keys.Principal}; connect to that host name, "
                + "or set zookeeper.server.principal at the client",
            Error.KeyVersion or Error.NoKey => "the keytab lacks the ticket's key version or encryption type; "
                + "update the keytab, or run kinit at the client if its ticket is older",
            Error.BadIntegrity => $"the key of {keys.Principal} in the keytab does not decrypt the ticket; export the keytab again",
            Error.ClockSkew or Error.NotYetValid => "the clocks of the client, the KDC and this member differ too much; synchronize them",
            Error.Expired => "the ticket has expired; run kinit at the client, and check this member's clock",
            Error.Repeated => "the token was already used for a login",
            > 0 => "the replay cache cannot be used; set KRB5RCACHEDIR to a writable directory", // an error of the operating system
            _ => "the Kerberos library refuses the token",
        };
}
