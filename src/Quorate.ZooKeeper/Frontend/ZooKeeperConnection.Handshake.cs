using System.Buffers.Binary;
using Quorate.Runtime.Frontends;

namespace Quorate.ZooKeeper;

/// <summary>
/// Handles the first frame (zookeeper.md §1.2). The session request is answered through the log, never from the local table (sessions.md
/// §5.2). Pipelined requests wait for it.
/// </summary>
internal sealed partial class ZooKeeperConnection
{
    /// <summary>Version, lastZxidSeen, timeout, session, and the password's length.</summary>
    private const int MinConnectBytes = 28;

    private bool _readOnlyByte;
    private long _lastZxidSeen;
    private PendingConnect? _pendingConnect;

    /// <summary>The connect request of a client that has seen a later zxid than this member has applied.</summary>
    private sealed record PendingConnect(long Session, byte[] Password);

    private int TakeFirst(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < 4)
            return 0;
        int length = BinaryPrimitives.ReadInt32BigEndian(bytes);
        if (FourLetterWords.IsWord(length))
            return bytes.Length < FourLetterWords.LengthOf(length) ? 0 : AnswerWord(length);
        if (length < MinConnectBytes || length > _frontend.Options.MaxRequestBytes)
        {
            RefuseFrame(length, bytes);
            return 0;
        }
        if (bytes.Length - 4 < length)
            return 0;
        if (!_sessions.Serving)
        {
            // Check this before the window, which never opens without a leader (sessions.md §6.2).
            Refuse(1, ClosingReasons.NotServing);
            return 0;
        }
        if (!_sessions.WindowOpen)
        {
            WaitForWindow();
            return 0;
        }
        // kazoo waits on the socket between replies, so it would miss a second reply in a TLS record that it has already decrypted.
        _connection.SeparatesMessages = true;
        Connect(bytes.Slice(4, length));
        return 4 + length;
    }

    /// <summary>Answers a four-letter word, and closes the connection when the response is complete.</summary>
    private int AnswerWord(int length)
    {
        if (_frontend.FourLetters.Answer(length, _connection.IsSecure, _connection.Output) is not { } text)
        {
            End();
            return 0;
        }
        _stage = Stage.Ending;
        text.Since = _sessions.Now.Micros;
        Begin(text);
        if (WriteLongAnswers())
            End();
        else if (_stage != Stage.Gone)
            _frontend.Long.Add(text);
        return 0;
    }

    private void Connect(ReadOnlySpan<byte> body)
    {
        var r = new JuteReader(body);
        r.Int(); // the protocol version is ignored
        _lastZxidSeen = r.Long();
        _timeout = _frontend.Options.Negotiate(r.Int());
        long session = r.Long();
        var password = r.Buffer(out _);
        _readOnlyByte = r.Remaining > 0;
        if (r.Failed)
            Refuse(2, ClosingReasons.Undecodable);
        else if (!_sessions.Serving)
            Refuse(1, ClosingReasons.NotServing);
        else if (session == 0 && !_sessions.AcceptsSessions)
            Refuse(2, ClosingReasons.DiskFull);
        if (_stage == Stage.Gone)
            return;
        _stage = Stage.Handshaking;
        Count(OpCode.Notification, 0);
        if (_lastZxidSeen > _sessions.LastZxid)
            _pendingConnect = new PendingConnect(session, password.ToArray());
        if (_pendingConnect is null)
            RequestSession(session, password);
        else
            _sessions.Sync(this);
    }

    private void RequestSession(long session, ReadOnlySpan<byte> password)
    {
        if (session != 0)
            _sessions.Attach(this, session, password, _timeout);
        else if (_sessions.RefuseSession(this, _timeout, ClientAddress.IsLocal(Address)) is { } full)
            Refuse(2, full);
        else
            _sessions.Open(this, _timeout);
    }

    /// <summary>
    /// Resumes a handshake after a sync. A client that is still ahead knows a different history. It is rejected without touching its
    /// session, so the session and its locks expire (zookeeper.md §1.2). If the session does not exist, the client is told so, or it would
    /// retry forever; this is safe because the state is no older than the request.
    /// </summary>
    private void ResumeHandshake()
    {
        if (_pendingConnect is not { } connect)
            return;
        if (!_sessions.WindowOpen)
        {
            _sessions.Sync(this);
            return;
        }
        _pendingConnect = null;
        string zxids = string.Create(
            s_invariant,
            $" (the client saw zxid 0x{_lastZxidSeen:x}, but the last one here is 0x{_sessions.LastZxid:x})"
        );
        if (_lastZxidSeen <= _sessions.LastZxid)
            RequestSession(connect.Session, connect.Password);
        else if (connect.Session != 0 && !_sessions.Knows(connect.Session))
            RefuseSession(ClosingReasons.UnknownSession);
        else
            Refuse(2, ClosingReasons.ClientAhead, zxids);
    }

    /// <summary>Tells the client that its session does not exist, by replying with a timeout of 0.</summary>
    private void RefuseSession(string reason)
    {
        ConnectReply(0, 0, stackalloc byte[16]);
        _stage = Stage.Ending;
        Refuse(1, reason);
    }

    public override void OnHandshake(in AttachResult result)
    {
        if (_stage != Stage.Handshaking)
            return;
        BeginTurn();
        if (result.Status != AttachStatus.Attached)
        {
            // A revoked session must not be reported as expired while its ephemeral nodes exist (sessions.md §9.2).
            if (result.Status == AttachStatus.Revoked)
                Refuse(1, ClosingReasons.SessionRevoked);
            else
                RefuseSession(result.Status == AttachStatus.WrongPassword ? ClosingReasons.WrongPassword : ClosingReasons.UnknownSession);
            return;
        }
        _stage = Stage.Open;
        _sessionId = result.Session;
        _timeout = result.TimeoutMillis;
        ConnectReply(result.TimeoutMillis, result.Session, result.Password);
        Answered(_established, 0);
        Flush();
        if (_hold != Hold.None)
            Release(Hold.Handshake);
    }

    private void ConnectReply(int timeout, long session, ReadOnlySpan<byte> password)
    {
        var w = _connection.Output;
        int frame = w.BeginFrame();
        w.JuteInt(0);
        w.JuteInt(timeout);
        w.JuteLong(session);
        w.JuteBuffer(password);
        if (_readOnlyByte)
            w.JuteBool(false);
        w.EndFrame(frame);
    }
}
