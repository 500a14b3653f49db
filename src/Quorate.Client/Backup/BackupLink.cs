using System.Buffers.Binary;
using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using Quorate.Wire;
using Quorate.Wire.Tls;

namespace Quorate.Client;

/// <summary>Decodes the fields of a response.</summary>
internal delegate T BackupDecoder<out T>(ref ByteReader response);

/// <summary>
/// A backup connection to one member. A request that fails throws <see cref="QuorateUnavailableException"/>, or
/// <see cref="QuorateNotAllowedException"/> if the client lacks permission.
/// </summary>
internal sealed class BackupLink(string address) : IAsyncDisposable
{
    private const int ConnectMillis = 5_000;
    private const int ResponseMillis = 2 * BackupWire.SyncMillis;

    private readonly SemaphoreSlim _oneRequest = new(1);
    private readonly SemaphoreSlim _oneWrite = new(1);
    private readonly CancellationTokenSource _closing = new();
    private readonly ByteWriter _buffer = new(256);
    private Stream _stream = Stream.Null;
    private Task _pinging = Task.CompletedTask;
    private string? _failure;
    private bool _supportsKeepAlive;

    public string Address => address;
    public ulong ClusterId { get; private set; }
    public string ClusterName { get; private set; } = "";
    public int Member { get; private set; }
    public string Protocol { get; private set; } = "";
    public bool SupportsComplete { get; private set; }

    /// <summary>Gets the members of the cluster. An address is empty if this member does not know it.</summary>
    public List<(int Id, string Address)> Members { get; } = [];

    private int TimeoutMillis => Member == 0 ? ConnectMillis : ResponseMillis;

    public async Task OpenAsync(QuorateClientOptions options, CancellationToken cancellationToken)
    {
        await GuardAsync(timeout => ConnectAsync(options, timeout.Token), ConnectMillis, cancellationToken).ConfigureAwait(false);
        await RequestAsync(
                BackupFrame.Hello,
                w =>
                {
                    w.UInt16(BackupWire.Version);
                    w.Text(options.User);
                    w.Text(options.Password);
                },
                (ref r) =>
                {
                    ClusterId = r.UInt64();
                    Member = r.Byte();
                    Protocol = r.Text();
                    for (int left = r.Count(5); left > 0; left--)
                        Members.Add((r.Byte(), r.Text()));
                    SupportsComplete = !r.AtEnd && r.Bool();
                    _supportsKeepAlive = !r.AtEnd && r.Bool();
                    ClusterName = r.AtEnd ? "" : r.Text();
                    return true;
                },
                cancellationToken
            )
            .ConfigureAwait(false);
        if (ClusterLabel.Mismatch(ClusterName, options.ClusterName) is { } otherName)
            throw Unavailable(otherName);
        _pinging = PingAsync();
    }

    public async Task<T> RequestAsync<T>(
        BackupFrame kind,
        Action<ByteWriter>? fields,
        BackupDecoder<T> decode,
        CancellationToken cancellationToken
    )
    {
        await _oneRequest.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            _buffer.Clear();
            if (kind == BackupFrame.Hello)
                _buffer.Bytes(BackupWire.Magic);
            int start = TypedFrames.Begin(_buffer, (byte)kind);
            fields?.Invoke(_buffer);
            TypedFrames.End(_buffer, start);
            await GuardAsync(ExchangeAsync, TimeoutMillis, cancellationToken).ConfigureAwait(false);
            return Decode(decode);
        }
        finally
        {
            _oneRequest.Release();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _pinging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // a failed ping has also failed any later request
        await _stream.DisposeAsync().ConfigureAwait(false);
        _closing.Dispose();
        _oneRequest.Dispose();
        _oneWrite.Dispose();
    }

    private async Task ConnectAsync(QuorateClientOptions options, CancellationToken cancellationToken)
    {
        int colon = address.LastIndexOf(':');
        string host = address[..Math.Max(0, colon)].Trim('[', ']');
        if (!ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
            throw new InvalidDataException("the address is not in the form HOST:PORT");
        (_stream, _) = await ClientStreams.ConnectAsync(host, port, options.Tls, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Sends the request and reads its response. The timeout starts again whenever a part of the response arrives.</summary>
    private async Task ExchangeAsync(CancellationTokenSource timeout)
    {
        var cancellationToken = timeout.Token;
        await WriteAsync(_buffer.Array.AsMemory(0, _buffer.Length), cancellationToken).ConfigureAwait(false);
        await _stream.ReadExactlyAsync(_buffer.Array.AsMemory(0, sizeof(int)), cancellationToken).ConfigureAwait(false);
        int length = BinaryPrimitives.ReadInt32LittleEndian(_buffer.Array);
        if (length < 1 || length > (Member == 0 ? TypedFrames.MaxBytes : BackupFormat.MaxContentBytes))
            throw new IOException("the response is not a frame");
        _buffer.Clear();
        _buffer.Take(length);
        for (int read = 0; read < length; )
        {
            timeout.CancelAfter(TimeoutMillis);
            read += await _stream.ReadAtLeastAsync(_buffer.Array.AsMemory(read..length), 1, true, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task WriteAsync(ReadOnlyMemory<byte> frame, CancellationToken cancellationToken)
    {
        await _oneWrite.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await _stream.WriteAsync(frame, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _oneWrite.Release();
        }
    }

    private T Decode<T>(BackupDecoder<T> decode)
    {
        var r = new ByteReader(_buffer.Written);
        var code = (AnswerCode)r.Byte();
        if (code == AnswerCode.NotAllowed)
            throw RefusalTexts.NotAllowed(r.Text());
        if (code != AnswerCode.Done)
            throw Unavailable(r.Text());
        var value = decode(ref r);
        return r.Ok ? value : throw Unavailable(Core.ClientLimits.UnreadableFrame);
    }

    /// <summary>Runs network I/O with a timeout. A failure is final, because a late response would be mistaken for the next one.</summary>
    private async Task GuardAsync(Func<CancellationTokenSource, Task> io, int millis, CancellationToken cancellationToken)
    {
        if (_failure is not null)
            throw Unavailable(_failure);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(millis);
        try
        {
            await io(timeout).ConfigureAwait(false);
        }
        catch (Exception failed)
            when (failed
                    is IOException
                        or SocketException
                        or TlsException
                        or AuthenticationException
                        or InvalidDataException
                        or OperationCanceledException
            )
        {
            _failure = failed switch
            {
                OperationCanceledException => $"no response for {millis / 1000} s",
                IOException when Member == 0 =>
                    "the server did not accept a backup request; it may run an older release, or require TLS or a client certificate",
                IOException => "the connection was closed",
                TlsException => "TLS: " + failed.Message,
                _ => failed.Message,
            };
            cancellationToken.ThrowIfCancellationRequested();
            throw Unavailable(_failure, failed);
        }
    }

    /// <summary>Keeps the member's frozen replicas alive while the client reads slowly or elsewhere, or waits for its destination.</summary>
    private async Task PingAsync()
    {
        while (true)
        {
            await Task.Delay(BackupWire.IdleMillis / 6, _closing.Token).ConfigureAwait(false);
            if (_supportsKeepAlive)
                await WriteAsync(BackupWire.KeepAlive.ToArray(), _closing.Token).ConfigureAwait(false);
            else
                await RequestAsync(BackupFrame.Ping, null, static (ref _) => true, _closing.Token).ConfigureAwait(false);
        }
    }

    private QuorateUnavailableException Unavailable(string reason, Exception? cause = null) =>
        new(Member == 0 ? $"{address}: {reason}" : $"member {Member}: {reason}", cause);
}
