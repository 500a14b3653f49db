namespace Quorate.ZooKeeper;

/// <summary>The SASL exchange of one connection. It has one nonce and verifies at most one response (access.md §6).</summary>
internal sealed class SaslExchange(AuthenticationRules rules)
{
    private string? _nonce;
    private bool _isOver;

    /// <summary>Writes the reply to a token, and returns its error code. Without SASL, every reply is a null token.</summary>
    /// <param name="login">The outcome of the login, if this token decided it.</param>
    public int Answer(int xid, ReadOnlySpan<byte> token, ByteWriter output, out SaslResult? login)
    {
        login = null;
        string reply = rules.Sasl is { } credentials && !_isOver ? Step(credentials, token, ref login) : "";
        int error = rules.Sasl is not null && reply.Length == 0 ? rules.SaslFailure : ErrorCode.Ok;
        int frame = output.BeginFrame();
        output.ReplyHeader(xid, 0, error);
        output.JuteString(reply.Length > 0 ? reply : null);
        output.EndFrame(frame);
        return error;
    }

    private string Step(ICredentials credentials, ReadOnlySpan<byte> token, ref SaslResult? login)
    {
        if (_nonce is null)
            return DigestMd5.Challenge(_nonce = credentials.NewNonce());
        _isOver = true;
        login = credentials.Verify(_nonce, token);
        return login.Value.Reply;
    }
}
