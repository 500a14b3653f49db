using System.Buffers.Binary;
using Quorate.Runtime.Frontends;

namespace Quorate.Runtime.Sessions;

/// <summary>
/// Tracks this member's client connections and the sessions attached to them, and turns their handshakes and writes into numbered
/// requests (sessions.md §4.1, §5).
/// </summary>
internal sealed class SessionClients(SessionContext context, RequestWindow window, IRandomSource source)
{
    private readonly Dictionary<long, SessionConnection> _attached = [];
    private readonly List<SessionConnection> _live = [];
    private long _lastConnection;
    private bool _hasNewRequests;
    private bool _isRefusing;

    public IReadOnlyList<SessionConnection> Live => _live;
    public AbandonedSessions Abandoned => field ??= new(context, this);

    /// <summary>Gets or sets a value indicating whether a client has made a request since this was last cleared.</summary>
    public bool HasNewRequests
    {
        get => _hasNewRequests;
        set
        {
            _hasNewRequests = value;
            context.Signal.Raise();
        }
    }

    public SessionConnection? ConnectionOf(long session) => _attached.TryGetValue(session, out var connection) ? connection : null;

    public void Open(SessionConnection connection, int timeoutMillis)
    {
        Span<byte> request = stackalloc byte[StreamRequest.HeaderBytes + 20];
        BeginHandshake(connection);
        StreamRequest.WriteHeader(request, CommandKind.Open, 0, connection.Number);
        BinaryPrimitives.WriteInt32LittleEndian(request[StreamRequest.HeaderBytes..], timeoutMillis);
        var password = request[(StreamRequest.HeaderBytes + 4)..];
        source.Fill(password);
        if (!context.NeedsWitnesses)
        {
            Submit(connection, CommandKind.Open, request, default);
            return;
        }
        connection.Secret = BinaryPrimitives.ReadUInt128LittleEndian(password);
        password.Clear();
        Submit(connection, CommandKind.Open, request, SessionKeys.LocksFor(connection.Secret, context.Configuration));
    }

    public void Attach(SessionConnection connection, long session, ReadOnlySpan<byte> password, int timeoutMillis)
    {
#if MUTANTS
        if (Mutants.On(Mutant.AttachJudgedLocally) && context.Table.Find(session) is null)
        {
            connection.OnHandshake(new AttachResult { Status = AttachStatus.UnknownSession, Zxid = context.Table.Zxid });
            return;
        }
#endif
        Span<byte> request = stackalloc byte[StreamRequest.HeaderBytes + 20];
        BeginHandshake(connection);
        StreamRequest.WriteHeader(request, CommandKind.Attach, session, connection.Number);
        BinaryPrimitives.WriteInt32LittleEndian(request[StreamRequest.HeaderBytes..], timeoutMillis);
        var into = request[(StreamRequest.HeaderBytes + 4)..];
        into.Clear();
        if (password.Length == 16)
            password.CopyTo(into);
        if (context.NeedsWitnesses)
        {
            connection.Secret = BinaryPrimitives.ReadUInt128LittleEndian(into);
            BinaryPrimitives.WriteUInt128LittleEndian(into, SessionKeys.KeyOf(connection.Secret, context.Self.Value));
        }
        Submit(connection, CommandKind.Attach, request, default);
    }

    /// <summary>Submits a write or a close for the session that is attached to the connection.</summary>
    public void Request(SessionConnection connection, CommandKind kind, ReadOnlySpan<byte> body)
    {
        Span<byte> header = stackalloc byte[StreamRequest.HeaderBytes];
        StreamRequest.WriteHeader(header, kind, connection.Session, connection.Number);
        Submit(connection, kind, header, body);
    }

    private void Submit(SessionConnection connection, CommandKind kind, ReadOnlySpan<byte> header, ReadOnlySpan<byte> body)
    {
        window.Submit(connection, kind, header, body);
        HasNewRequests = true;
    }

    private void BeginHandshake(SessionConnection connection)
    {
        connection.Number = ++_lastConnection;
        connection.Handshaking = true;
        connection.TouchedAt = connection.TouchedBefore = context.NowMicros;
        connection.IsGone = false;
        connection.LiveSlot = _live.Count;
        _live.Add(connection);
    }

    /// <summary>Attaches the session to the connection and sends the successful response to its handshake.</summary>
    public void CompleteHandshake(SessionConnection connection, Session session, long zxid)
    {
        connection.Unapplied--;
        if (_isRefusing)
        {
            Disconnect(connection, ClosingReasons.NotServing);
            return;
        }
        connection.Handshaking = false;
        connection.Session = session.Id;
        connection.TimeoutMillis = session.TimeoutMillis;
        _attached[session.Id] = connection;
        Abandoned.OnAttached(session, connection);
        Span<byte> password = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(password, session.Locks.Length > 0 ? connection.Secret : session.Password);
        connection.OnHandshake(
            new AttachResult
            {
                Status = AttachStatus.Attached,
                Session = session.Id,
                Password = password,
                TimeoutMillis = session.TimeoutMillis,
                Zxid = zxid,
            }
        );
    }

    /// <summary>Disconnects the client of an ended session, unless that connection asked for the close and awaits the response.</summary>
    public void OnSessionEnded(long session, string reason, SessionConnection? closer)
    {
        if (ConnectionOf(session) is { } holder && !ReferenceEquals(holder, closer))
            Disconnect(holder, reason);
        _attached.Remove(session);
    }

    /// <summary>Forgets a connection that has closed.</summary>
    public void Remove(SessionConnection connection)
    {
        if (connection.IsGone)
            return;
        connection.IsGone = true;
        if (connection.Session != 0 && ReferenceEquals(ConnectionOf(connection.Session), connection))
            _attached.Remove(connection.Session);
        if (connection.LiveSlot < 0)
            return;
        var last = _live[^1];
        _live[connection.LiveSlot] = last;
        last.LiveSlot = connection.LiveSlot;
        _live.RemoveAt(_live.Count - 1);
        connection.LiveSlot = -1;
    }

    public void Disconnect(SessionConnection connection, string reason)
    {
        if (connection.IsGone)
            return;
        Remove(connection);
        context.Idle.OnDisconnected(connection.Session);
        connection.Disconnect(reason);
    }

    public void DisconnectRevoked(SessionConnection connection)
    {
        if (connection.IsGone)
            return;
        Remove(connection);
        connection.DisconnectRevoked();
    }

    /// <summary>Closes a connection whose session has ended or is attached elsewhere (sessions.md §5.3).</summary>
    public void DisconnectStale(SessionConnection connection) => Disconnect(connection, "its session is no longer attached to this member");

    /// <summary>Disconnects all sessions, and completes no further handshake. A backup needs no session, and remains possible.</summary>
    public void Refuse()
    {
        _isRefusing = true;
        while (_live.Count > 0)
            Disconnect(_live[^1], ClosingReasons.NotServing);
    }

    public void DisconnectAll(string reason)
    {
        while (_live.Count > 0)
            Disconnect(_live[^1], reason);
        context.Frontend.DisconnectAll(reason);
    }
}
