using System.Globalization;
using System.Runtime.InteropServices;

namespace Quorate.Storage.FileSystem;

/// <summary>Identifies the current boot of the machine. The result does not change when the machine sleeps.</summary>
internal static unsafe partial class BootIdentity
{
    private const int SystemTimeOfDay = 3;

    /// <summary>Returns the boot id on Linux, and elsewhere the time of the boot, to the minute. macOS also has a name for the boot.</summary>
    public static string Read()
    {
        const string file = "/proc/sys/kernel/random/boot_id";
        if (OperatingSystem.IsLinux() && File.Exists(file))
            return File.ReadAllText(file).Trim();
        long minute = BootTime().Ticks / TimeSpan.TicksPerMinute * TimeSpan.TicksPerMinute;
        string time = new DateTime(minute, DateTimeKind.Utc).ToString("O", CultureInfo.InvariantCulture);
        return OperatingSystem.IsMacOS() && BootSession() is [_, ..] name ? BootIds.Of(time, name) : time;
    }

    private static string? BootSession()
    {
        const int Capacity = 64;
        byte* name = stackalloc byte[Capacity];
        nuint size = Capacity;
        return sysctlbyname("kern.bootsessionuuid", name, &size, null, 0) == 0 ? Marshal.PtrToStringUTF8((nint)name) : null;
    }

    /// <summary>Environment.TickCount64 leaves out sleep on macOS, and from .NET 11 on Windows, so it is only the last resort.</summary>
    private static DateTime BootTime()
    {
        if (OperatingSystem.IsMacOS())
        {
            long* time = stackalloc long[2]; // struct timeval, which begins with the seconds
            nuint size = 2 * sizeof(long);
            if (sysctlbyname("kern.boottime", time, &size, null, 0) == 0)
                return DateTime.UnixEpoch.AddSeconds(time[0]);
        }
        // Setting the clock moves the boot time of Windows. The bias is the sum of these moves.
        if (OperatingSystem.IsWindows() && NtQuerySystemInformation(SystemTimeOfDay, out var day, sizeof(TimeOfDay), out _) == 0)
            return DateTime.FromFileTimeUtc(day.BootTime - day.BootTimeBias);
        return DateTime.UtcNow - TimeSpan.FromMilliseconds(Environment.TickCount64);
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int sysctlbyname(string name, void* value, nuint* size, void* newValue, nuint newSize);

    [LibraryImport("ntdll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int NtQuerySystemInformation(int kind, out TimeOfDay information, int length, out int returned);

    /// <summary>SYSTEM_TIMEOFDAY_INFORMATION.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private readonly struct TimeOfDay
    {
        [FieldOffset(0)]
        public readonly long BootTime;

        [FieldOffset(32)]
        public readonly long BootTimeBias;
    }
}
