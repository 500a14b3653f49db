using System.Buffers.Binary;
using Quorate.ZooKeeper;

namespace Quorate.Simulation.ZooKeeperClients;

/// <summary>
/// A deterministic, polled client for any ZooKeeper-compatible server, with request pipelining. It keeps its session across servers as
/// kazoo and Curator do: when a connection is lost, sent requests fail with ConnectionLoss and unsent ones wait. On the next server, it
/// resumes the session, authenticates again and restores watches with setWatches. This part handles server selection, the handshake and
/// liveness.
/// </summary>
internal sealed partial class ZooKeeperClient : IConnectionOwner
{
    private readonly INetwork _network;
    private readonly ClientOptions _options;
    private readonly IClientListener _listener;
    private readonly string[] _servers;
    private Prng _prng;
    private int _next,
        _failures;
    private Connection? _connection;
    private bool _handshakeDone,
        _closing;
    private long _giveUpAt = Instant.Never,
        _dialAt = Instant.Never;
    private long _lastSent,
        _lastReceived;
    private byte[] _password = new byte[16];
    private Instant _now;

    public ZooKeeperClient(INetwork network, ClientOptions options, IClientListener listener)
    {
        _network = network;
        _options = options;
        _listener = listener;
        _prng = new Prng(options.Seed);
        _servers = [.. options.Servers];
        if (_servers.Length == 0)
            throw new ArgumentException("a client needs at least one server", nameof(options));
        for (int i = _servers.Length - 1; i > 0 && !options.KeepOrder; i--)
        {
            int j = (int)_prng.Below(i + 1);
            (_servers[i], _servers[j]) = (_servers[j], _servers[i]);
        }
    }

    public ClientState State { get; private set; }

    /// <summary>The session id, or 0 before the first handshake and after an expiry.</summary>
    public long Session { get; private set; }

    public ReadOnlySpan<byte> Password => _password;

    public int NegotiatedTimeoutMillis { get; private set; }

    /// <summary>The highest zxid in any reply.</summary>
    public long LastZxid { get; private set; }

    /// <summary>The current or last server.</summary>
    public string Server { get; private set; } = "";

    /// <summary>The number of established connections that were lost.</summary>
    public long Losses { get; private set; }

    /// <summary>The number of replies that were malformed or matched no request. Each one drops the connection.</summary>
    public long ProtocolErrors { get; private set; }

    /// <summary>The number of unanswered requests.</summary>
    public int Pending => _pending.Count;

    public long NextWake { get; private set; } = Instant.Never;

    /// <summary>Starts connecting. Pass a session id and its password to resume that session.</summary>
    public void Start(Instant now, long session = 0, ReadOnlySpan<byte> password = default)
    {
        _now = now;
        Session = session;
        if (password.Length == 16)
            _password = password.ToArray();
        Become(ClientState.Disconnected);
        _dialAt = now.Micros;
        Poll(now);
    }

    /// <summary>Closes the session after all earlier requests are answered. The state then becomes Closed.</summary>
    public void Close()
    {
        if (State is ClientState.Closed or ClientState.New || _closing)
            return;
        _closing = true;
        if (_handshakeDone)
            Send(OpCode.CloseSession, 0, default);
        else
            Shut();
    }

    /// <summary>Drops the connection as a network failure would. The session is resumed on the next server.</summary>
    public void Drop()
    {
        if (_connection is not { } connection)
            return;
        connection.Abort();
        Lost();
    }

    /// <summary>Disconnects without closing the session, which then expires.</summary>
    public void Abandon() => Shut();

    public void Poll(Instant now)
    {
        _now = now;
        if (_dialAt <= now.Micros && _connection is null && State is not (ClientState.Closed or ClientState.New))
            Dial();
        if (_connection is not null && !_handshakeDone && _giveUpAt <= now.Micros)
            Drop();
        if (_handshakeDone && Silence * 3 >= TimeoutMicros * 2)
            Drop();
        else if (_handshakeDone && now.Micros - _lastSent >= TimeoutMicros / 3)
            Ping();
        NextWake =
            _handshakeDone ? Math.Min(_lastSent + TimeoutMicros / 3, _lastReceived + TimeoutMicros * 2 / 3)
            : _connection is not null ? _giveUpAt
            : _dialAt;
    }

