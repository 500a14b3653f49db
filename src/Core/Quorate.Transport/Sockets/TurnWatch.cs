using System.Diagnostics;
using System.Globalization;
using System.Text;
using Quorate.Wire.Platform;

namespace Quorate.Transport.Sockets;

/// <summary>
/// Measures the phases of each turn and the thread's processor time, in order to explain slow turns. It reads the clock per phase, never
/// per request. Processor time takes a system call, so it is sampled at most every <see cref="SampleMicros"/>, and only turns of at
/// least that duration have a known cost.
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
    private long _tookSinceSample;
    private long _waited;
    private TurnCost _last;
    private long _longest;
    private long _longestBefore;
    private long _longestSince;
    private TimeSpan _pausedAt;

    /// <summary>Gets the number of slow turns since the start.</summary>
    public long SlowTurns { get; private set; }

    /// <summary>The longest turn of the last 30 to 60 seconds.</summary>
    public long LongestMicros => Math.Max(_longest, _longestBefore);

    /// <summary>Gets the thread's processor time at the last sample, or -1 if the system does not report it.</summary>
    public long CpuMicros { get; private set; }

    public BusiestTurns Busiest { get; } = new();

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
        if (now - _sampledAt >= SampleMicros)
            Sample(now);
    }

    /// <summary>Ends a turn, and returns whether it was slow.</summary>
    /// <param name="work">The units that the turn has spent from its meter.</param>
    public bool End(long began, long now, long work)
    {
        long took = now - began;
        if (took < SampleMicros)
            _tookSinceSample += took;
        else
            Measure(took, now, work);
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

    private void Sample(long now)
    {
        _sampledAt = now;
        _tookSinceSample = 0;
        CpuMicros = BootClock.ThreadMicros();
        _pausedAt = GC.GetTotalPauseDuration();
    }

    /// <summary>Records the cost of a long turn. Its sample replaces the one that the next turn would take.</summary>
    private void Measure(long took, long now, long work)
    {
        Enter(TurnPart.Other);
        var (sampledAt, ranBefore, pausedBefore, earlierTurns) = (_sampledAt, CpuMicros, _pausedAt, _tookSinceSample);
        Sample(now);
        long ran = CpuMicros - ranBefore;
        long paused = (long)(_pausedAt - pausedBefore).TotalMicroseconds;
        _waited = CpuMicros < 0 ? 0 : now - sampledAt - ran - paused;
        _last = new(now, Math.Clamp(ran - earlierTurns, 0, took), work, paused, LongestPart());
        Busiest.Add(_last);
    }

    private TurnPart LongestPart()
    {
        int longest = 0;
        for (int part = 1; part < _ticks.Length; part++)
            if (_ticks[part] > _ticks[longest])
                longest = part;
        return (TurnPart)longest;
    }

    /// <summary>Describes a slow turn for an operator. It names a cause only if one was measured.</summary>
    public string Describe(long began, long now)
    {
        long took = now - began;
        long paused = _last.PauseMicros;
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
        long journal = (long)(_ticks[(int)TurnPart.Journal] / s_ticksPerMicro);
        if (paused >= 1000)
            text.Append(CultureInfo.InvariantCulture, $"; garbage collection paused it for {paused / 1000} ms");
        if (_waited < took / 2)
            return text.ToString();
        if (journal >= took / 2)
            return text.Append("; its disk is slow").ToString();
        text.Append(CultureInfo.InvariantCulture, $"; it waited {Math.Min(_waited, took) / 1000} ms for a processor: ");
        return text.Append("the machine is overloaded, or this process was paused").ToString();
    }
}
