namespace Quorate.Protocols.Pbft;

/// <summary>
/// Detects a primary that orders just fast enough to avoid timeouts (AA §4.2; pbft.md §8.7). Each period with a continuous backlog is
/// compared with the best recent view. The primary is slow only if throughput is lower and latency is higher, because client behavior can
/// cause either one alone.
/// </summary>
internal sealed class PrimaryMonitor
{
    /// <summary>The length of a measurement period, in microseconds of counted time.</summary>
    public const long PeriodMicros = 200_000;

    /// <summary>The number of consecutive slow periods after which the primary is considered slow.</summary>
    private const int SlowPeriods = 3;

    /// <summary>The best throughput and latency measured in one view.</summary>
    private readonly record struct Best(View View, long Executed, long Waited);

    private Best[] _best = []; // recent views, one per voter
    private long _began;
    private long _executed;
    private long _known;
    private long _waited;
    private bool _demand;
    private int _slow;

    /// <summary>Whether the primary has been slow for long enough to request a view change.</summary>
    public bool IsSlow => _slow >= SlowPeriods;

    public void BeginView(long now, int voters)
    {
        if (_best.Length != voters)
            _best = new Best[voters];
        BeginPeriod(now);
        _slow = 0;
    }

    /// <summary>Records an executed envelope and its arrival time, which is -1 if it was never queued here.</summary>
    public void Executed(long now, long since)
    {
        _executed++;
        if (since < 0)
            return;
        _known++;
        _waited += now - since;
    }

    /// <summary>
    /// Takes a sample on each heartbeat. Without another view to compare with, a latency above <paramref name="timeout"/> counts as slow,
    /// because the first primary may have been slow from the start.
    /// </summary>
    public void Sample(long now, View view, bool waits, long timeout)
    {
        _demand &= waits;
        if (now - _began < PeriodMicros)
            return;
        if (_demand && _known > 0)
            Evaluate(view, _executed * 1_000_000 / (now - _began), Math.Max(1, _waited / _known), timeout);
        else if (!_demand)
            _slow = 0;
        BeginPeriod(now);
    }

    private void Evaluate(View view, long executed, long waited, long timeout)
    {
        long maxExecuted = 0;
        long minWaited = long.MaxValue;
        bool compared = false;
        foreach (var b in _best)
        {
            if (b.Waited == 0)
                continue;
            compared |= b.View != view;
            maxExecuted = Math.Max(maxExecuted, b.Executed);
            minWaited = Math.Min(minWaited, b.Waited);
        }
        // Allow 20 ms of noise before blaming the primary.
        bool slow = minWaited != long.MaxValue && executed < maxExecuted * 9 / 10 && waited > 4 * minWaited + 20_000;
        _slow = slow || (!compared && waited > timeout) ? _slow + 1 : 0;
        ref var mine = ref _best[(int)(view.Number % (ulong)_best.Length)];
        if (mine.View != view)
            mine = new Best(view, executed, waited);
        else
            mine = new Best(view, Math.Max(mine.Executed, executed), Math.Min(mine.Waited, waited));
    }

    private void BeginPeriod(long now)
    {
        _began = now;
        _executed = _known = _waited = 0;
        _demand = true;
    }

    public PrimaryMonitor Copy()
    {
        var copy = (PrimaryMonitor)MemberwiseClone();
        copy._best = [.. _best];
        return copy;
    }
}
