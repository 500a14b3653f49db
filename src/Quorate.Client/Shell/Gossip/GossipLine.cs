using System.Collections.Concurrent;
using System.Net.Sockets;
using Quorate.Client.Core;
using Quorate.Kernel.Doors;
using Quorate.Kernel.Typed;

namespace Quorate.Client.Shell;

/// <summary>
/// The connection to one member that answers for a group of protocol `gossip`. When it breaks, the next member is taken. No session and no
/// clock depend on it, so the thread pool's tasks are good enough.
/// </summary>
internal sealed class GossipLine(QuorateClientOptions options, ServerList servers, string group) : IAsyncDisposable
{
    private readonly SemaphoreSlim _connecting = new(1, 1);
    private readonly GossipRoutes? _routes = options.Through is { } through ? new GossipRoutes(through) : null;
    private Link? _link;
    private int _at = Random.Shared.Next(servers.GivenCount); // it begins with a member that the user chose
    private volatile bool _isDisposed;

    /// <summary>So long a member may wait for a change: half of the time after which it counts as hanging.</summary>
    public int WatchMillis => (int)(options.SessionTimeout.TotalMilliseconds / 6);

    /// <summary>The answer behind its code. What is no Done is thrown.</summary>
    /// <param name="kind">What is asked.</param>
    /// <param name="arguments">Writes them.</param>
    /// <param name="mayRepeat">It does no harm when it happens twice.</param>
    /// <param name="cancellationToken">The caller's.</param>
    public async Task<byte[]> AskAsync(GossipFrame kind, Action<ByteWriter> arguments, bool mayRepeat, CancellationToken cancellationToken)
    {
        long until = Environment.TickCount64 + (long)options.SessionTimeout.TotalMilliseconds;
        for (string trouble = "no answer"; ; await Task.Delay(50, cancellationToken).ConfigureAwait(false))
        {
            for (int i = 0; i < servers.Count; i++)
            {
                Link link;
                try
                {
                    link = await LinkAsync(cancellationToken).ConfigureAwait(false);
                }
                catch (Exception e) when (e is IOException or SocketException)
                {
                    trouble = e.Message;
                    continue;
                }
                try
                {
                    return await link.AskAsync(kind, arguments, cancellationToken).ConfigureAwait(false);
                }
                catch (IOException e) when (mayRepeat || e is NotExecutedException)
                {
                    trouble = e.Message;
                }
                catch (IOException e)
                {
                    throw new QuorateOutcomeUnknownException("the connection broke before the answer came: it was added once, or not", e);
                }
            }
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(QuorateClient));
            if (Environment.TickCount64 >= until)
                throw new QuorateUnavailableException(
                    $"no member answered for the group \"{group}\"; tried {string.Join(", ", servers.All)}. Last: {trouble}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        _isDisposed = true;
        if (_link is { } link) await link.DisposeAsync().ConfigureAwait(false);
        _connecting.Dispose();
    }

    private async Task<Link> LinkAsync(CancellationToken cancellationToken)
    {
        if (_link is { IsOver: false } present) return present;
        await _connecting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_link is { IsOver: false } made) return made;
            var known = servers.All;
            string address = known[_at %= known.Count];
            _at++;
            var link = new Link(await ConnectAsync(address, cancellationToken).ConfigureAwait(false), address, options.SessionTimeout / 3);
            try
            {
                await link.GreetAsync(group, options, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception)
            {
                await link.DisposeAsync().ConfigureAwait(false);
                throw;
            }
            return _link = link;
        }
        finally
        {
            _connecting.Release();
        }
    }

