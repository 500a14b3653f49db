using System.Globalization;
using System.Text;

namespace Quorate.ZooKeeper;

/// <summary>Tracks the connection metrics that <c>cons</c> and <c>stat</c> report (zookeeper.md §3.4).</summary>
internal sealed partial class ZooKeeperConnection
{
    private static readonly CultureInfo s_invariant = CultureInfo.InvariantCulture;
    private readonly long _established;
    private long _received,
        _sent,
        _lastZxid = -1,
        _lastAnswer;
    private int _lastOp,
        _lastXid = -1;
    private LatencyMetrics _latency;

    internal void ResetMetrics()
    {
        _received = _sent = 0;
        _latency = default;
    }

    internal void Describe(StringBuilder text, bool whole)
    {
        var c = s_invariant;
        text.Append(c, $" /{Remote}[{(_stage == Stage.Fresh ? 0 : 1)}](queued={_queue?.Count ?? 0},recved={_received},sent={_sent}");
        if (whole && _sessionId != 0)
        {
            long established = _sessions.Now.WallMillis - (_sessions.Now.Micros - _established) / Instant.MicrosPerMilli;
            text.Append(c, $",sid=0x{_sessionId:x},lop={OpCode.ShortName(_lastOp)},est={established},to={_timeout}");
            if (_lastXid >= 0)
                text.Append(c, $",lcxid=0x{_lastXid:x}");
            text.Append(c, $",lzxid=0x{_lastZxid:x}");
            text.Append(
                c,
                $",lresp={_lastAnswer},llat={_latency.LastMillis},minlat={_latency.MinMillis},avglat={_latency.AverageMillis:0},maxlat={_latency.MaxMillis}"
            );
        }
    }

    internal ConnectionSummary Summary => new(Remote, IsSecure, _connection.Reading, _queue?.Count ?? 0, _received, _sent);

    /// <summary>Counts a request. Once the session is attached, even a queued request keeps it alive (sessions.md §6.1).</summary>
    private void Count(int op, int xid)
    {
        _received++;
        _frontend.Received++;
        _lastOp = op;
        if (xid >= 0)
            _lastXid = xid; // pings and the like are not the client's last real request
        if (_stage == Stage.Open)
            _sessions.Touch(this);
    }

    private void Answered(long since, long zxid, TimedOperation? timed = null)
    {
        _sent++;
        _frontend.Sent++;
        (_lastZxid, _lastAnswer) = (zxid, _sessions.Now.WallMillis);
        if (timed is { } operation)
            TurnParts.Complete(operation, since);
        long micros = _sessions.Now.Micros - since;
        _latency.Add(micros);
        _frontend.Latency.Add(micros);
    }
}

/// <summary>Tracks the minimum, maximum, mean and last latency, in milliseconds as ZooKeeper reports them.</summary>
internal struct LatencyMetrics
{
    private long _count,
        _sum,
        _min,
        _max,
        _last;

    public readonly long MinMillis => _min / Instant.MicrosPerMilli;
    public readonly long MaxMillis => _max / Instant.MicrosPerMilli;
    public readonly long LastMillis => _last / Instant.MicrosPerMilli;
    public readonly double AverageMillis => _count == 0 ? 0 : _sum / (double)Instant.MicrosPerMilli / _count;

    public void Add(long micros)
    {
        if (_count++ == 0 || micros < _min)
            _min = micros;
        _max = Math.Max(_max, micros);
        _sum += micros;
        _last = micros;
    }
}
