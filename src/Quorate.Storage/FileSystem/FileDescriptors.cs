using System.Runtime.InteropServices;

namespace Quorate.Storage.FileSystem;

/// <summary>Recognizes that the process or the system has no free file descriptor. Windows has no such limit.</summary>
internal static class FileDescriptors
{
    public const int RetryMillis = 100;

    private const int ENFILE = 23;
    private const int EMFILE = 24;

    public static bool IsShortage(int error) => error is EMFILE or ENFILE;

    public static bool AreExhausted()
    {
        if (OperatingSystem.IsWindows())
            return false;
        int probe = Libc.open("/dev/null", Libc.O_RDONLY, 0);
        if (probe < 0)
            return IsShortage(Marshal.GetLastPInvokeError());
        _ = Libc.close(probe);
        return false;
    }

    /// <summary>Blocks until a descriptor is free, or the caller may wait no longer.</summary>
    public static void WaitForOne(Func<bool> mayWait)
    {
        while (mayWait() && AreExhausted())
            Thread.Sleep(RetryMillis);
    }
}
