using System.Buffers.Binary;
using System.Numerics;

namespace Quorate.Interop.Tests.BadInput;

/// <summary>
/// An entry in a member's journal: length (4), CRC-32C of the payload (4), eight bytes more, the payload. It stands at a multiple of 8.
/// </summary>
internal static class JournalRecord
{
    private const int HeadBytes = 16;

    /// <summary>The polynomial of CRC-32C: whoever adds it to a text changes five bytes and no checksum.</summary>
    private static ReadOnlySpan<byte> Unseen => [0xF1, 0x76, 0xEC, 0x05, 0x01];

    /// <summary>
    /// Changes the first bytes of the payload in which this offset lies, as a fault of the program would have written them.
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
            if (length < Unseen.Length || length > read - at - HeadBytes || at + HeadBytes + length <= offset - from)
                continue;
            var payload = bytes.AsSpan(at + HeadBytes, length);
            if (Checksum(payload) != BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(at + 4)))
                continue;
            for (int i = 0; i < Unseen.Length; i++)
                payload[i] ^= Unseen[i];
            f.Position = from + at + HeadBytes;
            f.Write(payload[..Unseen.Length]);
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
