using System.Net;
using System.Net.Sockets;
using Quorate.Wire;

namespace Quorate.Client.Tests.Support;

/// <summary>Forwards frames to a member, and refuses one kind of command as a member with a full disk does.</summary>
internal sealed class FullDiskProxy : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly IPEndPoint _member;
    private readonly Task _accepting;
    private int _refusals;

    public FullDiskProxy(string member)
    {
        _member = IPEndPoint.Parse(member);
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>Gets the proxy's address, which a client cannot bypass (see <see cref="Relay.Address"/>).</summary>
    public string Address => $"0x7f.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    public bool AreFull { get; set; } = true;

    /// <summary>Gets the code of the commands that are refused.</summary>
    public byte Operation { get; init; } = (byte)WaitQueueOperation.Join;

    public int Refusals => Volatile.Read(ref _refusals);

    public async ValueTask DisposeAsync()
    {
        _listener.Stop();
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var client = new TcpClient { Client = await _listener.AcceptLiveAsync() };
                var member = new TcpClient();
                await member.ConnectAsync(_member);
                var (near, far) = (client.GetStream(), member.GetStream());
                _ = Task.WhenAny(PassAsync(near, far, TypedFrames.Magic.Length, near), PassAsync(far, near, 0, null))
                    .ContinueWith(
                        _ =>
                        {
                            client.Dispose();
                            member.Dispose();
                        },
                        TaskScheduler.Default
                    );
            }
        }
        catch (Exception stopped) when (stopped is SocketException or InvalidOperationException)
        {
            // The proxy was disposed.
        }
    }

    /// <param name="from">The source of the frames.</param>
    /// <param name="to">Their destination.</param>
    /// <param name="greeting">Bytes before the first frame.</param>
    /// <param name="refused">The stream that receives refusals, or null if nothing is refused in this direction.</param>
    private async Task PassAsync(NetworkStream from, NetworkStream to, int greeting, NetworkStream? refused)
    {
        byte[] begin = new byte[greeting];
        await from.ReadExactlyAsync(begin);
        await to.WriteAsync(begin);
        byte[] length = new byte[4];
        while (true)
        {
            await from.ReadExactlyAsync(length);
            byte[] frame = new byte[BitConverter.ToInt32(length)];
            await from.ReadExactlyAsync(frame);
            byte[]? refusal = refused is not null && AreFull ? RefusalOf(frame) : null;
            var target = refusal is null ? to : refused!;
            lock (target)
                target.Write(refusal ?? [.. length, .. frame]);
        }
    }

    private byte[]? RefusalOf(byte[] frame)
    {
        if ((ClientFrame)frame[0] != ClientFrame.Command)
            return null;
        var sent = new Core.Sent(ClientFrame.Command, frame[1..]);
        if ((byte)sent.Operation != Operation)
            return null;
        Interlocked.Increment(ref _refusals);
        var w = new ByteWriter();
        int start = TypedFrames.Begin(w, (byte)MemberFrame.Refused);
        w.Byte((byte)ClientFrame.Command);
        w.Int64(sent.Id);
        w.Byte((byte)AnswerCode.NoRoom);
        w.Text("the disks of the members are full");
        TypedFrames.End(w, start);
        return w.Written.ToArray();
    }
}
