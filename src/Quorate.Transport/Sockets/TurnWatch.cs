using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Measures the phases of each turn and the thread's processor time, in order to explain slow turns. It reads the clock per phase, never
/// per request. Processor time is sampled at most every <see cref="SampleMicros"/>, so that much of a slow turn's report may belong to
/// earlier turns.
/// </summary>
internal sealed class TurnWatch : ITurnWatch
{
    /// <summary>The duration, in microseconds, from which a turn is logged as slow.</summary>
    public const long SlowMicros = 50_000;

    private const long SampleMicros = 5_000;
    private const long LongestOfMicros = 30_000_000;

    /// <summary>The phase names, indexed by <see cref="TurnPart"/>.</summary>
    private static readonly string[] s_names =
    [
        "other work",
        "client requests",
        "member messages",
        "operator queries",
        "proposing and deciding",
        "writing the journal",
        "applying entries",
        "a snapshot",
        "sending",
    ];

    private static readonly double s_ticksPerMicro = Stopwatch.Frequency / 1e6;

    private readonly long[] _ticks = new long[s_names.Length];
    private TurnPart _part;
    private long _since;
    private long _sampledAt;
    private long _ranAt;
    private long _longest;
    private long _longestBefore;
    private long _longestSince;
    private TimeSpan _pausedAt;

    /// <summary>Gets the number of slow turns since the start.</summary>
    public long SlowTurns { get; private set; }

    /// <summary>The longest turn of the last 30 to 60 seconds.</summary>
    public long LongestMicros => Math.Max(_longest, _longestBefore);

    public TurnLatencies Latencies { get; } = new();

    public void Complete(TimedOperation operation, long sinceMicros) => Latencies.Add(operation, sinceMicros);

    public TurnPart Enter(TurnPart part)
    {
        var before = _part;
        if (part == before)
            return before;
        long now = Stopwatch.GetTimestamp();
        _ticks[(int)before] += now - _since;
        _since = now;
        _part = part;
        return before;
    }

    /// <summary>Starts a turn at a monotonic time in microseconds.</summary>
    public void Begin(long now)
    {
        Array.Clear(_ticks);
        _since = Stopwatch.GetTimestamp();
        _part = TurnPart.Other;
        if (now - _sampledAt < SampleMicros)
            return;
        _sampledAt = now;
        _ranAt = BootClock.ThreadMicros();
        _pausedAt = GC.GetTotalPauseDuration();
    }

    /// <summary>Ends a turn, and returns whether it was slow.</summary>
    public bool End(long began, long now)
    {
        long took = now - began;
        if (now - _longestSince > LongestOfMicros)
        {
            _longestBefore = _longest;
            _longest = 0;
            _longestSince = now;
        }
        _longest = Math.Max(_longest, took);
        if (took < SlowMicros)
            return false;
        SlowTurns++;
        return true;
    }

    /// <summary>Describes a slow turn for an operator. It names a cause only if one was measured.</summary>
    public string Describe(long began, long now)
    {
        Enter(TurnPart.Other);
        long took = now - began;
        long ran = BootClock.ThreadMicros() - _ranAt;
        long paused = (long)(GC.GetTotalPauseDuration() - _pausedAt).TotalMicroseconds;
        var text = new StringBuilder().Append(CultureInfo.InvariantCulture, $"this member's event loop stalled for {took / 1000} ms");
        string between = ": ";
        foreach (int part in Enumerable.Range(0, _ticks.Length).OrderByDescending(i => _ticks[i]).Take(3))
        {
            long micros = (long)(_ticks[part] / s_ticksPerMicro);
            if (micros < took / 10)
                break;
            text.Append(between).Append(CultureInfo.InvariantCulture, $"{s_names[part]} {micros / 1000} ms");
            between = ", ";
        }
        long waited = ran < 0 ? 0 : now - _sampledAt - ran - paused;
        long journal = (long)(_ticks[(int)TurnPart.Journal] / s_ticksPerMicro);
        if (paused >= 1000)
            text.Append(CultureInfo.InvariantCulture, $"; garbage collection paused it for {paused / 1000} ms");
        if (waited < took / 2)
            return text.ToString();
        if (journal >= took / 2)
            return text.Append("; its disk is slow").ToString();
        text.Append(CultureInfo.InvariantCulture, $"; it waited {Math.Min(waited, took) / 1000} ms for a processor: ");
        return text.Append("the machine is overloaded, or this process was paused").ToString();
    }
}
