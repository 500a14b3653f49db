using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quorate.Client;

/// <summary>
/// A monotonic clock that keeps running while the machine sleeps. The framework's clock pauses then, except on Windows, so a lock would
/// appear to be held throughout the sleep.
/// </summary>
internal static unsafe partial class ClientClock
{
    private const int LinuxBootTime = 7;
    private const int MacMonotonic = 6;

    private static readonly int s_clock =
        OperatingSystem.IsLinux() || OperatingSystem.IsAndroid() ? LinuxBootTime
        : OperatingSystem.IsMacOS() || OperatingSystem.IsIOS() || OperatingSystem.IsMacCatalyst() ? MacMonotonic
        : -1;

    public static long Micros()
    {
        if (s_clock >= 0)
        {
            Time time;
            if (clock_gettime(s_clock, &time) == 0)
                return time.Seconds * 1_000_000L + time.Nanos / 1_000;
        }
        return (long)((Int128)Stopwatch.GetTimestamp() * 1_000_000 / Stopwatch.Frequency);
    }

    public static Instant Now() => new(Micros(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    private struct Time
    {
        public nint Seconds;
        public nint Nanos;
    }

    [LibraryImport("libc")]
    private static partial int clock_gettime(int clock, Time* time);
}
