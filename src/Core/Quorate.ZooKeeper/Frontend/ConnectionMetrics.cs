using System.Globalization;
using System.Text;

namespace Quorate.ZooKeeper;

/// <summary>Tracks the metrics of one connection that <c>cons</c> and <c>stat</c> report (zookeeper.md §3.4).</summary>
internal sealed class ConnectionMetrics(long established)
{
    private long _lastZxid = -1;
    private long _lastAnswerAt;
    private int _lastOp;
    private int _lastXid = -1;
    private LatencyMetrics _latency;

    /// <summary>Gets the time at which the connection was accepted, in monotonic microseconds.</summary>
    public long Established => established;

    public long Received { get; private set; }
    public long Sent { get; private set; }

    public void CountRequest(int op, int xid)
    {
        Received++;
        _lastOp = op;
        if (xid >= 0)
            _lastXid = xid; // pings and the like are not the client's last real request
    }

    /// <summary>Counts a frame that has no latency: an event, or the reply to a login.</summary>
    public void CountFrame() => Sent++;

    public void CountAnswer(long zxid, long wallMillis, long latencyMicros)
    {
        Sent++;
        _lastZxid = zxid;
        _lastAnswerAt = wallMillis;
        _latency.Add(latencyMicros);
    }

    public void Reset()
    {
        Received = Sent = 0;
        _latency = default;
    }

    /// <summary>Appends the fields that <c>cons</c> shows for a connection with a session.</summary>
    public void AppendSession(StringBuilder text, long session, int timeoutMillis, Instant now)
    {
        var c = CultureInfo.InvariantCulture;
        long establishedMillis = now.WallMillis - (now.Micros - established) / Instant.MicrosPerMilli;
        text.Append(c, $",sid=0x{session:x},lop={OpCode.ShortName(_lastOp)},est={establishedMillis},to={timeoutMillis}");
        if (_lastXid >= 0)
            text.Append(c, $",lcxid=0x{_lastXid:x}");
        text.Append(c, $",lzxid=0x{_lastZxid:x},lresp={_lastAnswerAt},llat={_latency.LastMillis}");
        text.Append(c, $",minlat={_latency.MinMillis},avglat={_latency.AverageMillis:0},maxlat={_latency.MaxMillis}");
    }
}
