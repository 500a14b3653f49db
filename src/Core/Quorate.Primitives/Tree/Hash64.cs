using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>
/// A platform-independent 64-bit hash that consumes 16 bytes per folded multiplication. It is used for indexes and digests, and does not
/// resist deliberate collisions.
/// </summary>
internal static class Hash64
{
    private const ulong K0 = 0xA0761D6478BD642F;
    private const ulong K1 = 0xE7037ED1A0B428DB;
    private const ulong K2 = 0x8EBC6AF09C88C6E3;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)] // large data is hashed before tiered compilation would optimize it
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong seed)
    {
        ulong h = Fold(seed ^ K0, (ulong)bytes.Length ^ K1);
        ulong b = Tail(bytes);
        while (bytes.Length >= 16)
        {
            h = Fold(BinaryPrimitives.ReadUInt64LittleEndian(bytes) ^ h, BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]) ^ K1);
            bytes = bytes[16..];
        }
        ulong a = bytes.Length >= 8 ? BinaryPrimitives.ReadUInt64LittleEndian(bytes) : 0;
        return Fold(a ^ h ^ K2, b ^ K1 ^ (h >> 29));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong Mix(ulong h, ulong value) => Fold(h ^ K0 ^ (value << 32 | value >> 32), value ^ K1) + h * K2;

    /// <summary>Reads the bytes after the last multiple of eight as a little-endian number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Tail(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length >= 8)
            return BinaryPrimitives.ReadUInt64LittleEndian(bytes[^8..]) >> 8 >> (56 - 8 * (bytes.Length & 7));
        ulong tail = 0;
        for (int i = 0; i < bytes.Length; i++)
            tail |= (ulong)bytes[i] << (8 * i);
        return tail;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Fold(ulong a, ulong b) => Math.BigMul(a, b, out _) ^ (a * b); // BigMul returns the low half through memory
}
