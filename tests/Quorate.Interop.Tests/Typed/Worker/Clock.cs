using System.Diagnostics;

internal static class Clock
{
    /// <summary>Reads the machine's monotonic clock, which is comparable between processes.</summary>
    public static long Micros() => (long)((Int128)Stopwatch.GetTimestamp() * 1_000_000 / Stopwatch.Frequency);
}
