using System.Buffers;
using System.Net.Sockets;
using System.Threading.Tasks.Sources;

namespace Quorate.Wire.Tls;

/// <summary>
/// Carries the records of an SslStream over a nonblocking socket, which it does not own. A write is buffered. A read that finds nothing
/// is completed by <see cref="Resume"/>, so the SslStream continues on the caller's thread and never on the thread pool.
/// </summary>
internal sealed class TlsTransport(Socket socket) : Stream, IValueTaskSource<int>
{
    private const int HandshakeStepBytes = 64 * 1024;

    private ManualResetValueTaskSourceCore<int> _read;
    private Memory<byte>? _readInto;
    private int _allowance;
    private ArraySegment<byte> _unsent;
    private Exception? _failure;

    public bool HasUnsent => _unsent.Count > 0;

    /// <summary>Gets what an unfinished handshake needs from the socket before the next <see cref="ContinueHandshake"/>.</summary>
    public SelectMode Awaited => HasUnsent ? SelectMode.SelectWrite : SelectMode.SelectRead;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Sends and receives what is possible now. The task of the handshake reports a failure.</summary>
    public void ContinueHandshake()
    {
        try
        {
            TrySend();
            Resume(HandshakeStepBytes);
        }
        catch (IOException failure)
        {
            Fail(failure);
        }
    }

    /// <summary>Lets the SslStream receive about this many bytes, and continues its pending read.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    public void Resume(int maxBytes)
    {
        _allowance = maxBytes;
        if (_readInto is not { } into || Receive(into.Span) is not { } count)
            return;
        _readInto = null;
        _read.SetResult(count);
    }

    /// <summary>Fails the pending read and all later ones.</summary>
    public void Fail(Exception failure)
    {
        _failure = failure;
        if (_readInto is null)
            return;
        _readInto = null;
        _read.SetException(failure);
    }

    /// <summary>Sends the buffered records, and returns whether the socket has taken all of them.</summary>
    /// <exception cref="IOException">The connection has failed.</exception>
    public bool TrySend()
    {
        if (HasUnsent)
            _unsent = _unsent[(Checked(socket.Send(_unsent.AsSpan(), SocketFlags.None, out var error), error) ?? 0)..];
        if (!HasUnsent)
            ReplaceUnsent(default);
        return !HasUnsent;
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_failure is not null)
            return ValueTask.FromException<int>(_failure);
        if (Receive(buffer.Span) is { } count)
            return new(count);
        _read.Reset();
        _readInto = buffer;
        return new(this, _read.Version);
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        int length = _unsent.Count + buffer.Length;
        if (_unsent.Array is null || _unsent.Offset + length > _unsent.Array.Length)
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(length);
            _unsent.AsSpan().CopyTo(larger);
            ReplaceUnsent(larger);
        }
        _unsent = new(_unsent.Array!, _unsent.Offset, length);
        buffer.CopyTo(_unsent.AsSpan(length - buffer.Length));
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return default;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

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

    /// <summary>Returns null if the read must wait. An SslStream waits with an empty read, so an idle one holds no buffer.</summary>
    private int? Receive(Span<byte> into)
    {
        if (_allowance <= 0)
            return null;
        if (into.IsEmpty)
            return 0;
        int? count = Checked(socket.Receive(into, SocketFlags.None, out var error), error);
        _allowance = count == into.Length ? _allowance - into.Length : 0; // a short read has emptied the socket
        return count;
    }

    private void ReplaceUnsent(ArraySegment<byte> next)
    {
        (var former, _unsent) = (_unsent.Array, next);
        if (former is not null)
            ArrayPool<byte>.Shared.Return(former);
    }
}
