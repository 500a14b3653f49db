using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quorate.Contract.Tests.Support;

/// <summary>A client connection that is written from docs/internals/client-protocol.md alone.</summary>
internal sealed class WireConnection : IDisposable
{
    private readonly TcpClient _socket = new() { NoDelay = true, ReceiveTimeout = (int)Wait.Timeout.TotalMilliseconds };
    private readonly BinaryReader _input;

    public WireConnection(int port, byte[] preamble)
    {
        _socket.Connect(IPAddress.Loopback, port);
        _input = new BinaryReader(new BufferedStream(_socket.GetStream()));
        Send(preamble);
    }

    /// <summary>Encodes fields. A string or a byte array becomes a sized field, and a Memory stays as it is.</summary>
    public static byte[] Encode(params object[] fields) =>
        [
            .. fields.SelectMany(field =>
                field switch
                {
                    byte value => [value],
                    bool value => BitConverter.GetBytes(value),
                    ushort value => BitConverter.GetBytes(value),
                    int value => BitConverter.GetBytes(value),
                    long value => BitConverter.GetBytes(value),
                    string text => Encode(Encoding.UTF8.GetBytes(text)),
                    byte[] bytes => [.. BitConverter.GetBytes(bytes.Length), .. bytes],
                    Memory<byte> raw => raw.ToArray(),
                    object[] nested => Encode(nested),
                    _ => throw new ArgumentException($"The protocol has no field of type {field.GetType()}.", nameof(fields)),
                }
            ),
        ];

    public static byte[] Frame(byte kind, params object[] fields) => Encode(Encode(kind, fields));

    public void Send(byte[] bytes) => _socket.GetStream().Write(bytes);

    /// <summary>Receives the next frame.</summary>
    /// <exception cref="IOException">The member has closed the connection.</exception>
    public (byte Kind, BinaryReader Fields) Receive()
    {
        var fields = new BinaryReader(new MemoryStream(_input.ReadSized()));
        return (fields.ReadByte(), fields);
    }

    /// <summary>Receives the next frame, which must be of this kind, and skips the start of its fields.</summary>
    public BinaryReader Expect(byte kind, int skip = 0)
    {
        var (received, fields) = Receive();
        Assert.Equal(kind, received);
        fields.ReadBytes(skip);
        return fields;
    }

    public void Dispose()
    {
        _input.Dispose();
        _socket.Dispose();
    }
}

internal static class WireFields
{
    public static byte[] ReadSized(this BinaryReader fields) => fields.ReadBytes(fields.ReadInt32());

    public static string ReadText(this BinaryReader fields) => Encoding.UTF8.GetString(fields.ReadSized());
}
