using System.Runtime.InteropServices;

namespace Quorate.Transport.Sockets;

/// <summary>The Linux system calls of the event loop. All arguments are blittable, so no marshaling is needed.</summary>
internal static unsafe partial class Libc
{
    public const int EINTR = 4,
        EAGAIN = 11,
        ENOMEM = 12,
        EMFILE = 24,
        ENFILE = 23,
        ENOBUFS = 105,
        EINPROGRESS = 115;
    public const uint EPOLLIN = 1,
        EPOLLOUT = 4,
        EPOLLERR = 8,
        EPOLLHUP = 16;
    public const int EPOLL_CTL_ADD = 1,
        EPOLL_CTL_DEL = 2,
        EPOLL_CTL_MOD = 3,
        EPOLL_CLOEXEC = 0x80000;
    public const int SOCK_STREAM = 1,
        SOCK_NONBLOCK = 0x800,
        SOCK_CLOEXEC = 0x80000,
        AF_INET = 2,
        AF_INET6 = 10;
    public const int SOL_SOCKET = 1,
        SO_ERROR = 4,
        IPPROTO_TCP = 6,
        TCP_NODELAY = 1,
        TCP_NOTSENT_LOWAT = 25;
    public const int MSG_PEEK = 2,
        MSG_DONTWAIT = 0x40,
        MSG_NOSIGNAL = 0x4000,
        SHUT_WR = 1;
    public const int EFD_NONBLOCK = 0x800,
        EFD_CLOEXEC = 0x80000;
    public const int CLOCK_BOOTTIME = 7,
        CLOCK_THREAD_CPUTIME_ID = 3;

    [StructLayout(LayoutKind.Sequential)]
    public struct Timespec
    {
        public nint Seconds,
            Nanos;
    }

    [LibraryImport("libc", SetLastError = true)]
    public static partial int epoll_create1(int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int epoll_ctl(int epoll, int operation, int descriptor, byte* interest);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int epoll_wait(int epoll, byte* events, int max, int timeoutMillis);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint recv(int descriptor, byte* into, nint count, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint send(int descriptor, byte* from, nint count, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint read(int descriptor, byte* into, nint count);

    [LibraryImport("libc", SetLastError = true)]
    public static partial nint write(int descriptor, byte* from, nint count);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int eventfd(uint initial, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int socket(int family, int type, int protocol);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int connect(int descriptor, byte* address, int length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int accept4(int listener, byte* address, int* length, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int setsockopt(int descriptor, int level, int option, int* value, int length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int getsockopt(int descriptor, int level, int option, int* value, int* length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int shutdown(int descriptor, int how);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int close(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int clock_gettime(int clock, Timespec* into);

    /// <summary>Gets libc's message for an error number.</summary>
    public static string Error(int number) => Marshal.GetPInvokeErrorMessage(number);

    public static void SetOption(int descriptor, int level, int option, int value) =>
        setsockopt(descriptor, level, option, &value, sizeof(int));
}

/// <summary>A file descriptor that is closed exactly once.</summary>
internal sealed class Descriptor : SafeHandle
{
    public Descriptor(int number)
        : base(-1, true) => SetHandle(number);

    public override bool IsInvalid => handle < 0;

    /// <summary>Gets the raw descriptor. The caller must keep this object alive while using it.</summary>
    public int Number => (int)handle;

    protected override bool ReleaseHandle() => Libc.close((int)handle) == 0;
}
