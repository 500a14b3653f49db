using System.Globalization;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>The first frame of a ZooKeeper client (zookeeper.md §1.2).</summary>
internal readonly ref struct ConnectRequest
{
    /// <summary>The size of the version, lastZxidSeen, the timeout, the session and the password's length.</summary>
    public const int MinBytes = 28;

    public ConnectRequest(ReadOnlySpan<byte> body)
    {
        var r = new JuteReader(body);
        r.Int(); // the protocol version is ignored
        LastZxidSeen = r.Long();
        TimeoutMillis = r.Int();
        Session = r.Long();
        Password = r.Buffer(out _);
        HasReadOnlyByte = r.Remaining > 0;
        AllowsReadOnly = HasReadOnlyByte && r.Bool();
        IsMalformed = r.Failed;
    }

    public long LastZxidSeen { get; }
    public int TimeoutMillis { get; }
    public long Session { get; }
    public ReadOnlySpan<byte> Password { get; }

    /// <summary>Gets a value indicating whether the request ends with the optional read-only flag. If so, the reply does too.</summary>
    public bool HasReadOnlyByte { get; }

    public bool AllowsReadOnly { get; }
    public bool IsMalformed { get; }
}

/// <summary>
/// Opens or attaches the session of one connection, and exists only until then. The request is answered through the log, never from the
/// local table (sessions.md §5.2).
/// </summary>
internal sealed class ConnectionHandshake(ReplyingConnection client, ISessions sessions, int timeoutMillis)
{
    private bool _hasReadOnlyByte;
    private PendingConnect? _pending;

    /// <summary>The connect request of a client that has seen a later zxid than this member has applied.</summary>
    private sealed record PendingConnect(long LastZxidSeen, long Session, byte[] Password);

    public void Begin(in ConnectRequest request)
    {
        _hasReadOnlyByte = request.HasReadOnlyByte;
        if (client.IsReadOnly)
        {
            client.Frontend.ReadOnly!.Connect(client, request, timeoutMillis);
            return;
        }
        if (request.LastZxidSeen <= sessions.LastZxid)
        {
            RequestSession(request.Session, request.Password);
            return;
        }
        _pending = new PendingConnect(request.LastZxidSeen, request.Session, request.Password.ToArray());
        sessions.Sync(client);
    }

    /// <summary>
    /// Resumes a handshake after a sync. A client that is still ahead knows a different history. It is rejected without touching its
    /// session, so the session and its locks expire (zookeeper.md §1.2). If the session does not exist, the client is told so, or it would
    /// retry forever; this is safe because the state is no older than the request.
    /// </summary>
    public void OnSynced()
    {
        if (_pending is not { } connect)
            return;
        if (!sessions.WindowOpen)
        {
            sessions.Sync(client);
            return;
        }
        _pending = null;
        if (connect.LastZxidSeen <= sessions.LastZxid)
            RequestSession(connect.Session, connect.Password);
        else if (connect.Session != 0 && !sessions.Knows(connect.Session))
            RefuseSession(ClosingReasons.UnknownSession);
        else
            RefuseClientAhead(connect.LastZxidSeen);
    }

    /// <summary>Answers the client with the result from the log. Returns false if the connection was closed.</summary>
    public bool Answer(in AttachResult result)
    {
        switch (result.Status)
        {
            case AttachStatus.Attached:
                WriteReply(result.TimeoutMillis, result.Session, result.Password);
                return true;
            case AttachStatus.Revoked:
                // A revoked session must not be reported as expired while its ephemeral nodes exist (sessions.md §9.2).
                client.RejectSession(ClosingReasons.SessionRevoked);
                return false;
            default:
                RefuseSession(result.Status == AttachStatus.WrongPassword ? ClosingReasons.WrongPassword : ClosingReasons.UnknownSession);
                return false;
        }
    }

    private void RequestSession(long session, ReadOnlySpan<byte> password)
    {
        if (session != 0)
            sessions.Attach(client, session, password, timeoutMillis);
        else if (sessions.RefuseSession(client, timeoutMillis, ClientAddress.IsLocal(client.Address)) is { } full)
            client.Reject(full);
        else
            sessions.Open(client, timeoutMillis);
    }

    /// <summary>Tells the client that its session does not exist, by replying with a timeout of 0.</summary>
    private void RefuseSession(string reason)
    {
        WriteReply(0, 0, stackalloc byte[16]);
        client.RejectSession(reason);
    }

    private void RefuseClientAhead(long seen)
    {
        string detail = string.Create(
            CultureInfo.InvariantCulture,
            $" (the client saw zxid 0x{seen:x}, but the last one here is 0x{sessions.LastZxid:x})"
        );
        client.Reject(ClosingReasons.ClientAhead, detail);
    }

    private void WriteReply(int timeout, long session, ReadOnlySpan<byte> password)
    {
        var w = client.Out;
        int frame = w.BeginFrame();
        w.JuteInt(0);
        w.JuteInt(timeout);
        w.JuteLong(session);
        w.JuteBuffer(password);
        if (_hasReadOnlyByte)
            w.JuteBool(client.IsReadOnly);
        w.EndFrame(frame);
    }
}
