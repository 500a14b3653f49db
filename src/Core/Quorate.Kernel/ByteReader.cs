using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quorate.Kernel;

/// <summary>
/// Reads little-endian fields from a span. Failure is sticky: after a read past the end, every field reads as zero and <see cref="Failed"/>
/// stays set, so the caller checks only once, after the last field.
/// </summary>
internal ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public int Position { get; private set; }
    public bool Failed { get; private set; }

    public readonly int Remaining => _bytes.Length - Position;
    public readonly bool AtEnd => Position == _bytes.Length;
    public readonly bool Ok => !Failed;

    public void Fail() => Failed = true;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Bytes(int count)
    {
        if (Failed || (uint)count > (uint)Remaining)
        {
            Failed = true;
            return default;
        }
        var span = _bytes.Slice(Position, count);
        Position += count;
        return span;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte Byte() => Bytes(1) is { Length: 1 } s ? s[0] : (byte)0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Bool() => Byte() != 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ushort UInt16() => Bytes(2) is { Length: 2 } s ? BinaryPrimitives.ReadUInt16LittleEndian(s) : (ushort)0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Int32() => Bytes(4) is { Length: 4 } s ? BinaryPrimitives.ReadInt32LittleEndian(s) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public uint UInt32() => Bytes(4) is { Length: 4 } s ? BinaryPrimitives.ReadUInt32LittleEndian(s) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Int64() => Bytes(8) is { Length: 8 } s ? BinaryPrimitives.ReadInt64LittleEndian(s) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong UInt64() => Bytes(8) is { Length: 8 } s ? BinaryPrimitives.ReadUInt64LittleEndian(s) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> Sized() => Bytes(Int32());

    public string Text() => System.Text.Encoding.UTF8.GetString(Sized());

    /// <summary>
    /// Reads an item count, and fails if the remaining bytes cannot hold that many items. This keeps untrusted input from sizing an
    /// allocation.
    /// </summary>
    public int Count(int minBytesEach)
    {
        int n = Int32();
        if (n < 0 || (long)n * minBytesEach > Remaining)
        {
            Failed = true;
            return 0;
        }
        return n;
    }
}
