using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Quorate.Release.Tests.Wire;

/// <summary>
/// Sends raw bytes to a member, and splits its responses into frames as docs/internals/client-protocol.md and ZooKeeper specify.
/// </summary>
internal sealed class ReplayedConnection : IDisposable
{
    private const byte ChannelData = 2;

    private readonly string _protocol;
    private readonly NetworkStream _stream;

    /// <summary>The bytes of each channel that do not form a whole frame yet.</summary>
    private readonly Dictionary<int, List<byte>> _partial = [];

    private bool _hasChannels;

    /// <param name="protocol">"zookeeper", "typed" or "multiplexed".</param>
    public ReplayedConnection(string address, string protocol)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true, ReceiveTimeout = 30_000 };
        socket.Connect(IPEndPoint.Parse(address));
        _stream = new NetworkStream(socket, ownsSocket: true);
        _protocol = protocol;
    }

    /// <summary>Gets the frames that were received but not expected yet. Frames outside of channels have the channel 0.</summary>
    public List<(int Channel, byte[] Frame)> Pending { get; } = [];

    public void Send(byte[] bytes) => _stream.Write(bytes);

    /// <summary>Receives until a frame of the channel matches. Independent responses may arrive in any order.</summary>
    /// <exception cref="IOException">The member closed the connection, or sent no matching frame in time.</exception>
    public void Expect(int channel, Template template)
    {
        int index;
        while ((index = Pending.FindIndex(received => received.Channel == channel && template.Matches(received.Frame))) < 0)
        {
            if (_hasChannels)
                ReceiveChannelFrame();
            else
                ReceiveFrame();
        }
        Pending.RemoveAt(index);
    }

    public void Dispose() => _stream.Dispose();

    private void ReceiveFrame()
    {
        byte[] prefix = Read(sizeof(int));
        int length =
            _protocol == "zookeeper" ? BinaryPrimitives.ReadInt32BigEndian(prefix) : BinaryPrimitives.ReadInt32LittleEndian(prefix);
        Pending.Add((0, Read(length)));
        _hasChannels = _protocol == "multiplexed";
    }

    /// <summary>Receives one channel frame. Ignores Credit and Close, because a replay sends no faster than the recorded client.</summary>
    private void ReceiveChannelFrame()
    {
        byte[] header = Read(1 + 2 * sizeof(int));
        if (header[0] != ChannelData)
            return;
        int channel = BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(1));
        _partial.TryAdd(channel, []);
        var bytes = _partial[channel];
        bytes.AddRange(Read(BinaryPrimitives.ReadInt32LittleEndian(header.AsSpan(5))));
        while (
            BinaryPrimitives.TryReadInt32LittleEndian([.. bytes.Take(sizeof(int))], out int length) && bytes.Count >= sizeof(int) + length
        )
        {
            Pending.Add((channel, [.. bytes.GetRange(sizeof(int), length)]));
            bytes.RemoveRange(0, sizeof(int) + length);
        }
    }

    private byte[] Read(int count)
    {
        byte[] bytes = new byte[count];
        _stream.ReadExactly(bytes);
        return bytes;
    }
}
