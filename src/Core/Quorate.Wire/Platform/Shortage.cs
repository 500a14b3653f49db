using System.Runtime.InteropServices;

namespace Quorate.Wire.Platform;

/// <summary>Recognizes that the process is out of memory, threads or file descriptors. Windows has no limit on descriptors.</summary>
internal static partial class Shortage
{
    public const int DescriptorRetryMillis = 100;

    private const int ENFILE = 23;
    private const int EMFILE = 24;

    /// <summary>Determines whether a shortage has caused an exception. The runtime also reports a thread that cannot start in this way.</summary>
    public static bool HasCaused(Exception? failure) =>
        failure is OutOfMemoryException or ThreadStartException || (failure is not null && HasCaused(failure.InnerException));

    public static bool IsDescriptorError(int error) => error is EMFILE or ENFILE;

    public static bool LacksDescriptors()
    {
        if (OperatingSystem.IsWindows())
            return false;
        int probe = open("/dev/null", 0);
        if (probe < 0)
            return IsDescriptorError(Marshal.GetLastPInvokeError());
        _ = close(probe);
        return false;
    }

    /// <summary>Blocks until a descriptor is free, or the caller may wait no longer.</summary>
    public static void WaitForDescriptor(Func<bool> mayWait)
    {
        while (mayWait() && LacksDescriptors())
            Thread.Sleep(DescriptorRetryMillis);
    }

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int open(string path, int flags);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);
}
