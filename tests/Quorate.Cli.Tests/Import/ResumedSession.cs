using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Quorate.Migration.Import;
using Quorate.ZooKeeper;

namespace Quorate.Cli.Tests.Import;

/// <summary>Continues a session of <see cref="SampleServer"/> over ZooKeeper's protocol.</summary>
internal sealed class ResumedSession : IDisposable
{
    private readonly TcpClient _socket = new() { ReceiveTimeout = 30_000 };

    public ResumedSession(string server, long id)
    {
        _socket.Connect(IPEndPoint.Parse(server));
        byte[] password = new byte[16];
        BinaryPrimitives.WriteUInt128LittleEndian(password, ImportedSessions.PasswordOf(id));
        Assert.Equal(id, BinaryPrimitives.ReadInt64BigEndian(Exchange(0, SampleServer.Zxid, 60_000, id, password).AsSpan(8)));
    }

    /// <summary>Sends a request, and returns the next reply or event.</summary>
    public (long Zxid, int Error, string Body) Send(int operation, params object[] fields)
    {
        var reply = Exchange([1, operation, .. fields]).AsSpan(4);
        return (
            BinaryPrimitives.ReadInt64BigEndian(reply),
            BinaryPrimitives.ReadInt32BigEndian(reply[8..]),
            Encoding.Latin1.GetString(reply[12..])
        );
    }

    public void Dispose() => _socket.Dispose();

    private byte[] Exchange(params object[] fields)
    {
        var (w, stream) = (new ByteWriter(), _socket.GetStream());
        w.Int32Big(0);
        foreach (object value in fields)
        {
            if (value is int number)
                w.Int32Big(number);
            else if (value is long wide)
                w.JuteLong(wide);
            else
                w.JuteBuffer(value as byte[] ?? Encoding.UTF8.GetBytes((string)value));
        }
        w.PatchInt32Big(0, w.Length - sizeof(int));
        stream.Write(w.Written);
        using var reader = new BinaryReader(stream, Encoding.UTF8, leaveOpen: true);
        return reader.ReadBytes(IPAddress.NetworkToHostOrder(reader.ReadInt32()));
    }
}
