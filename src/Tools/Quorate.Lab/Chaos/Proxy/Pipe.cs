using Quorate.Commands;

namespace Quorate.Lab.Chaos.Proxy;

/// <summary>One proxied connection. It forwards bytes in order, and can delay or drop them.</summary>
internal sealed class Pipe : IConnectionOwner
{
    /// <summary>The buffer size at which reading stops, so that the peers of a paused member see backpressure.</summary>
    private const int MaxBytes = 1024 * 1024;

    private readonly Proxies _proxies;
    private const long RedialMicros = 5_000;
    private readonly string _target;
    private readonly long _dialsUntil;
    private readonly Connection _down;
    private Connection _up;
    private bool _reached; // the target has accepted the connection
    private long _redialAt = Instant.Never;
    private readonly Queue<(long Due, byte[] Bytes)>[] _ways = [new(), new()];
    private readonly int[] _bytes = new int[2];
    private readonly bool[] _ended = new bool[2];
    private readonly Func<ReadOnlySpan<byte>, int>? _identifyCaller;

    public Pipe(Proxies proxies, Connection down, Route route, Func<ReadOnlySpan<byte>, int>? identifyCaller)
    {
        _proxies = proxies;
        _down = down;
        From = route.From;
        To = route.To;
        _identifyCaller = identifyCaller;
        _target = LocalCluster.Loopback(route.Target);
        _dialsUntil = proxies.Now + route.DialsMillis * Instant.MicrosPerMilli;
        _up = proxies.Network.Connect(_target, this);
    }

    public int From { get; private set; }

    public int To { get; }

    public bool Gone { get; private set; }

    public void OnConnected(Connection connection) => _reached = true;

    public int OnBytes(Connection connection, ReadOnlySpan<byte> bytes)
    {
        int way = ReferenceEquals(connection, _down) ? 0 : 1;
        if (From < 0 && way == 0)
            From = _identifyCaller!(bytes);
        var queue = _ways[way];
        long now = _proxies.Now;
        long delay = _proxies.Links.DelayOf(FromOf(way), ToOf(way));
        if (queue.Count == 0 && delay == 0 && _reached && !Stalled(way, now))
            Write(way, bytes);
        else
        {
            queue.Enqueue((now + delay, bytes.ToArray()));
            _bytes[way] += bytes.Length;
        }
        Throttle(way);
        return bytes.Length;
    }

    public void OnClosed(Connection connection, CloseReason reason)
    {
        int way = ReferenceEquals(connection, _down) ? 0 : 1;
        if (way == 1 && !_reached && _proxies.Now < _dialsUntil)
        {
            _redialAt = _proxies.Now + RedialMicros;
            return;
        }
        _ended[way] = true;
        if (_ways[way].Count == 0 || !_reached)
            End();
    }

    /// <summary>Aborts both ends immediately. Bytes in flight are lost.</summary>
    public void Cut()
    {
        if (Gone)
            return;
        Gone = true;
        _down.Abort();
        _up.Abort();
    }

    /// <summary>Forwards the bytes that are due, and returns the next time at which any will be.</summary>
    public long Poll(long now)
    {
        if (now >= _redialAt)
        {
            _redialAt = Instant.Never;
            _up = _proxies.Network.Connect(_target, this);
        }
        long wake = _redialAt;
        for (int way = 0; way < 2 && !Gone; way++)
        {
            var queue = _ways[way];
            bool stalled = !_reached || Stalled(way, now);
            while (!stalled && queue.Count > 0 && queue.Peek().Due <= now)
            {
                byte[] bytes = queue.Dequeue().Bytes;
                _bytes[way] -= bytes.Length;
                Write(way, bytes);
            }
            if (queue.Count > 0 && _reached)
                wake = Math.Min(wake, Math.Max(queue.Peek().Due, _proxies.Links.StalledUntil(FromOf(way), ToOf(way))));
            else if (queue.Count == 0 && _ended[way])
                End();
            if (!Gone)
                Throttle(way);
        }
        return wake;
    }

    private int FromOf(int way) =>
        way == 0 ? From
        : From < 0 ? -1
        : To;

    private int ToOf(int way) => way == 0 ? To : From;

    private bool Stalled(int way, long now) => _proxies.Links.StalledUntil(FromOf(way), ToOf(way)) > now;

    private void Write(int way, ReadOnlySpan<byte> bytes)
    {
        var to = way == 0 ? _up : _down;
        to.Output.Bytes(bytes);
        to.Flush();
    }

    private void Throttle(int way)
    {
        if (_ended[way])
            return;
        var (from, to) = way == 0 ? (_down, _up) : (_up, _down);
        from.Reading = _bytes[way] + to.Unsent < (from.Reading ? MaxBytes : MaxBytes / 2);
    }

    /// <summary>Closes the connection after one end has closed and all of its bytes were forwarded.</summary>
    private void End()
    {
        if (Gone)
            return;
        Gone = true;
        // Close flushes first, and does nothing at the end that is already closed.
        _down.Close();
        _up.Close();
    }
}
