using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.Client;

/// <summary>
/// File descriptors that are released when the process nears its limit on Linux. The runtime needs two for a moment to start a thread, and
/// can abort the process if one of its own threads does not start (hosts.md §3).
/// </summary>
internal static unsafe partial class DescriptorReserve
{
    private const int Reserved = 16;
    private const int Sampled = 32;
    private const long CheckMicros = 10_000;

    private const int FileLimit = 7;
    private const int CloseOnExec = 0x80000;
    private const short NotOpen = 0x20;

    private static readonly int[] s_descriptors = new int[Reserved];
    private static int s_count;
    private static long s_checkAt = OperatingSystem.IsLinux() ? 0 : Instant.Never;

    /// <summary>Gets whether the process was at or near its limit at the last check.</summary>
    public static bool IsReleased { get; private set; }

    /// <summary>Releases or refills the reserve. A thread calls it when it wakes up, before it runs code that may be new to the runtime.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static void Check(long now)
    {
        if (now < Volatile.Read(ref s_checkAt))
            return;
        lock (s_descriptors)
        {
            if (s_checkAt == 0)
                Rehearse(now);
            IsReleased = IsNearLimit();
            if (!IsReleased)
                Resize(Reserved);
            else if (TryRelease() || TieringWorker.NeedsWork(now))
                TieringWorker.Wake(now);
            s_checkAt = now + CheckMicros;
        }
    }

    /// <summary>Runs the code for a shortage once, because its first run needs descriptors and time.</summary>
    private static void Rehearse(long now)
    {
        Resize(1);
        if (TryRelease())
            TieringWorker.Wake(now);
    }

    /// <summary>Releases the reserve. Returns false if it is empty, lies above a lowered limit, or is taken by another thread at once.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool TryRelease()
    {
        if (s_count == 0)
            return false;
        Resize(0);
        Resize(Reserved / 2);
        bool isFree = s_count == Reserved / 2;
        Resize(0);
        return isFree;
    }

    /// <summary>Opens or closes descriptors until the reserve has this many, or none is free.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static void Resize(int count)
    {
        while (s_count > count)
            _ = close(s_descriptors[--s_count]);
        while (s_count < count && eventfd(0, CloseOnExec) is >= 0 and var opened)
            s_descriptors[s_count++] = opened;
    }

    /// <summary>Determines whether most of the highest numbers are in use. The kernel always assigns the lowest free number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private static bool IsNearLimit()
    {
        ulong* limits = stackalloc ulong[2];
        if (getrlimit(FileLimit, limits) != 0)
            return false;
        var highest = stackalloc Polled[Sampled];
        for (int i = 0; i < Sampled; i++)
            highest[i] = new Polled { Descriptor = (int)Math.Min(*(nuint*)limits, int.MaxValue) - 1 - i };
        if (poll(highest, Sampled, 0) < 0)
            return IsReleased;
        int open = 0;
        for (int i = 0; i < Sampled; i++)
            open += highest[i].Result == NotOpen ? 0 : 1;
        return open > Sampled / 2;
    }

    [StructLayout(LayoutKind.Sequential)]
    private struct Polled
    {
        public int Descriptor;
        public short Events;
        public short Result;
    }

    [LibraryImport("libc")]
    private static partial int getrlimit(int resource, ulong* limits);

    [LibraryImport("libc")]
    private static partial int poll(Polled* descriptors, nuint count, int timeout);

    [LibraryImport("libc")]
    private static partial int eventfd(uint value, int flags);

    [LibraryImport("libc")]
    private static partial int close(int descriptor);
}
