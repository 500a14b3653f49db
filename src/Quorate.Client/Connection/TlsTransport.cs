using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Quorate.Client;

/// <summary>
/// Carries the records of an SslStream over a non-blocking socket without the thread pool. During the handshake its calls block. After it,
/// a write is buffered, and a read that finds nothing is completed by <see cref="ResumeRead"/> on the caller's thread.
/// </summary>
internal sealed class TlsTransport(Socket socket) : Stream, IValueTaskSource<int>
{
    private const int PollMicros = 100_000;
    private const int HandshakeMicros = 10_000_000;
    private readonly long _handshakeEndsAt = ClientClock.Micros() + HandshakeMicros;
    private readonly ByteWriter _unsent = new();
    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte> _readInto;

    public bool IsHandshaking { get; set; } = true;

    public bool HasUnsent => _unsent.Length > 0;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (buffer.IsEmpty)
            return new(0);
        int? count;
        while ((count = Receive(buffer.Span)) is null && IsHandshaking)
            Wait(SelectMode.SelectRead);
        if (count is not null)
            return new(count.Value);
        _read.Reset();
        _readInto = buffer;
        return new(this, _read.Version);
    }

    /// <summary>Completes the pending read if bytes have arrived, which runs the SslStream's continuation.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    public void ResumeRead()
    {
        if (_readInto.IsEmpty || Receive(_readInto.Span) is not { } count)
            return;
        _readInto = default;
        _read.SetResult(count);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _unsent.Bytes(buffer);
        while (IsHandshaking && !TrySend())
            Wait(SelectMode.SelectWrite);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return default;
    }

    /// <returns><see langword="true"/> if the socket has taken everything that was written.</returns>
    /// <exception cref="IOException">The connection has failed.</exception>
    public bool TrySend()
    {
        while (HasUnsent)
        {
            if (Checked(socket.Send(_unsent.Written, SocketFlags.None, out var error), error) is not { } count)
                return false;
            _unsent.Consume(count);
        }
        return true;
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => TrySend();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.FromResult(TrySend());

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    int IValueTaskSource<int>.GetResult(short token) => _read.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<int>.GetStatus(short token) => _read.GetStatus(token);

    void IValueTaskSource<int>.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => _read.OnCompleted(continuation, state, token, flags);

    private static int? Checked(int count, SocketError error) =>
        error switch
        {
            SocketError.Success => count,
            SocketError.WouldBlock or SocketError.Interrupted or SocketError.IOPending => null,
            _ => throw new IOException(new SocketException((int)error).Message, new SocketException((int)error)),
        };

    private int? Receive(Span<byte> into) => Checked(socket.Receive(into, SocketFlags.None, out var error), error);

    /// <summary>Waits in short steps, so that the handshake ends soon after the socket was closed.</summary>
    private void Wait(SelectMode mode)
    {
        if (ClientClock.Micros() > _handshakeEndsAt)
            throw new OperationCanceledException();
        socket.Poll(PollMicros, mode);
    }
}
