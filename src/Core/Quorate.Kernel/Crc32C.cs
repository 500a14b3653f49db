using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Quorate.Kernel;

/// <summary>
/// Computes CRC-32C (Castagnoli), in hardware where available. Long inputs use three interleaved lanes to hide the latency of the
/// instruction.
/// </summary>
internal static class Crc32C
{
    private const int Lane = 128;
    private const int LaneWords = Lane / sizeof(ulong);

    private static readonly Vector128<ulong> s_overOne = Vector128.CreateScalar((ulong)Ahead(Lane));
    private static readonly Vector128<ulong> s_overTwo = Vector128.CreateScalar((ulong)Ahead(2 * Lane));

    public static uint Of(ReadOnlySpan<byte> bytes) => ~Continue(~0u, bytes);

    /// <summary>
    /// Continues a raw checksum. Start with all bits set, and invert the final state. It is fully optimized at the first call, because
    /// precompiled code lacks carry-less multiplication and unoptimized code is three to ten times slower, which would slow large writes on
    /// a member that has just started.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Continue(uint state, ReadOnlySpan<byte> bytes)
    {
        if (Pclmulqdq.IsSupported && Sse42.X64.IsSupported && bytes.Length >= 3 * Lane)
        {
            var overOne = s_overOne;
            var overTwo = s_overTwo;
            for (; bytes.Length >= 3 * Lane; bytes = bytes[(3 * Lane)..])
                state = ThreeLanes(state, bytes, overOne, overTwo);
        }
        while (bytes.Length >= 8)
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[8..];
        }
        if (bytes.Length >= 4)
        {
            state = BitOperations.Crc32C(state, BinaryPrimitives.ReadUInt32LittleEndian(bytes));
            bytes = bytes[4..];
        }
        foreach (byte b in bytes)
            state = BitOperations.Crc32C(state, b);
        return state;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint ThreeLanes(uint state, ReadOnlySpan<byte> bytes, Vector128<ulong> overOne, Vector128<ulong> overTwo)
    {
        ulong first = state;
        ulong second = 0;
        ulong third = 0;
        var words = MemoryMarshal.Cast<byte, ulong>(bytes[..(3 * Lane)]); // its length is constant, so the loop needs no bounds checks
        for (int i = 0; i < LaneWords; i++)
        {
            first = Sse42.X64.Crc32(first, words[i]);
            second = Sse42.X64.Crc32(second, words[LaneWords + i]);
            third = Sse42.X64.Crc32(third, words[2 * LaneWords + i]);
        }
        return (uint)(Over(first, overTwo) ^ Over(second, overOne) ^ third);
    }

    /// <summary>Advances a checksum over a fixed number of zeros. CRCs are linear, so the lanes can then be combined.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Over(ulong sum, Vector128<ulong> ahead) =>
        Sse42.X64.Crc32(0, Pclmulqdq.CarrylessMultiply(Vector128.CreateScalar(sum), ahead, 0).ToScalar());

    /// <summary>
    /// Computes x^(8n - 33) modulo the polynomial, bit-reflected. The 33 compensates for the instruction's multiplication by x^32, and for
    /// the one-bit shift of a reflected product.
    /// </summary>
    private static uint Ahead(int bytes)
    {
        uint power = 1u << 31;
        for (int i = 0; i < 8 * bytes - 33; i++)
            power = (power >> 1) ^ ((power & 1) * 0x82F63B78);
        return power;
    }
}
