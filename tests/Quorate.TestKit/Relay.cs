using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Quorate.TestKit;

/// <summary>
/// Forwards TCP connections to a loopback port over a link that a test can throttle, delay and cut. Like a router, it has one queue per
/// direction for all connections, so whatever a sender puts into the queue delays everything after it.
/// </summary>
public sealed class Relay : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, Ports.Free());
    private readonly IPEndPoint _target;
    private readonly List<Socket> _open = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly Task _accepting;

    /// <summary>For requests and for responses, the time at which the link has transmitted its queue.</summary>
    private readonly TimeSpan[] _freeAt = new TimeSpan[2];
    private long _bytes;

    /// <param name="target">The address to forward to, in the form 127.0.0.1:PORT.</param>
    public Relay(string target)
    {
        _target = IPEndPoint.Parse(target);
        _listener.Start();
        _accepting = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>
    /// Gets the relay's address, with 127.0.0.1 in another notation. A client that connects through it does not learn the loopback address
    /// that the member advertises, so it cannot bypass the relay.
    /// </summary>
    public string Address => $"0x7f.0.0.1:{Port}";

    /// <summary>Gets or sets the rate of each direction, or 0 for no limit. 250,000 is 2 Mbit/s.</summary>
    public long BytesPerSecond { get; set; }

    /// <summary>Gets or sets the delay of each direction.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Gets how many bytes of one connection may wait in each direction before the relay stops reading.</summary>
    public int QueueBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>Gets or sets whether the relay accepts new connections.</summary>
    public bool IsOpen { get; set; } = true;

    /// <summary>Gets or sets whether the target's bytes are dropped, as by a member that hangs.</summary>
    public bool DropsAnswers { get; set; }

    /// <summary>Gets the number of connections that were forwarded so far.</summary>
    public int Connections { get; private set; }

    /// <summary>Gets the number of calls of <see cref="Cut"/> that found a connection.</summary>
    public int Cuts { get; private set; }

    /// <summary>Gets the bytes that were delivered so far, in both directions.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Puts a relay between a member that has not started and the other members. Its rate limits what the member receives.</summary>
    public static Relay Before(ClusterMember member)
    {
        var relay = new Relay($"127.0.0.1:{member.PeerPort}");
        member.AdvertisedPeerPort = relay.Port;
        return relay;
    }

    /// <summary>Resets all connections. Queued bytes are lost.</summary>
    public void Cut()
    {
        lock (_open)
        {
            if (_open.Count > 0)
                Cuts++;
            foreach (var socket in _open)
                socket.Close(0);
            _open.Clear();
        }
    }

    /// <summary>Waits until a client is connected, and cuts the connection.</summary>
    public Task CutAgainAsync()
    {
        int before = Cuts;
        return Wait.UntilAsync(() =>
        {
            Cut();
            return Cuts > before;
        });
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _accepting;
        Cut();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            try
            {
                _ = ForwardAsync(await _listener.AcceptLiveAsync().ConfigureAwait(false));
            }
            catch (Exception stopped) when (stopped is SocketException or InvalidOperationException)
            {
                return; // the listener was stopped during or before this call
            }
        }
    }

    private async Task ForwardAsync(Socket accepted)
    {
        using var client = accepted;
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            client.NoDelay = true;
            if (!IsOpen)
            {
                client.Close(0);
                return;
            }
            await target.ConnectAsync(_target);
        }
        catch (SocketException)
        {
            client.Close(0); // the target is down
            return;
        }
        lock (_open)
        {
            if (!IsOpen)
            {
                client.Close(0); // a cut while the target was being connected has missed this connection
                return;
            }
            _open.AddRange([client, target]);
            Connections++;
        }
        await Task.WhenAny(PassAsync(client, target, isAnswer: false), PassAsync(target, client, isAnswer: true));
    }

    /// <summary>Passes one direction on, until its queue is delivered after the sender has closed, or the receiver is gone.</summary>
    private async Task PassAsync(Socket from, Socket to, bool isAnswer)
    {
        var queue = Channel.CreateUnbounded<(byte[] Bytes, TimeSpan Due)>();
        _ = ReceiveAsync(from, queue.Writer, isAnswer);
        try
        {
            await foreach (var (bytes, due) in queue.Reader.ReadAllAsync())
            {
                await DelayUntilAsync(due);
                for (int sent = 0; sent < bytes.Length && !(isAnswer && DropsAnswers); )
                    sent += await to.SendAsync(bytes.AsMemory(sent));
                Interlocked.Add(ref _bytes, bytes.Length);
            }
        }
        catch (Exception cut) when (cut is SocketException or ObjectDisposedException)
        {
            return; // the caller closes both ends
        }
    }

    private async Task ReceiveAsync(Socket from, ChannelWriter<(byte[], TimeSpan)> queue, bool isAnswer)
    {
        byte[] buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReceiveAsync(buffer.AsMemory(0, PacketBytes(buffer.Length))) is > 0 and var count)
            {
                var transmitted = Transmit(count, isAnswer ? 1 : 0);
                queue.TryWrite((buffer[..count], transmitted + Delay));
                await DelayUntilAsync(transmitted - TimeFor(QueueBytes));
            }
        }
        catch (Exception cut) when (cut is SocketException or ObjectDisposedException)
        {
            return; // a reset ends the stream like a close
        }
        finally
        {
            queue.Complete();
        }
    }

    /// <summary>Returns the bytes that are delivered together: what the link transmits in 10 ms.</summary>
    private int PacketBytes(int max) => BytesPerSecond is > 0 and var rate ? (int)Math.Clamp(rate / 100, 1, max) : max;

    private TimeSpan TimeFor(int bytes) => BytesPerSecond is > 0 and var rate ? TimeSpan.FromSeconds((double)bytes / rate) : TimeSpan.Zero;

    /// <summary>Adds bytes to a direction's queue, and returns the time at which they have been transmitted.</summary>
    private TimeSpan Transmit(int bytes, int direction)
    {
        lock (_freeAt)
            return _freeAt[direction] = TimeSpan.FromTicks(Math.Max(_freeAt[direction].Ticks, _clock.Elapsed.Ticks)) + TimeFor(bytes);
    }

    private Task DelayUntilAsync(TimeSpan time) => time - _clock.Elapsed is { Ticks: > 0 } left ? Task.Delay(left) : Task.CompletedTask;
}
