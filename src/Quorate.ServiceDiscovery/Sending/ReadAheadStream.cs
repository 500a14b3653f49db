using System.Diagnostics.CodeAnalysis;
using System.Net;
using Quorate.Integrations;

namespace Quorate.ServiceDiscovery;

/// <summary>A response body whose beginning is read in advance, so that a resilience handler sees a connection that breaks there.</summary>
internal sealed class ReadAheadStream(HttpContent content, Stream source) : ResponseStream
{
    private const int MaxBytes = 4 << 20;

    private static readonly TimeSpan s_maxDelay = TimeSpan.FromSeconds(1);

    [SuppressMessage("Usage", "CA2213", Justification = "The token source has no timer, and a pending read uses its token.")]
    private readonly CancellationTokenSource _disposed = new();

    /// <summary>The reads in advance. The last one may be pending, because canceling it would close the connection.</summary>
    private readonly Queue<Task<Memory<byte>>> _reads = [];

    private Task _lastRead = Task.CompletedTask;
    private Memory<byte> _unread;

    public override bool CanRead => !_disposed.IsCancellationRequested;

    /// <summary>Determines whether the request is idempotent, and its response has a body that may end within the limits.</summary>
    public static bool AppliesTo(HttpRequestMessage request, HttpResponseMessage response) =>
        request.Method.Method is "GET" or "PUT" or "DELETE" or "OPTIONS" or "TRACE" or "QUERY"
        && response is { StatusCode: not HttpStatusCode.SwitchingProtocols, Content.Headers.ContentLength: null or (> 0 and <= MaxBytes) }
        && !IsStreaming(response.Content);

    /// <summary>Replaces the content of a response, and reads its beginning. A failure disposes of the response.</summary>
    public static async Task ApplyAsync(HttpResponseMessage response, TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            var original = response.Content;
            var body = new ReadAheadStream(original, await original.ReadAsStreamAsync(cancellationToken).ConfigureAwait(false));
            body.ReplaceBodyOf(response);
            await body.FillAsync(time, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            response.Dispose();
            if (failure is not IOException)
                throw;
            var error = (failure as HttpIOException)?.HttpRequestError ?? HttpRequestError.ResponseEnded;
            throw new HttpRequestException(error, $"Cannot read the body of the response: {failure.Message}", failure);
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(!CanRead, this);
        cancellationToken.ThrowIfCancellationRequested();
        if (_unread.IsEmpty)
        {
            if (!_reads.TryPeek(out var next))
                return await source.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
            _unread = await next.WaitAsync(cancellationToken).ConfigureAwait(false);
            _ = _reads.Dequeue();
        }
        int count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) =>
        _unread.IsEmpty && _reads.Count == 0
            ? source.Read(buffer, offset, count)
            : ReadAsync(buffer, offset, count, CancellationToken.None).GetAwaiter().GetResult();

    protected override void Dispose(bool disposing)
    {
        if (disposing && CanRead)
        {
            _disposed.Cancel();
            _ = ReleaseAsync();
        }
        base.Dispose(disposing);
    }

    private async Task FillAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        using var waiting = new TimeLimit(s_maxDelay, time, cancellationToken);
        Memory<byte> free = default;
        for (int total = 0; total < MaxBytes && !waiting.Token.IsCancellationRequested; )
        {
            if (free.IsEmpty)
                free = new byte[Math.Clamp(total, 1 << 10, 64 << 10)];
            var read = ReadPartAsync(free);
            _reads.Enqueue(read);
            _lastRead = read;
            await _lastRead.WaitAsync(waiting.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!read.IsCompleted || await read.ConfigureAwait(false) is not { IsEmpty: false } part)
                break;
            total += part.Length;
            free = free[part.Length..];
        }
        cancellationToken.ThrowIfCancellationRequested();
    }

    private async Task<Memory<byte>> ReadPartAsync(Memory<byte> buffer) =>
        buffer[..await source.ReadAsync(buffer, _disposed.Token).ConfigureAwait(false)];

    /// <summary>Waits for the canceled read first, because disposing of the content may also read from the connection.</summary>
    private async Task ReleaseAsync()
    {
        await _lastRead.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        content.Dispose();
    }
}
