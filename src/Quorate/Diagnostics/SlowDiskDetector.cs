namespace Quorate.Hosting;

/// <summary>
/// Decides whether the journal's disk is slow: either one sync has been running for 5 s, or most syncs of the last 30 s took longer than
/// 100 ms and they took 3 s in total. A few outliers therefore do not change the status.
/// </summary>
internal sealed class SlowDiskDetector
{
    private const int WindowSeconds = 30;
    private const int SlowMicros = 100_000;
    private const int MinTotalMicros = 3_000_000;
    private const int StuckMicros = 5_000_000;
    private readonly Queue<(long Count, long Fast, long Micros)> _window = new();

    /// <summary>Returns the duration of a sync in microseconds if the disk is slow, and otherwise 0. Called once per second.</summary>
    /// <param name="syncs">A copy of the histogram of all completed syncs.</param>
    /// <param name="runningMicros">How long the current sync has been running.</param>
    public long Observe(LatencyHistogram syncs, long runningMicros)
    {
        var now = (syncs.Count, Fast: syncs.CountUpTo(SlowMicros), Micros: syncs.SumMicros);
        _window.Enqueue(now);
        var first = _window.Count > WindowSeconds ? _window.Dequeue() : _window.Peek();
        if (runningMicros >= StuckMicros)
            return runningMicros;
        long count = now.Count - first.Count;
        long micros = now.Micros - first.Micros;
        return micros >= MinTotalMicros && 2 * (now.Fast - first.Fast) < count ? micros / count : 0;
    }
}
