using Quorate.Wire.Platform;

namespace Quorate.Client;

/// <summary>
/// Memory that is released when the heap is full. Reporting a loss needs none, but the work that stops does: canceling a task allocates, and
/// a task whose cancellation has failed never completes.
/// </summary>
internal static class MemoryReserve
{
    private const int Blocks = 32;

    /// <summary>Stays out of the large object heap, whose free space small objects cannot use.</summary>
    private const int BlockBytes = 32 * 1024;

    private const long ReleasedMicros = 5_000_000;

    private static readonly byte[]?[] s_blocks = new byte[Blocks][];
    private static long s_refillAt;

    public static void Release()
    {
        lock (s_blocks)
        {
            s_refillAt = BootClock.Micros() + ReleasedMicros;
            if (s_blocks[0] is null)
                return;
            Array.Clear(s_blocks);
        }
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true); // no other mode makes it usable
    }

    /// <summary>Takes the memory again if it was released long enough ago, and if at least as much remains for the application.</summary>
    public static void Refill(long now)
    {
        if (now < Volatile.Read(ref s_refillAt))
            return;
        try
        {
            byte[][] taken = new byte[2 * Blocks][];
            for (int i = 0; i < taken.Length; i++)
                taken[i] = GC.AllocateUninitializedArray<byte>(BlockBytes);
            lock (s_blocks)
            {
                if (now < s_refillAt)
                    return;
                Array.Copy(taken, s_blocks, Blocks);
                s_refillAt = Instant.Never;
            }
            GrantWork.AbandonInterrupted();
        }
        catch (OutOfMemoryException)
        {
            Release();
        }
    }
}
