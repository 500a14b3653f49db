using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Quorate.Integrations.Tests.Growth;

/// <summary>The traffic between clients and a member, without pings and acknowledgments.</summary>
/// <param name="Commands">The requests that the member writes to its log.</param>
/// <param name="Requests">All requests, including the commands.</param>
/// <param name="Events">The changes and messages that the member has delivered.</param>
internal readonly record struct Frames(long Commands, long Requests, long Events)
{
    public static Frames operator -(Frames after, Frames before) =>
        new(after.Commands - before.Commands, after.Requests - before.Requests, after.Events - before.Events);
}

/// <summary>Forwards connections to a member, and counts their frames (docs/internals/client-protocol.md).</summary>
internal sealed class FrameCounter : IAsyncDisposable
{
    private const byte Command = 2;
    private const byte Ask = 3;
    private const byte Change = 4;
    private const byte Ping = 6;
    private const byte Event = 9;
    private const byte SessionKind = 0;
    private const byte MessagesKind = 251;
    private const byte TakeMessages = 5;
    private const int GreetingBytes = 4;
    private const int CommandHeaderBytes = 17;
    private const int AskHeaderBytes = 18;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<Socket> _open = new();
    private readonly IPEndPoint _member;
    private readonly bool _countsReads;
    private readonly Task _accepting;
    private long _commands;
    private long _requests;
    private long _events;

    public FrameCounter(string member, bool countsReads)
    {
        (_member, _countsReads) = (IPEndPoint.Parse(member), countsReads);
        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <inheritdoc cref="Relay.Address"/>
    public string Address => $"0x7f.0.0.1:{((IPEndPoint)_listener.LocalEndpoint).Port}";

    public Frames Total => new(Volatile.Read(ref _commands), Volatile.Read(ref _requests), Volatile.Read(ref _events));

    /// <summary>Closes all connections.</summary>
    public void Cut()
    {
        Socket[] open = [.. _open];
        _open.Clear();
        Array.ForEach(open, static socket => socket.Dispose());
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        await _accepting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // it ends only by failing
        Cut();
    }

    private async Task AcceptAsync()
    {
        while (true)
            _ = ForwardAsync(await _listener.AcceptLiveAsync().ConfigureAwait(false));
    }

    private async Task ForwardAsync(Socket accepted)
    {
        var connected = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = accepted.NoDelay = true };
        await connected.ConnectAsync(_member).ConfigureAwait(false);
        using NetworkStream client = new(accepted, ownsSocket: true),
            member = new(connected, ownsSocket: true);
        _open.Enqueue(accepted);
        await Task.WhenAny(CopyAsync(client, member, GreetingBytes, CountRequest), CopyAsync(member, client, 0, CountEvent))
            .ConfigureAwait(false);
    }

    /// <summary>Copies frames until either side closes.</summary>
    private static async Task CopyAsync(Stream from, Stream to, int greetingBytes, Action<byte[]> count)
    {
        var input = new BufferedStream(from);
        byte[] greeting = new byte[greetingBytes],
            length = new byte[sizeof(int)];
        await input.ReadExactlyAsync(greeting).ConfigureAwait(false);
        await to.WriteAsync(greeting).ConfigureAwait(false);
        while (true)
        {
            await input.ReadExactlyAsync(length).ConfigureAwait(false);
            byte[] frame = new byte[BinaryPrimitives.ReadInt32LittleEndian(length)];
            await input.ReadExactlyAsync(frame).ConfigureAwait(false);
            count(frame);
            await to.WriteAsync((byte[])[.. length, .. frame]).ConfigureAwait(false);
        }
    }

    /// <summary>Determines whether a subscriber requests its next messages, as it does after each delivery.</summary>
    private static bool FollowsDelivery(byte[] frame) =>
        frame[0] == Ask
        && frame.AsSpan(AskHeaderBytes) is [MessagesKind, .. var named]
        && named[sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(named)] == TakeMessages;

    /// <summary>Determines whether a client confirms its answers. It does so once, in real time, after a burst of commands.</summary>
    private static bool IsAcknowledgment(byte[] frame) => frame[0] == Command && frame[CommandHeaderBytes] == SessionKind;

    private void CountRequest(byte[] frame)
    {
        if (IsAcknowledgment(frame))
            return;
        if (frame[0] == Command)
            Interlocked.Increment(ref _commands);
        if (frame[0] != Ping && (frame[0] != Ask || _countsReads))
            Interlocked.Increment(ref _requests);
        if (FollowsDelivery(frame))
            Interlocked.Increment(ref _events);
    }

    private void CountEvent(byte[] frame)
    {
        if (frame[0] is Change or Event)
            Interlocked.Increment(ref _events);
    }
}
