using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Quorate.Wire;

namespace Quorate.Release.Tests.Wire;

/// <summary>Serves one connection, and responds to each read with the answer that a release gave to its kind and operation.</summary>
internal sealed class RecordedMember : IAsyncDisposable
{
    /// <summary>Opens the session 1 with a timeout of 40 seconds, and lists no addresses.</summary>
    private static readonly byte[] s_welcome = new Template(
        ["010000000000", "0100000000000000", new('1', 32), "409c0000", new('0', 16), new('0', 24), "00000000"],
        []
    ).Render();

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Dictionary<(byte Kind, byte Operation), (MemberFrame Frame, byte[] Bytes)> _answers;
    private readonly Task _serving;

    public RecordedMember(string path)
    {
        _answers = File.ReadLines(path)
            .Where(static line => !line.StartsWith('#'))
            .Select(static line => line.Split(' '))
            .ToDictionary(
                static row => (byte.Parse(row[0]), byte.Parse(row[1])),
                static row => (Enum.Parse<MemberFrame>(row[2]), Convert.FromHexString(row[3]))
            );
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>Waits until the client has disconnected.</summary>
    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _serving.WaitAsync(Wait.Timeout);
    }

    private async Task ServeAsync()
    {
        await using var stream = new NetworkStream(await _listener.AcceptSocketAsync(), ownsSocket: true);
        byte[] prefix = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(prefix);
        Assert.Equal("quor"u8.ToArray(), prefix);
        while (await stream.ReadAtLeastAsync(prefix, prefix.Length, throwOnEndOfStream: false) == prefix.Length)
        {
            byte[] frame = new byte[BinaryPrimitives.ReadInt32LittleEndian(prefix)];
            await stream.ReadExactlyAsync(frame);
            if (frame[0] == (byte)ClientFrame.Bye)
                return;
            byte[] response = ResponseTo(frame);
            BinaryPrimitives.WriteInt32LittleEndian(prefix, response.Length);
            await stream.WriteAsync((byte[])[.. prefix, .. response]);
        }
    }

    private byte[] ResponseTo(byte[] frame) =>
        (ClientFrame)frame[0] switch
        {
            ClientFrame.Hello => s_welcome,
            ClientFrame.Ping => [(byte)MemberFrame.Pong, .. frame[1..]],
            ClientFrame.Ask => AnswerTo(frame),
            var other => throw new InvalidDataException($"The recording has no response to the frame {other}."),
        };

    /// <summary>Returns a Reply, which echoes the ID and the zxid of the read, or a Refused, which echoes its frame kind and ID.</summary>
    private byte[] AnswerTo(byte[] ask)
    {
        var (frame, answer) = _answers[OperationOf(ask)];
        return [(byte)frame, .. frame == MemberFrame.Reply ? ask[1..17] : ask[..9], .. answer];
    }

    private static (byte Kind, byte Operation) OperationOf(byte[] ask)
    {
        const int kindOffset = 18;
        int nameLength = BinaryPrimitives.ReadInt32LittleEndian(ask.AsSpan(kindOffset + 1));
        return (ask[kindOffset], ask[kindOffset + 1 + sizeof(int) + nameLength]);
    }
}
