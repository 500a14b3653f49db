using System.Diagnostics;

namespace Quorate.Transport.Sockets;

/// <summary>Reads the system's clocks: a monotonic clock that includes suspension (CLOCK_BOOTTIME), and the wall clock.</summary>
internal static class BootClock
{
    /// <summary>CLOCK_MONOTONIC of macOS, which counts sleep there. The framework's counter does not.</summary>
    private const int MacMonotonic = 6;

    private static readonly bool s_linux = OperatingSystem.IsLinux();
    private static readonly bool s_mac = OperatingSystem.IsMacOS();

    public static Instant Now() => new(Micros(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());

    /// <summary>Returns this thread's processor time in microseconds, or -1 if it is unavailable.</summary>
    internal static unsafe long ThreadMicros()
    {
        if (!s_linux)
            return -1;
        Libc.Timespec time;
        return Libc.clock_gettime(Libc.CLOCK_THREAD_CPUTIME_ID, &time) == 0 ? time.Seconds * 1_000_000L + time.Nanos / 1_000 : -1;
    }

    /// <summary>Returns monotonic microseconds. They include suspension on Linux, macOS and Windows.</summary>
    public static unsafe long Micros()
    {
        if (s_linux || s_mac)
        {
            Libc.Timespec time;
            if (Libc.clock_gettime(s_mac ? MacMonotonic : Libc.CLOCK_BOOTTIME, &time) == 0)
                return time.Seconds * 1_000_000L + time.Nanos / 1_000;
        }
        return (long)((Int128)Stopwatch.GetTimestamp() * 1_000_000 / Stopwatch.Frequency);
    }
}
