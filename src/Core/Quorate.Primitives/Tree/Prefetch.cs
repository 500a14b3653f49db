using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Quorate.Primitives.Tree;

/// <summary>Starts loading memory into the processor's cache, so that several misses overlap. It has no effect except on x86.</summary>
internal static unsafe class Prefetch
{
    // After MaxBytes, the processor recognizes a sequential read by itself.
    private const int LineBytes = 64;
    private const int MaxBytes = 1024;

    /// <summary>Loads a struct of at most one cache line, which may straddle two.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void Struct<T>(ref T value)
        where T : unmanaged
    {
        if (!Sse.IsSupported)
            return;
        byte* start = (byte*)Unsafe.AsPointer(ref value); // a prefetch never faults, so the memory need not be pinned
        Sse.Prefetch0(start);
        Sse.Prefetch0(start + sizeof(T) - 1);
    }

    public static void Bytes(ReadOnlySpan<byte> bytes)
    {
        if (!Sse.IsSupported || bytes.IsEmpty)
            return;
        fixed (byte* start = bytes)
            for (int at = 0, end = Math.Min(bytes.Length, MaxBytes) + LineBytes - 1; at < end; at += LineBytes)
                Sse.Prefetch0(start + at);
    }
}
