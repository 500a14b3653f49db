using Quorate.Wire;

namespace Quorate.Runtime.Frontends;

/// <summary>
/// A session without a socket, through which the member's host submits one write. The host records each call for the flight recorder, and
/// polls the properties on the event loop, because a state image cannot contain its callbacks.
/// </summary>
internal sealed class HostedSession(ISessions sessions, string user) : SessionConnection
{
    public override ClientDescription Description => new("member", "HTTP change of a znode", user, "");

    public bool IsAttached => Session != 0 && !IsGone;

    /// <summary>Gets the result of the write, or null until it is applied.</summary>
    public byte[]? Result { get; private set; }

    public long Zxid { get; private set; }

    /// <summary>Starts the handshake. Returns null while the request window is full.</summary>
    public static HostedSession? TryOpen(ISessions sessions, string user, int timeoutMillis)
    {
        if (!sessions.WindowOpen)
            return null;
        var session = new HostedSession(sessions, user);
        sessions.Open(session, timeoutMillis);
        return session;
    }

    /// <summary>Submits the write. Returns false while the request window is full.</summary>
    public bool TryWrite(ReadOnlySpan<byte> request)
    {
        if (!sessions.WindowOpen)
            return false;
        sessions.Touch(this);
        sessions.Write(this, request);
        return true;
    }

    /// <summary>Closes the session, or leaves it to expire if that is not possible now. It owns nothing.</summary>
    public void Close()
    {
        if (IsAttached && sessions.WindowOpen)
            sessions.CloseSession(this);
        else
            sessions.Gone(this);
    }

    public override void OnHandshake(in AttachResult result)
    {
        if (result.Status != AttachStatus.Attached)
            sessions.Gone(this);
    }

    public override void OnApplied(long zxid, ReadOnlySpan<byte> result)
    {
        if (result.IsEmpty)
            sessions.Gone(this);
        else
        {
            Zxid = zxid;
            Result = result.ToArray();
        }
    }

    public override void BeforeApply() { } // it parks no reads

    public override void OnSynced(long token) { } // it requests no syncs

    public override void Disconnect(string reason) => sessions.Gone(this);
}
