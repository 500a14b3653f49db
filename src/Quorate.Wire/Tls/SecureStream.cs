using System.Buffers;
using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;

namespace Quorate.Wire.Tls;

/// <summary>
/// Gives the event loop nonblocking access to a TLS stream. Background tasks encrypt, decrypt and wait for the socket, while the event loop
/// only copies plaintext through two pipes. Each pipe holds <see cref="PipeCapacity"/> bytes, which provides backpressure.
/// </summary>
internal sealed class SecureStream
{
    // The results that Read and Write can return instead of a byte count.
    public const int WouldBlock = -1;
    public const int Failed = -2;

    private const int PipeCapacity = 128 * 1024;
    private const int RecordBytes = 16 * 1024;
    private static readonly TimeSpan s_sendTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_drainTimeout = TimeSpan.FromSeconds(1);

    private readonly Stream _stream;
    private readonly Action _ready;

    // The output pipe has no limit of its own; _waiting counts its bytes.
    private readonly Pipe _in = new(PipeOptionsFor(PipeCapacity));
    private readonly Pipe _out = new(PipeOptionsFor(0));
    private Task _receiving = Task.CompletedTask;
    private Task _sending = Task.CompletedTask;
    private int _waiting;
    private int _wantsCapacity;
    private volatile Exception? _failure;
    private volatile MessageBoundaries? _boundaries;

    /// <summary>Takes ownership of an authenticated stream. The callback runs on any thread when I/O may be possible.</summary>
    public SecureStream(Stream stream, Action ready)
    {
        _stream = stream;
        _ready = ready;
    }

    /// <summary>Gets whether the last read took all available data. The ready callback is called when more arrives.</summary>
    public bool IsDrained { get; private set; }

    /// <summary>Gets whether the connection has failed, even if unread data remains.</summary>
    public bool IsBroken => _failure is not null;

    /// <summary>Gets the reason for the last Failed result.</summary>
    public CloseReason Failure => _failure is { } failure ? TlsErrors.ReasonOf(failure) : CloseReason.None;

    /// <summary>Starts the background tasks. Call it once, when the ready callback can be handled.</summary>
    public void Begin()
    {
        _receiving = Task.Run(ReceiveAsync);
        _sending = Task.Run(SendAsync);
    }

    /// <summary>Ends a TLS record after each length-prefixed message. Call it before the first write.</summary>
    public void SeparateMessages() => _boundaries ??= new MessageBoundaries();

    /// <summary>Returns a byte count, 0 at the end of the stream, WouldBlock or Failed.</summary>
    public int Read(Span<byte> into)
    {
        IsDrained = !_in.Reader.TryRead(out var got);
        if (IsDrained)
            return WouldBlock;
        int count = (int)Math.Min(into.Length, got.Buffer.Length);
        var taken = got.Buffer.Slice(0, count);
        taken.CopyTo(into);
        _in.Reader.AdvanceTo(taken.End);
        if (count > 0)
        {
            IsDrained = count == got.Buffer.Length && !got.IsCompleted;
            return count;
        }
        IsDrained = !got.IsCompleted;
        return IsDrained ? WouldBlock
            : _failure is null ? 0
            : Failed;
    }

    /// <summary>Returns a byte count, WouldBlock or Failed. After a partial write, the ready callback signals free capacity.</summary>
    public int Write(ReadOnlySpan<byte> bytes)
    {
        if (_failure is not null)
            return Failed;
        int count = Math.Min(bytes.Length, PipeCapacity - Volatile.Read(ref _waiting));
        if (count > 0)
        {
            _out.Writer.Write(bytes[..count]);
            Interlocked.Add(ref _waiting, count);
            var flushed = _out.Writer.FlushAsync(); // it has no bound of its own, so it never waits
            if (flushed.IsCompletedSuccessfully)
                _ = flushed.Result;
        }
        if (count >= bytes.Length)
            return count;
        Interlocked.Exchange(ref _wantsCapacity, 1);
        NotifyWritable(Volatile.Read(ref _waiting)); // the sender may have been faster than the line above
        return count > 0 ? count : WouldBlock;
    }