    public void OnConnected(Connection connection)
    {
        if (_connection is not null && !ReferenceEquals(connection, _connection))
            return;
        _connection = connection;
        RequestWriter.ConnectFrame(connection.Output, LastZxid, _options.SessionTimeoutMillis, Session, _password);
        connection.Flush();
    }

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        if (!ReferenceEquals(connection, _connection))
            return bytes.Length;
        _lastReceived = _now.Micros;
        int used = 0;
        while (bytes.Length - used >= 4 && ReferenceEquals(connection, _connection))
        {
            int length = BinaryPrimitives.ReadInt32BigEndian(bytes[used..]);
            if (length < 0)
            {
                ProtocolError();
                break;
            }
            if (bytes.Length - used - 4 < length)
                break;
            var frame = bytes.Slice(used + 4, length);
            used += 4 + length;
            if (_handshakeDone)
                Receive(frame);
            else
                ReceiveHandshake(frame);
        }
        return ReferenceEquals(connection, _connection) ? used : bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason)
    {
        if (_connection is not null && !ReferenceEquals(connection, _connection))
            return;
        Lost();
    }

    private long TimeoutMicros => Math.Max(1, NegotiatedTimeoutMillis) * Instant.MicrosPerMilli;
    private long Silence => _now.Micros - _lastReceived;

    private void Dial()
    {
        _dialAt = Instant.Never;
        _handshakeDone = false;
        Server = _servers[_next];
        _next = (_next + 1) % _servers.Length;
        int timeout = _options.ConnectMillis > 0 ? _options.ConnectMillis : Math.Max(50, _options.SessionTimeoutMillis / _servers.Length);
        _giveUpAt = _now.Micros + timeout * Instant.MicrosPerMilli;
        var connection = _network.Connect(Server, this);
        _connection ??= _dialAt == Instant.Never ? connection : null;
    }

    private void ReceiveHandshake(ReadOnlySpan<byte> frame)
    {
        var r = new JuteReader(frame);
        r.Int();
        int timeout = r.Int();
        long session = r.Long();
        var password = r.Buffer(out _);
        if (r.Failed || password.Length != 16)
        {
            ProtocolError();
            return;
        }
        if (timeout <= 0)
        {
            Expire();
            return;
        }
        NegotiatedTimeoutMillis = timeout;
        Session = session;
        password.CopyTo(_password);
        _handshakeDone = true;
        _failures = 0;
        _giveUpAt = Instant.Never;
        _lastReceived = _lastSent = _now.Micros;
        RestoreWatches();
        SendHeld(); // before the listener can send newer requests
        Become(ClientState.Connected);
    }

    /// <summary>Handles an expired session: fails all requests, drops all watches, and starts a new session if configured.</summary>
    private void Expire()
    {
        var connection = _connection;
        _connection = null;
        connection?.Abort();
        Session = 0;
        Array.Clear(_password);
        ForgetWatches();
        if (_closing)
        {
            Shut();
            return;
        }
        Become(ClientState.Expired);
        FailAll(ErrorCode.SessionExpired);
        if (!_options.NewSessionAfterExpiry)
            return;
        Become(ClientState.Disconnected);
        _failures = 0;
        _dialAt = NextWake = _now.Micros; // no pause, because a server has just answered
    }

    private void Lost()
    {
        bool wasConnected = _handshakeDone;
        _connection = null;
        _handshakeDone = false;
        _giveUpAt = Instant.Never;
        if (State is ClientState.Closed or ClientState.New)
            return;
        if (wasConnected)
            Losses++;
        if (!_options.KeepWatches)
            ForgetWatches();
        if (_closing)
        {
            Shut();
            return;
        }
        FailSent(ErrorCode.ConnectionLoss);
        if (State == ClientState.Connected)
            Become(ClientState.Disconnected);
        ScheduleReconnect();
    }

    /// <summary>Tries the next server at once, or after an exponential backoff with jitter if a whole round has failed.</summary>
    private void ScheduleReconnect()
    {
        int round = _failures++ / _servers.Length;
        long pause =
            _failures % _servers.Length != 0 ? 0 : (long)_options.LongestPauseMillis * Instant.MicrosPerMilli >> Math.Max(0, 4 - round);
        _dialAt = _now.Micros + (pause == 0 ? 0 : pause / 2 + _prng.Below(pause / 2 + 1));
        NextWake = _dialAt;
    }

    private void Shut()
    {
        _connection?.Abort();
        _connection = null;
        _handshakeDone = false;
        _dialAt = _giveUpAt = NextWake = Instant.Never;
        Become(ClientState.Closed);
        FailAll(ErrorCode.ConnectionLoss);
    }

    private void ProtocolError()
    {
        ProtocolErrors++;
        Drop();
    }

    private void Become(ClientState state)
    {
        if (State == state)
            return;
        State = state;
        _listener.OnState(this, state);
    }
}
