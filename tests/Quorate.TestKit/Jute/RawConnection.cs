using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Quorate.TestKit.Jute;

/// <summary>A TCP connection that sends and receives length-prefixed frames. It performs no handshake and sends no pings.</summary>
public sealed class RawConnection : IDisposable
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private byte[] _held = new byte[4096];
    private int _from,
        _to;

    public RawConnection(int port, double sendSeconds = 10)
    {
        _socket.SendTimeout = (int)(sendSeconds * 1000);
        _socket.Connect(IPAddress.Loopback, port);
    }

    public Socket Socket => _socket;

    public static byte[] Frame(ReadOnlySpan<byte> body)
    {
        var f = new byte[4 + body.Length];
        BinaryPrimitives.WriteInt32BigEndian(f, body.Length);
        body.CopyTo(f.AsSpan(4));
        return f;
    }

    public static byte[] Request(int xid, int op, byte[] body) => Frame(new JuteWriter().Int(xid).Int(op).Raw(body).ToArray());

    public void Send(ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length > 0)
            bytes = bytes[_socket.Send(bytes)..];
    }

    /// <summary>Returns whether bytes, or the end of the connection, arrive within the timeout.</summary>
    public bool WaitForData(TimeSpan timeout) => _to > _from || _socket.Poll(timeout, SelectMode.SelectRead);

    /// <summary>Returns the body of the next frame, or null if the server closed the connection.</summary>
    /// <exception cref="TimeoutException">No complete frame arrived in time.</exception>
    public byte[]? ReadFrame(double seconds = 10)
    {
        var end = DateTime.UtcNow.AddSeconds(seconds);
        if (!Fill(4, end))
            return null;
        var n = BinaryPrimitives.ReadInt32BigEndian(_held.AsSpan(_from, 4));
        if (n < 0 || n > 64 << 20)
            throw new InvalidDataException($"The frame has the invalid length {n}.");
        if (!Fill(4 + n, end))
            return null;
        var body = _held[(_from + 4)..(_from + 4 + n)];
        _from += 4 + n;
        return body;
    }

    /// <summary>Returns all bytes until the server closes or resets the connection.</summary>
    /// <exception cref="TimeoutException">The connection is still open after the timeout.</exception>
    public byte[] ReadToEnd(double seconds = 10)
    {
        var end = DateTime.UtcNow.AddSeconds(seconds);
        while (Fill(_to - _from + 1, end)) { }
        var all = _held[_from.._to];
        _from = _to;
        return all;
    }

    private bool Fill(int n, DateTime end)
    {
        while (_to - _from < n)
        {
            if (_from > 0 && _held.Length - _from < n)
            {
                Buffer.BlockCopy(_held, _from, _held, 0, _to - _from);
                _to -= _from;
                _from = 0;
            }
            if (_held.Length < Math.Max(n, _to + 1))
                Array.Resize(ref _held, Math.Max(n, _to) * 2);
            var left = (int)(end - DateTime.UtcNow).TotalMilliseconds;
            if (left <= 0)
                throw new TimeoutException();
            _socket.ReceiveTimeout = left;
            try
            {
                var got = _socket.Receive(_held.AsSpan(_to));
                if (got == 0)
                    return false;
                _to += got;
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.TimedOut or SocketError.WouldBlock)
            {
                throw new TimeoutException();
            }
            catch (SocketException e) when (e.SocketErrorCode is SocketError.ConnectionReset or SocketError.ConnectionAborted)
            {
                return false;
            }
        }
        return true;
    }

    public void Dispose() => _socket.Dispose();
}

/// <summary>The first frame of a client (zookeeper.md §1.2). A test can set any field to an invalid value.</summary>
public sealed record HandshakeRequest
{
    public int Version { get; init; }
    public long LastZxid { get; init; }
    public int TimeOut { get; init; } = 10000;
    public long SessionId { get; init; }
    public byte[]? Password { get; init; } = new byte[16];

    /// <summary>Gets the read-only flag. Null omits the byte, as old clients do.</summary>
    public bool? ReadOnly { get; init; } = false;

    public byte[] ToFrame()
    {
        var w = new JuteWriter().Int(Version).Long(LastZxid).Int(TimeOut).Long(SessionId).Buffer(Password);
        if (ReadOnly is { } r)
            w.Bool(r);
        return RawConnection.Frame(w.ToArray());
    }
}

/// <summary>The server's response to the first frame.</summary>
public sealed record HandshakeResponse(int Length, int Version, int TimeOut, long SessionId, byte[] Password, int ReadOnly)
{
    public static HandshakeResponse Parse(byte[] body)
    {
        var r = new JuteReader(body);
        var (v, t, s, p) = (r.Int(), r.Int(), r.Long(), r.Buffer() ?? []);
        return new HandshakeResponse(body.Length, v, t, s, p, r.Left > 0 ? r.Byte() : -1);
    }
}

/// <summary>The header and the body of a reply.</summary>
public sealed record Reply(int Xid, long Zxid, int Err, byte[] Body)
{
    public static Reply Parse(byte[] frame)
    {
        var r = new JuteReader(frame);
        return new Reply(r.Int(), r.Long(), r.Int(), r.Rest());
    }
}
