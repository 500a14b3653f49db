using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quorate.Interop.Tests.Memory;

/// <summary>A typed client written from docs/internals/client-protocol.md, which confirms nothing and never sends a ping.</summary>
internal sealed class TypedWire : IDisposable
{
    public const byte Set = 1,
        Remove = 2,
        IsAbsent = 1,
        Done = 0,
        No = 1,
        SendAgain = 8;
    private const byte Hello = 1,
        Command = 2,
        WatchFrame = 4,
        Answer = 2,
        Map = 5,
        Change = 1;

    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
    {
        NoDelay = true,
        ReceiveTimeout = 60_000,
        SendTimeout = 60_000,
    };

    private readonly BinaryReader _reader;
    private readonly byte[] _session;
    private long _number;

    public TypedWire(int port, IPAddress? from = null, TypedWire? resumed = null)
    {
        if (from is not null)
            _socket.Bind(new IPEndPoint(from, 0));
        _socket.Connect(IPAddress.Loopback, port);
        _reader = new BinaryReader(new NetworkStream(_socket));
        _socket.Send("quor"u8);
        Send(Hello, w =>
        {
            w.Write((ushort)1);
            w.Write(resumed?._session ?? new byte[24]);
            w.Write(600_000);
            w.Write(0L);
            Sized(w, "test"u8);
        });
        byte[] welcome = Next();
        Refusal = welcome[1] == 0 ? null : Encoding.UTF8.GetString(welcome.AsSpan(6));
        _session = Refusal is null ? welcome[6..30] : [];
        _number = resumed?._number ?? 0;
    }

    /// <summary>Gets the reason for which the member opened no session.</summary>
    public string? Refusal { get; }

    /// <summary>Sends a change of the key "k" in the map "m".</summary>
    public void Post(byte action, int valueBytes = 0, byte condition = 0) => Send(Command, w =>
        {
            w.Write(++_number);
            w.Write(0L);
            w.Write(Map);
            Sized(w, "m"u8);
            w.Write([Change, 0, 1, 0, 0, 0, action, condition]); // no fence, and one change
            w.Write(0L);
            Sized(w, "k"u8);
            Sized(w, new byte[valueBytes]);
            w.Write(0L);
            w.Write(false);
        });

    /// <summary>Reads the code of the next answer or refusal.</summary>
    public byte ReadCode() => Next() is var frame && frame[0] == Answer ? frame[17] : frame[10];

    public byte Do(byte action, int valueBytes = 0, byte condition = 0)
    {
        Post(action, valueBytes, condition);
        return ReadCode();
    }

    /// <summary>Watches the key, and reads its present state.</summary>
    public void Watch()
    {
        Send(WatchFrame, static w =>
        {
            w.Write(1L);
            w.Write(0L);
            w.Write(Map);
            Sized(w, "m"u8);
            Sized(w, "k"u8);
        });
        Next();
    }

    public void Dispose()
    {
        _reader.Dispose();
        _socket.Dispose();
    }

    private static void Sized(BinaryWriter into, ReadOnlySpan<byte> bytes)
    {
        into.Write(bytes.Length);
        into.Write(bytes);
    }

    private byte[] Next() => _reader.ReadBytes(_reader.ReadInt32());

    private void Send(byte kind, Action<BinaryWriter> fields)
    {
        using var frame = new MemoryStream();
        using var w = new BinaryWriter(frame);
        w.Write(0);
        w.Write(kind);
        fields(w);
        frame.Position = 0;
        w.Write((int)frame.Length - 4);
        _socket.Send(frame.ToArray());
    }
}
