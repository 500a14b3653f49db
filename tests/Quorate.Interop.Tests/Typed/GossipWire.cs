using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quorate.Interop.Tests.Typed;

/// <summary>A gossip client that is written from docs/internals/client-protocol.md alone.</summary>
internal sealed class GossipWire : IDisposable
{
    public const byte Done = 0,
        Invalid = 4;
    private const byte Map = 5,
        Counter = 7;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 60_000 };
    private readonly BinaryReader _reader;

    private GossipWire(ClusterMember member)
    {
        _socket.Connect(IPAddress.Loopback, member.Port);
        _reader = new BinaryReader(new BufferedStream(new NetworkStream(_socket)));
        _socket.Send("quog"u8);
    }

    /// <summary>Connects as soon as the member listens and knows the group.</summary>
    public static GossipWire Connect(ClusterMember member, string group)
    {
        GossipWire? wire = null;
        Wait.Until(() => (wire = TryConnect(member, group)) is not null, $"member {member.Id} serves the gossip group {group}");
        return wire!;
    }

    public void SendPut(string key, int bytes) => Send(3, [.. Address(Map, key), .. Sized(new byte[bytes]), 0, 0, 0, 0, 0]);

    public byte Put(string key, int bytes)
    {
        SendPut(key, bytes);
        return Receive().Code;
    }

    public (byte Code, long Value) Add(long amount)
    {
        Send(5, [.. Address(Counter, ""), .. BitConverter.GetBytes(amount)]);
        var (code, body) = Receive();
        return (code, code == Done ? BitConverter.ToInt64(body) : 0);
    }

    /// <summary>Lists the map and returns the number of its entries.</summary>
    public int Count()
    {
        int total = 0;
        string from = "";
        for (bool more = true; more; )
        {
            Send(6, [.. Address(Map, from), .. BitConverter.GetBytes(1_000)]);
            using var page = new BinaryReader(new MemoryStream(Receive().Body));
            for (int left = page.ReadInt32(); left > 0; left--, total++)
            {
                from = Encoding.UTF8.GetString(page.ReadBytes(page.ReadInt32())) + '\0';
                page.BaseStream.Seek(page.ReadInt32(), SeekOrigin.Current);
            }
            more = page.ReadBoolean();
        }
        return total;
    }

    public (byte Code, byte[] Body) Receive()
    {
        byte[] frame = _reader.ReadBytes(_reader.ReadInt32());
        return (frame[9], frame[10..]);
    }

    public void Dispose()
    {
        _reader.Dispose();
        _socket.Dispose();
    }

    private static GossipWire? TryConnect(ClusterMember member, string group)
    {
        if (member.IsRunning && !IsListening(member))
            return null;
        var wire = new GossipWire(member);
        wire.Send(1, [.. Text(group), .. Text(""), .. Text("")]);
        if (wire.Receive().Code == Done)
            return wire;
        wire.Dispose();
        return null;
    }

    private static bool IsListening(ClusterMember member)
    {
        try
        {
            member.FourLetterWord("srvr", 60);
            return true;
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return false;
        }
    }

    private static byte[] Address(byte kind, string key) => [kind, .. Text("n"), .. Text(key)];

    private static byte[] Text(string text) => Sized(Encoding.UTF8.GetBytes(text));

    private static byte[] Sized(byte[] bytes) => [.. BitConverter.GetBytes(bytes.Length), .. bytes];

    private void Send(byte kind, byte[] fields) => _socket.Send(Sized([kind, .. BitConverter.GetBytes(1L), .. fields]));
}
