using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quorate.Wire.Platform;

/// <summary>
/// A monotonic clock that keeps running while the machine sleeps. The framework's clock pauses then, except on Windows, so a lock would
/// appear to be held throughout the sleep.
/// </summary>
internal static unsafe partial class BootClock
{
    private const int LinuxBootTime = 7;
    private const int LinuxThreadTime = 3;
    private const int MacMonotonic = 6;

    private static readonly int s_clock =
        OperatingSystem.IsLinux() || OperatingSystem.IsAndroid() ? LinuxBootTime
        : OperatingSystem.IsMacOS() || OperatingSystem.IsIOS() || OperatingSystem.IsMacCatalyst() ? MacMonotonic
        : -1;

    public static long Micros() =>
        s_clock >= 0 && Read(s_clock) is >= 0 and var micros
            ? micros
            : (long)((Int128)Stopwatch.GetTimestamp() * 1_000_000 / Stopwatch.Frequency);

    /// <summary>Returns this thread's processor time in microseconds, or -1 if it is unavailable.</summary>
    public static long ThreadMicros() => OperatingSystem.IsLinux() ? Read(LinuxThreadTime) : -1;

    public static Instant Now() => new(Micros(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    private static long Read(int clock)
    {
        Time time;
        return clock_gettime(clock, &time) == 0 ? time.Seconds * 1_000_000L + time.Nanos / 1_000 : -1;
    }

    private struct Time
    {
        public nint Seconds;
        public nint Nanos;
    }

    [LibraryImport("libc")]
    private static partial int clock_gettime(int clock, Time* time);
}