    private async Task<Stream> ConnectAsync(string address, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            address = _routes?.Open(address, socket) ?? address;
            int colon = address.LastIndexOf(':');
            string host = address[..colon].Trim('[', ']');
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            patience.CancelAfter(TimeSpan.FromSeconds(2));
            await socket.ConnectAsync(host, int.Parse(address[(colon + 1)..], System.Globalization.CultureInfo.InvariantCulture),
                patience.Token)
                .ConfigureAwait(false);
            return options.Tls is { } tls ? await TlsHandshake.ConnectAsync(socket, host, tls, patience.Token).ConfigureAwait(false)
                : new NetworkStream(socket, ownsSocket: true);
        }
        catch (TlsException refused)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new IOException($"{address}: TLS: {refused.Message}", refused);
        }
        catch (Exception e)
        {
            socket.Dispose();
            if (e is OperationCanceledException or ObjectDisposedException && !cancellationToken.IsCancellationRequested)
                throw new IOException($"{address} does not answer", e);
            throw;
        }
    }

    /// <summary>The request had no effect, so it can be sent to another member even if it must not happen twice.</summary>
    private sealed class NotExecutedException(string message) : IOException(message);

    private sealed class Link(Stream stream, string address, TimeSpan patience) : IAsyncDisposable
    {
        private readonly ConcurrentDictionary<long, TaskCompletionSource<byte[]>> _open = [];
        private readonly SemaphoreSlim _writing = new(1, 1);
        private long _id;

        public bool IsOver { get; private set; }

        public async Task GreetAsync(string group, QuorateClientOptions options, CancellationToken cancellationToken)
        {
            await stream.WriteAsync(GossipWire.Word.ToArray(), cancellationToken).ConfigureAwait(false);
            _ = HearAsync();
            await AskAsync(GossipFrame.Hello, w =>
            {
                w.Text(group);
                w.Text(options.User ?? "");
                w.Text(options.Password ?? "");
            }, cancellationToken).ConfigureAwait(false);
        }

        /// <summary>A member that was stopped, or hangs, still holds its connections open: then this one is given up.</summary>
        public async Task<byte[]> AskAsync(GossipFrame kind, Action<ByteWriter> arguments, CancellationToken cancellationToken)
        {
            try
            {
                return await ExchangeAsync(kind, arguments, cancellationToken).WaitAsync(patience, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException e)
            {
                IsOver = true;
                await stream.DisposeAsync().ConfigureAwait(false);
                throw new IOException($"{address} does not answer", e);
            }
            catch (ObjectDisposedException e)
            {
                throw new IOException($"{address} closed the connection", e);
            }
        }

        private async Task<byte[]> ExchangeAsync(GossipFrame kind, Action<ByteWriter> arguments, CancellationToken cancellationToken)
        {
            long id = Interlocked.Increment(ref _id);
            var answer = new TaskCompletionSource<byte[]>(TaskCreationOptions.RunContinuationsAsynchronously);
            _open[id] = answer;
            var w = new ByteWriter();
            int start = TypedFrames.Begin(w, (byte)kind);
            w.Int64(id);
            arguments(w);
            TypedFrames.End(w, start);
            try
            {
                if (w.Length - sizeof(int) > TypedFrames.MaxBytes)
                    throw new InvalidOperationException($"the request has {w.Length} bytes, and a gossip value has less than 1 MiB");
                if (IsOver) throw new NotExecutedException($"{address} closed the connection");
                await _writing.WaitAsync(cancellationToken).ConfigureAwait(false);
                try
                {
                    await stream.WriteAsync(w.Array.AsMemory(0, w.Length), CancellationToken.None).ConfigureAwait(false);
                }
                finally
                {
                    _writing.Release();
                }
                return Read(await answer.Task.WaitAsync(cancellationToken).ConfigureAwait(false));
            }
            finally
            {
                _open.TryRemove(id, out _);
            }
        }

        public async ValueTask DisposeAsync()
        {
            IsOver = true;
            await stream.DisposeAsync().ConfigureAwait(false);
            _writing.Dispose();
        }

        private byte[] Read(byte[] frame)
        {
            var r = new ByteReader(frame);
            var code = (AnswerCode)r.Byte();
            if (code == AnswerCode.Done) return frame[1..];
            string reason = r.Text();
            IsOver |= code == AnswerCode.Busy; // the member closes the connection, and another one may be able to answer
            throw code switch
            {
                AnswerCode.Busy => new NotExecutedException(reason),
                AnswerCode.NotAllowed => new QuorateNotAllowedException(reason),
                AnswerCode.NoRoom => RoomErrors.Of(reason),
                AnswerCode.No => new QuorateException(reason),
                _ => new InvalidOperationException(reason),
            };
        }

        private async Task HearAsync()
        {
            var received = new ByteWriter(4096);
            string why = $"{address} closed the connection";
            try
            {
                while (true)
                {
                    received.Ensure(4096);
                    int count = await stream.ReadAsync(received.Array.AsMemory(received.Length)).ConfigureAwait(false);
                    if (count == 0) break;
                    received.Length += count;
                    Hear(received);
                }
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException)
            {
                why = $"{address}: {e.Message}";
            }
            IsOver = true;
            foreach (var one in _open.Values) one.TrySetException(new IOException(why));
            await stream.DisposeAsync().ConfigureAwait(false);
        }

        private void Hear(ByteWriter received)
        {
            while (true)
            {
                var frame = TypedFrames.Next(received.Written, out bool broken);
                if (broken) throw new IOException("it sent what is no frame of Quorate's");
                if (frame.IsEmpty) return;
                var r = new ByteReader(frame);
                r.Byte();
                if (_open.TryGetValue(r.Int64(), out var answer)) answer.TrySetResult(frame[r.Position..].ToArray());
                received.Consume(4 + frame.Length);
            }
        }
    }
}
