using System.Net.Sockets;
using Quorate.TestKit.Jute;

namespace Quorate.Interop.Tests.Conformance;

/// <summary>A client of a row. It sends raw requests, and records each response as a step of the transcript.</summary>
internal sealed partial class RowClient(RowContext context, string name, ServerProcess at)
{
    private RawConnection _connection = new(at.Port);
    private readonly Queue<(string Name, int Op)> _pending = new();
    private readonly List<string> _events = [];
    private int _xid;
    private bool _ended;

    public string Name { get; } = name;

    /// <summary>Gets the response to the last ConnectRequest.</summary>
    public Step? Connected { get; private set; }

    /// <summary>Gets the body of the last reply.</summary>
    public byte[] Body { get; private set; } = [];
    public HandshakeResponse? Handshake { get; private set; }
    public long SessionId { get; private set; }
    public byte[] Password { get; private set; } = new byte[16];
    public int TimeOut { get; private set; }

    /// <summary>Gets the highest zxid that this connection has received.</summary>
    public long Seen { get; private set; }
    public RawConnection Connection => _connection;

    /// <summary>Sends a ConnectRequest on the current connection, and reads the response.</summary>
    public Step SendHandshake(HandshakeRequest hello)
    {
        Send(hello.ToFrame());
        return ReadWelcome();
    }

    public Step ReadWelcome(double seconds = 10)
    {
        var s = Connected = context.Step(Name + ".connect");
        byte[]? frame;
        try
        {
            frame = _connection.ReadFrame(seconds);
        }
        catch (TimeoutException)
        {
            return s.Add("outcome", "silent");
        }
        if (frame is null)
            return s.Add("outcome", "closed");
        var w = HandshakeResponse.Parse(frame);
        if (w.TimeOut > 0)
        {
            if (SessionId == 0)
                context.NameSession(w.SessionId, Name);
            (Handshake, SessionId, Password, TimeOut) = (w, w.SessionId, w.Password, w.TimeOut);
        }
        return s.Add("outcome", "reply")
            .Add("length", w.Length)
            .Add("version", w.Version)
            .Add("timeOut", w.TimeOut)
            .Add(
                "session",
                w.SessionId == 0 ? "0"
                    : w.SessionId >>> 56 == at.Id ? "its own server's"
                    : "server " + (w.SessionId >>> 56)
            )
            .Add("password", w.Password.All(b => b == 0) ? w.Password.Length + " zeros" : w.Password.Length + " bytes")
            .Add("readOnly", w.ReadOnly);
    }

    /// <summary>Resumes the session on a new connection, optionally at another member. The old connection stays open.</summary>
    public RowClient Reconnect(ServerProcess? where = null, byte[]? password = null, long? lastZxid = null, int? timeOut = null) =>
        context.Connect(
            new HandshakeRequest
            {
                SessionId = SessionId,
                Password = password ?? Password,
                TimeOut = timeOut ?? TimeOut,
                LastZxid = lastZxid ?? 0,
            },
            where
        );

    public void Send(ReadOnlySpan<byte> bytes)
    {
        try
        {
            _connection.Send(bytes);
        }
        catch (SocketException)
        {
            // The server disconnected during the write. The next read records this as a step.
        }
    }

    /// <summary>Sends a request whose reply <see cref="Next"/> reads later.</summary>
    public void Pipeline(int op, byte[] body, int? xid = null) => Send(Queued(op, body, xid));

    /// <summary>Encodes a request whose reply <see cref="Next"/> reads later.</summary>
    public byte[] Queued(int op, byte[] body, int? xid = null)
    {
        _pending.Enqueue((Op.Name(op), op));
        return RawConnection.Request(xid ?? (op == Op.Ping ? -2 : ++_xid), op, body);
    }

    public Step Call(int op, byte[] body, int? xid = null, double seconds = 10)
    {
        Pipeline(op, body, xid);
        return Next(seconds);
    }

