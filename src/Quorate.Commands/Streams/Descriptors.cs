using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Quorate.Commands;

/// <summary>Accesses file descriptors directly, because the console's streams ignore a broken pipe.</summary>
internal static unsafe partial class Descriptors
{
    public const int Input = 0;
    public const int Output = 1;
    public const int Error = 2;

    private const int EINTR = 4;
    private const int F_GETFD = 1;
    private const int F_GETFL = 3;
    private const int SEEK_CUR = 1;
    private const short POLLIN = 1;
    private const short POLLOUT = 4;
    private const short POLLERR = 8;
    private const short POLLHUP = 16;
    private const int STD_INPUT_HANDLE = -10;

    private static int EAGAIN => OperatingSystem.IsLinux() ? 11 : 35;

    private static int O_NONBLOCK => OperatingSystem.IsLinux() ? 0x800 : 4;

    /// <summary>Returns the handle of a descriptor that the parent process passed on, or an invalid handle if it passed none.</summary>
    public static SafeFileHandle Inherited(int descriptor)
    {
        if (OperatingSystem.IsWindows())
            return new(GetStdHandle(STD_INPUT_HANDLE - descriptor), ownsHandle: false);
        // The runtime reuses the numbers of closed descriptors. Its own have the flag close-on-exec, which no inherited one can have.
        return new(fcntl(descriptor, F_GETFD) == 0 ? descriptor : -1, ownsHandle: false);
    }

    public static bool IsTerminal(SafeFileHandle file) =>
        OperatingSystem.IsWindows() ? GetConsoleMode(file, out _) != 0 : isatty(NumberOf(file)) == 1;

    /// <summary>Returns whether a write can wait for a reader, as that to a pipe or a terminal does. Always false on Windows.</summary>
    public static bool CanBlock(SafeFileHandle file) => !OperatingSystem.IsWindows() && lseek(NumberOf(file), 0, SEEK_CUR) < 0;

    /// <summary>Writes some of the bytes, and returns their number, which is 0 if the write must be repeated.</summary>
    /// <exception cref="IOException">The write failed.</exception>
    public static int Write(SafeFileHandle file, ReadOnlySpan<byte> bytes)
    {
        fixed (byte* first = bytes)
        {
            int count;
            if (OperatingSystem.IsWindows())
                return WriteFile(file, first, bytes.Length, out count, 0) != 0 ? count : throw LastError();
            count = (int)write(NumberOf(file), first, bytes.Length);
            int error = Marshal.GetLastPInvokeError();
            return count >= 0 || error == EINTR || error == EAGAIN ? Math.Max(count, 0) : throw LastError();
        }
    }

    /// <summary>Waits until a write would succeed or fail at once. Returns false if the time runs out first.</summary>
    public static bool WaitUntilWritable(SafeFileHandle file, int millis) => file.IsInvalid || Poll(file, POLLOUT, millis) != 0;

    /// <summary>Waits until a read would succeed or fail at once.</summary>
    public static void WaitUntilReadable(SafeFileHandle file) => Poll(file, POLLIN, Timeout.Infinite);

    /// <summary>Returns whether the parent has made a descriptor nonblocking, so that a read fails while there is no data.</summary>
    public static bool IsNonblocking(SafeFileHandle file) =>
        !OperatingSystem.IsWindows() && fcntl(NumberOf(file), F_GETFL) is >= 0 and var flags && (flags & O_NONBLOCK) != 0;

    /// <summary>Waits until the reader of a pipe has closed it. Returns false if the system cannot report that.</summary>
    public static bool WaitUntilReaderCloses(SafeFileHandle file) => (Poll(file, 0, Timeout.Infinite) & (POLLERR | POLLHUP)) != 0;

    public static IOException LastError() => new(Marshal.GetLastPInvokeErrorMessage());

    private static short Poll(SafeFileHandle file, short events, int millis)
    {
        var request = new PollRequest { Descriptor = NumberOf(file), Events = events };
        while (poll(&request, 1, millis) < 0)
            if (Marshal.GetLastPInvokeError() != EINTR)
                throw LastError();
        return request.Result;
    }

    private static int NumberOf(SafeFileHandle file) => (int)file.DangerousGetHandle();

    private struct PollRequest
    {
        public int Descriptor;
        public short Events;
        public short Result;
    }

    [LibraryImport("libc")]
    private static partial int fcntl(int descriptor, int command);

    [LibraryImport("libc")]
    private static partial int isatty(int descriptor);

    [LibraryImport("libc")]
    private static partial nint lseek(int descriptor, nint offset, int origin);

    [LibraryImport("libc", SetLastError = true)]
    private static partial nint write(int descriptor, byte* bytes, nint count);

    [LibraryImport("libc", SetLastError = true)]
    private static partial int poll(PollRequest* requests, nuint count, int millis);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial nint GetStdHandle(int which);

    [LibraryImport("kernel32")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int GetConsoleMode(SafeFileHandle console, out int mode);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int WriteFile(SafeFileHandle file, byte* bytes, int count, out int written, nint overlapped);
}
