using System.Buffers.Binary;
using System.Numerics;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// Edits an entry of a member's journal. An entry starts at a multiple of 8, and consists of its length (4 bytes), the CRC-32C of its
/// payload (4), eight further bytes, and the payload.
/// </summary>
internal static class JournalRecord
{
    private const int HeadBytes = 16;

    /// <summary>Gets the polynomial of CRC-32C. Combining it with a payload by XOR changes five bytes, but not the checksum.</summary>
    private static ReadOnlySpan<byte> Polynomial => [0xF1, 0x76, 0xEC, 0x05, 0x01];

    /// <summary>
    /// Changes the first bytes of the payload that contains the offset and keeps its checksum valid, as a software bug would.
    /// </summary>
    public static bool TryChangeUnseen(string file, long offset)
    {
        using var f = new FileStream(file, FileMode.Open, FileAccess.ReadWrite);
        long from = Math.Max(0, (offset - 4096) & -8);
        byte[] bytes = new byte[8192];
        f.Position = from;
        int read = f.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
        for (int at = (int)((offset & -8) - from); at >= 0; at -= 8)
        {
            int length = BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(at));
            if (length < Polynomial.Length || length > read - at - HeadBytes || at + HeadBytes + length <= offset - from)
                continue;
            var payload = bytes.AsSpan(at + HeadBytes, length);
            if (Checksum(payload) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(at + 4)))
                continue;
            for (int i = 0; i < Polynomial.Length; i++)
                payload[i] ^= Polynomial[i];
            f.Position = from + at + HeadBytes;
            f.Write(payload[..Polynomial.Length]);
            return true;
        }
        return false;
    }

    private static uint Checksum(ReadOnlySpan<byte> bytes)
    {
        uint state = ~0u;
        foreach (byte b in bytes)
            state = BitOperations.Crc32C(state, b);
        return ~state;
    }
}
