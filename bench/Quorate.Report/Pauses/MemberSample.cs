using System.Diagnostics;
using System.Globalization;

namespace Quorate.Report.Pauses;

/// <summary>The turn of a member's event loop that used the most CPU time.</summary>
internal sealed record BusiestTurn(double CpuMillis, double Work, double GcMillis, string Part);

/// <summary>The metrics of one member at one moment.</summary>
internal sealed record MemberSample(long Term, double LoopCpuMillis, BusiestTurn Turn)
{
    private const string TurnCpu = "quorate_loop_busiest_turn_cpu_seconds";

    /// <summary>Reads the metrics, with the busiest turn since a timestamp of <see cref="Stopwatch"/>.</summary>
    public static async Task<MemberSample> ReadAsync(HttpClient http, Address member, long since, CancellationToken cancelled)
    {
        long millis = 1 + (long)Stopwatch.GetElapsedTime(since).TotalMilliseconds;
        return Parse(await http.GetStringAsync(new Uri($"http://{member}/metrics?turnWindow={millis}ms"), cancelled));
    }

    public static MemberSample Parse(string metrics)
    {
        string[] lines = metrics.Split('\n');
        return new(
            (long)Value("quorate_replica_term"),
            1000 * Value("quorate_loop_cpu_seconds_total"),
            new(
                1000 * Value(TurnCpu),
                Value("quorate_loop_busiest_turn_work"),
                1000 * Value("quorate_loop_busiest_turn_gc_seconds"),
                Line(TurnCpu).Split("part=\"")[1].Split('"')[0]
            )
        );

        double Value(string name) => double.Parse(Line(name).Split(' ')[^1], CultureInfo.InvariantCulture);

        string Line(string name) =>
            Array.Find(lines, line => line.StartsWith(name + "{", StringComparison.Ordinal))
            ?? throw new IOException($"the measured build has no metric {name}");
    }
}
