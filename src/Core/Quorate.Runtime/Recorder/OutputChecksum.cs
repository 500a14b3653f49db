using System.Buffers.Binary;
using System.Numerics;

namespace Quorate.Runtime.Recorder;

/// <summary>
/// A running checksum of everything that a member sends, in order. It interleaves three CRC-32C sums, because a single one is limited by
/// instruction latency and takes three times as long.
/// </summary>
internal struct OutputChecksum
{
    public const int Bytes = 12;
    private uint _first;
    private uint _second;
    private uint _third;

    public void Add(long connection, ReadOnlySpan<byte> bytes)
    {
        uint a = BitOperations.Crc32C(_first, (ulong)connection);
        uint b = _second;
        uint c = BitOperations.Crc32C(_third, (ulong)bytes.Length);
        while (bytes.Length >= 24)
        {
            a = BitOperations.Crc32C(a, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            b = BitOperations.Crc32C(b, BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]));
            c = BitOperations.Crc32C(c, BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]));
            bytes = bytes[24..];
        }
        foreach (byte rest in bytes)
            a = BitOperations.Crc32C(a, rest);
        _first = a;
        _second = b;
        _third = c;
    }

    public readonly void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(into, _first);
        BinaryPrimitives.WriteUInt32LittleEndian(into[4..], _second);
        BinaryPrimitives.WriteUInt32LittleEndian(into[8..], _third);
    }
}