    /// <summary>Reads the next reply, and the events that precede it.</summary>
    public Step Next(double seconds = 10)
    {
        var (label, op) = _pending.Dequeue();
        var s = context.Step(Name + "." + label);
        try
        {
            while (true)
            {
                var frame = _connection.ReadFrame(seconds);
                if (frame is null)
                    return Finish(s.Add("outcome", "closed"));
                var reply = Reply.Parse(frame);
                if (reply.Xid == -1 && reply.Body.Length >= 12)
                {
                    RecordEvent(reply);
                    continue;
                }
                Body = reply.Body;
                if (reply.Zxid > 0)
                    Seen = Math.Max(Seen, reply.Zxid);
                s.Add("outcome", "reply").Add("xid", reply.Xid).Add("zxid", context.Zxid(reply.Zxid)).Add("err", reply.Err);
                if (reply.Err == 0)
                    ReplyRecorder.Record(context, s, op, reply.Body);
                // After an error, ZooKeeper may send the remainder of a body. zookeeper.md §7 ignores it for error -5.
                else if (reply.Err != -5)
                    s.Add("rest", Convert.ToHexStringLower(reply.Body));
                if (op == Op.CloseSession)
                    _ended = true;
                return Finish(s);
            }
        }
        catch (TimeoutException)
        {
            return Finish(s.Add("outcome", "silent"));
        }
    }

    /// <summary>Waits for one event without sending a request.</summary>
    public Step Await(double seconds = 5)
    {
        var s = context.Step(Name + ".event");
        try
        {
            var frame = _connection.ReadFrame(seconds);
            if (frame is null)
                return Finish(s.Add("outcome", "closed"));
            var reply = Reply.Parse(frame);
            if (reply.Xid == -1)
                RecordEvent(reply);
            return Finish(s.Add("outcome", reply.Xid == -1 ? "event" : "reply"));
        }
        catch (TimeoutException)
        {
            return Finish(s.Add("outcome", "silent"));
        }
    }

    /// <summary>Reads a frame without decoding it, for rows that compare bytes.</summary>
    public byte[]? Frame(double seconds = 10) => _connection.ReadFrame(seconds);

    /// <summary>Reads until the connection is closed or reset, and records the bytes received (zookeeper.md §7, last list).</summary>
    public Step ReadUntilClosed(double seconds = 5)
    {
        var s = context.Step(Name + ".end");
        try
        {
            var bytes = _connection.ReadToEnd(seconds);
            return s.Add("outcome", "closed").Add("bytes", Convert.ToHexStringLower(bytes));
        }
        catch (TimeoutException)
        {
            return s.Add("outcome", "open");
        }
    }

    /// <summary>Expects no event before the reply to a ping.</summary>
    public Step ExpectNoEvents() => Ping().Events();

    /// <summary>Closes the session at the end of the row, so that it does not expire during another row.</summary>
    public void End()
    {
        _connection.Dispose();
        if (SessionId == 0 || _ended || !at.IsRunning)
            return;
        try
        {
            using var s = new RawSession(at.Port, TimeOut, SessionId, Password, 0, 3);
            s.Close();
        }
        catch (Exception e) when (e is SessionGoneException or IOException or TimeoutException or SocketException or InvalidDataException)
        {
            // The session has already ended.
        }
    }

    /// <summary>Closes the TCP connection without closing the session.</summary>
    public void Disconnect() => _connection.Dispose();

    public void Reopen() => _connection = new RawConnection(at.Port);

    private void RecordEvent(Reply reply)
    {
        var r = new JuteReader(reply.Body);
        var (type, state, path) = (r.Int(), r.Int(), r.String());
        _events.Add(type + (state == 3 ? "" : " state " + state) + (reply.Err == 0 ? "" : " err " + reply.Err) + " " + path);
    }

    private Step Finish(Step s)
    {
        s.Add("events", string.Join("; ", _events));
        _events.Clear();
        return s;
    }
}