    /// <summary>Closes the stream. With <paramref name="orderly"/>, written data is still delivered.</summary>
    public void Close(bool orderly)
    {
        _in.Reader.Complete();
        _out.Writer.Complete();
        if (orderly)
            _ = EndAsync();
        else
            _stream.Dispose();
    }

    private async Task ReceiveAsync()
    {
        try
        {
            while (true)
            {
                await _stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false); // an idle connection holds no buffer
                int count = await _stream.ReadAsync(_in.Writer.GetMemory(RecordBytes)).ConfigureAwait(false);
                if (count == 0)
                    break;
                _in.Writer.Advance(count);
                var flushed = _in.Writer.FlushAsync();
                _ready();
                if (!(await flushed.ConfigureAwait(false)).IsCompleted)
                    continue;
                await DrainAsync().ConfigureAwait(false);
                break;
            }
        }
        catch (Exception broken) when (IsTransportError(broken))
        {
            _failure ??= broken;
        }
        finally
        {
            await _in.Writer.CompleteAsync().ConfigureAwait(false);
            _ready();
        }
    }

    /// <summary>Discards incoming data after the reader has closed.</summary>
    private async Task DrainAsync()
    {
        byte[] drop = new byte[RecordBytes];
        while (await _stream.ReadAsync(drop).ConfigureAwait(false) > 0) { }
    }

    private async Task SendAsync()
    {
        try
        {
            while (true)
            {
                var filled = await _out.Reader.ReadAsync().ConfigureAwait(false);
                int count = (int)filled.Buffer.Length;
                foreach (var piece in filled.Buffer)
                {
                    for (int at = 0, length; at < piece.Length; at += length)
                    {
                        length = _boundaries?.Take(piece.Span[at..]) ?? piece.Length;
                        await _stream.WriteAsync(piece.Slice(at, length)).ConfigureAwait(false);
                    }
                }
                _out.Reader.AdvanceTo(filled.Buffer.End);
                NotifyWritable(Interlocked.Add(ref _waiting, -count));
                if (filled.IsCompleted)
                    break;
            }
            if (_stream is NetworkStream plain) // a peer that does not have the secret yet (secret.md §6)
                plain.Socket.Shutdown(SocketShutdown.Send);
            else
                await ((SslStream)_stream).ShutdownAsync().ConfigureAwait(false);
        }
        catch (Exception broken) when (IsTransportError(broken))
        {
            _failure ??= broken;
            _ready();
        }
        finally
        {
            await _out.Reader.CompleteAsync().ConfigureAwait(false);
        }
    }

    private static PipeOptions PipeOptionsFor(int bytes) =>
        new(
            pauseWriterThreshold: bytes,
            resumeWriterThreshold: bytes / 2,
            minimumSegmentSize: RecordBytes,
            useSynchronizationContext: false
        );

    private void NotifyWritable(int waiting)
    {
        if (waiting <= PipeCapacity / 2 && Interlocked.Exchange(ref _wantsCapacity, 0) == 1)
            _ready();
    }

    /// <summary>
    /// Closes gracefully. Closing with unread data resets the connection, which may discard the last data sent, so input is drained briefly
    /// first.
    /// </summary>
    private async Task EndAsync()
    {
        await Task.WhenAny(_sending, Task.Delay(s_sendTimeout)).ConfigureAwait(false);
        await Task.WhenAny(_receiving, Task.Delay(s_drainTimeout)).ConfigureAwait(false);
        await _stream.DisposeAsync().ConfigureAwait(false);
    }

    private static bool IsTransportError(Exception broken) =>
        broken is IOException or AuthenticationException or ObjectDisposedException or InvalidOperationException or SocketException;
}
