namespace Quorate.ZooKeeper;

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
