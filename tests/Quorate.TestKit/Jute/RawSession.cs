namespace Quorate.TestKit.Jute;

/// <summary>A ZooKeeper session that makes one call at a time. It does not reconnect, and throws if the connection is lost.</summary>
public sealed class RawSession : IDisposable
{
    private const int PingXid = -2;
    private int _xid;

    public RawSession(int port, int timeOut = 10000, long sessionId = 0, byte[]? password = null, long lastZxid = 0, double seconds = 10)
    {
        Connection = new RawConnection(port, seconds);
        try
        {
            Connection.Send(
                new HandshakeRequest
                {
                    TimeOut = timeOut,
                    SessionId = sessionId,
                    Password = password ?? new byte[16],
                    LastZxid = lastZxid,
                }.ToFrame()
            );
            var frame = Connection.ReadFrame(seconds) ?? throw new IOException("The server closed the connection during the handshake.");
            Handshake = HandshakeResponse.Parse(frame);
            if (Handshake.TimeOut == 0)
                throw new SessionGoneException();
        }
        catch
        {
            Connection.Dispose();
            throw;
        }
    }

    public RawConnection Connection { get; }
    public HandshakeResponse Handshake { get; }
    public long LastZxid { get; private set; }
    public List<(int Type, string Path)> Events { get; } = [];

    /// <summary>Gets whether a call sends a ping if its reply is late.</summary>
    /// <remarks>An ensemble of ZooKeeper 3.8.0 occasionally holds a request until the next one arrives (ZOOKEEPER-4537).</remarks>
    public bool PingsIfLate { get; init; }

    /// <summary>Sends a request and returns its reply, which may report an error.</summary>
    public Reply Call(int op, byte[] body, double seconds = 10)
    {
        var xid = op == Op.Ping ? PingXid : ++_xid;
        Connection.Send(RawConnection.Request(xid, op, body));
        if (!PingsIfLate || Connection.WaitForData(TimeSpan.FromSeconds(1)))
            return Read(xid, seconds);
        Connection.Send(RawConnection.Request(PingXid, Op.Ping, []));
        var reply = Read(xid, seconds);
        _ = Read(PingXid, seconds);
        return reply;
    }

    /// <summary>Reads the reply to a request, and adds the watch events that precede it to <see cref="Events"/>.</summary>
    public Reply Read(int xid, double seconds = 10)
    {
        while (true)
        {
            var reply = Reply.Parse(Connection.ReadFrame(seconds) ?? throw new IOException("The server closed the connection."));
            if (reply.Xid == -1 && xid != -1)
            {
                var r = new JuteReader(reply.Body);
                var type = r.Int();
                _ = r.Int();
                Events.Add((type, r.String() ?? ""));
                continue;
            }
            if (reply.Xid != xid)
                throw new InvalidDataException($"Expected the reply to request {xid}, but received {reply.Xid}.");
            if (reply.Zxid > 0)
            {
                if (reply.Zxid < LastZxid)
                    throw new InvalidDataException($"The zxid decreased from {LastZxid:x} to {reply.Zxid:x}.");
                LastZxid = reply.Zxid;
            }
            return reply;
        }
    }

    /// <summary>Sends a request and returns its reply. Throws if the reply reports an error.</summary>
    public Reply CallOrThrow(int op, byte[] body, double seconds = 10)
    {
        var r = Call(op, body, seconds);
        return r.Err == 0 ? r : throw new InvalidDataException($"{Op.Name(op)} failed with error {r.Err}.");
    }

    public void Close() => _ = Call(Op.CloseSession, []);

    public void Dispose() => Connection.Dispose();
}

public sealed class SessionGoneException : Exception
{
    public SessionGoneException()
        : base("The session has expired.") { }
}
