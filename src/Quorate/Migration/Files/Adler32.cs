using System.Runtime.CompilerServices;

namespace Quorate.Migration.Files;

/// <summary>Computes the checksum of ZooKeeper's snapshots and log records (RFC 1950).</summary>
internal static class Adler32
{
    public const uint Initial = 1;

    private const uint Modulus = 65521;

    /// <summary>The most bytes that can be summed before 32 bits overflow.</summary>
    private const int BlockBytes = 5552;

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static uint Update(uint adler, ReadOnlySpan<byte> bytes)
    {
        uint low = adler & 0xffff;
        uint high = adler >> 16;
        while (!bytes.IsEmpty)
        {
            var block = bytes[..Math.Min(bytes.Length, BlockBytes)];
            foreach (byte value in block)
            {
                low += value;
                high += low;
            }
            low %= Modulus;
            high %= Modulus;
            bytes = bytes[block.Length..];
        }
        return high << 16 | low;
    }
}
