using System.Collections.Concurrent;
using System.Net.Sockets;

namespace Quorate.Report.Pauses;

/// <summary>
/// A connection that matches replies to requests, and only counts events. Thousands of them leave the processors to the servers, unlike
/// as many real clients.
/// </summary>
internal abstract class LeanConnection(Address server) : IDisposable
{
    /// <summary>The id of the handshake and its reply.</summary>
    protected const long Handshake = 0;

    private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly ConcurrentDictionary<long, TaskCompletionSource<byte[]>> _pending = new();
    private readonly SemaphoreSlim _sending = new(1);
    private volatile Exception? _ended;
    private volatile bool _isEstablished;
    private volatile bool _isLeaving;
    private int _lastId;
    private long _events;

    public Address Server => server;

    public bool IsOpen => _ended is null;

    /// <summary>Gets whether the server has closed a session's connection without being asked to.</summary>
    public bool IsLost { get; private set; }

    public long Events => Volatile.Read(ref _events);

    /// <summary>Gets the reason for which the connection has ended.</summary>
    public string? EndReason => _ended?.Message;

    /// <summary>Closes the socket as a crashed client does, so that the session stays until it expires.</summary>
    public void Dispose()
    {
        _isLeaving = true;
        End(new IOException("the benchmark has closed it"));
    }

    /// <summary>Returns the length of the first frame including its prefix, or 0 if it is incomplete.</summary>
    protected abstract int FrameLength(ReadOnlySpan<byte> bytes);

    protected abstract void Handle(ReadOnlySpan<byte> frame);

    protected abstract void WritePing(ByteWriter into);

    protected int NextId() => Interlocked.Increment(ref _lastId);

    protected void CountEvent() => _events++;

    protected void ExpectClose() => _isLeaving = true;

    /// <summary>Connects and returns the reply to the handshake.</summary>
    protected async Task<byte[]> ConnectAsync(Action<ByteWriter> handshake)
    {
        await _socket.ConnectAsync(server.Host, server.Port);
        _ = EndOnFailureAsync(ReceiveAsync());
        return await RequestAsync(Handshake, handshake);
    }

    /// <summary>Sends pings until the connection ends.</summary>
    protected void KeepAlive(TimeSpan sessionTimeout)
    {
        _isEstablished = true;
        _ = EndOnFailureAsync(PingAsync(sessionTimeout / 4));
    }

    /// <exception cref="IOException">The connection ended before the reply arrived.</exception>
    protected async Task<byte[]> RequestAsync(long id, Action<ByteWriter> write)
    {
        var reply = _pending[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await EndOnFailureAsync(SendAsync(write));
        if (!IsOpen)
            FailPending();
        return await reply.Task;
    }

    /// <summary>Passes a reply to its request, and returns whether one was waiting.</summary>
    protected bool Complete(long id, ReadOnlySpan<byte> reply) =>
        _pending.TryRemove(id, out var request) && request.TrySetResult(reply.ToArray());

    private async Task SendAsync(Action<ByteWriter> write)
    {
        var bytes = new ByteWriter();
        write(bytes);
        await _sending.WaitAsync();
        try
        {
            for (int sent = 0; sent < bytes.Length; )
                sent += await _socket.SendAsync(bytes.Array.AsMemory(sent, bytes.Length - sent));
        }
        finally
        {
            _sending.Release();
        }
    }

    private async Task PingAsync(TimeSpan interval)
    {
        using var timer = new PeriodicTimer(interval);
        while (await timer.WaitForNextTickAsync() && IsOpen)
            await SendAsync(WritePing);
    }

    private async Task ReceiveAsync()
    {
        byte[] buffer = new byte[32 * 1024];
        int filled = 0;
        for (int count; (count = await _socket.ReceiveAsync(buffer.AsMemory(filled))) > 0; )
        {
            filled = HandleAll(buffer.AsSpan(0, filled + count));
            if (filled == buffer.Length)
                Array.Resize(ref buffer, 2 * filled);
        }
        throw new IOException("the server has closed it");
    }

    /// <summary>Handles the complete frames, moves the remaining bytes to the start, and returns their number.</summary>
    private int HandleAll(Span<byte> bytes)
    {
        var rest = bytes;
        for (int length; (length = FrameLength(rest)) > 0; rest = rest[length..])
            Handle(rest[..length]);
        rest.CopyTo(bytes);
        return rest.Length;
    }

    /// <summary>Makes a failure the reason for which the connection has ended. Every waiting and later request then throws it.</summary>
    private async Task EndOnFailureAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception error)
        {
            End(error);
        }
    }

    private void End(Exception reason)
    {
        if (Interlocked.CompareExchange(ref _ended, reason, null) is not null)
            return;
        IsLost = _isEstablished && !_isLeaving;
        _socket.Dispose();
        FailPending();
    }

    private void FailPending()
    {
        foreach (long id in _pending.Keys)
            if (_pending.TryRemove(id, out var request))
                request.SetException(new IOException($"a connection ended before its reply: {EndReason}", _ended));
    }
}
