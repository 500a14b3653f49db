using System.Buffers.Binary;
using System.Text;

namespace Quorate.ZooKeeper;

/// <summary>
/// Reads big-endian Jute (zookeeper.md §1.1) from a span. After a read past the end or a negative length other than -1, all reads return
/// zero and <see cref="Failed"/> stays set, so one check at the end suffices. Buffers and strings are spans of the input; <c>isNull</c>
/// distinguishes null from empty.
/// </summary>
internal ref struct JuteReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public int Position { get; private set; }
    public bool Failed { get; private set; }
    public readonly bool Ok => !Failed;
    public readonly int Remaining => _bytes.Length - Position;

    public readonly ReadOnlySpan<byte> Rest => _bytes[Position..];

    public void Fail() => Failed = true;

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

    public byte Byte() => Bytes(1) is { Length: 1 } s ? s[0] : (byte)0;

    /// <summary>Any byte but 0 is true.</summary>
    public bool Bool() => Byte() != 0;

    public int Int() => Bytes(4) is { Length: 4 } s ? BinaryPrimitives.ReadInt32BigEndian(s) : 0;

    public long Long() => Bytes(8) is { Length: 8 } s ? BinaryPrimitives.ReadInt64BigEndian(s) : 0;

    /// <summary>Reads a buffer or string without validation. A length of -1 means null.</summary>
    public ReadOnlySpan<byte> Buffer(out bool isNull)
    {
        int length = Int();
        isNull = length == -1;
        return isNull ? default : Bytes(length);
    }

    /// <summary>Reads a string. Malformed UTF-8 is replaced with U+FFFD, in a copy in <paramref name="scratch"/>.</summary>
    public ReadOnlySpan<byte> String(ByteWriter scratch, out bool isNull)
    {
        var raw = Buffer(out isNull);
        return System.Text.Unicode.Utf8.IsValid(raw) ? raw : Utf8Repair.Repaired(raw, scratch);
    }

    /// <summary>
    /// Reads a vector's count. -1 is null, and other negative counts are empty, as in Java. A count that cannot fit at <paramref
    /// name="minBytesEach"/> bytes per element fails, so no allocation depends on an unchecked number.
    /// </summary>
    public int Count(int minBytesEach, out bool isNull)
    {
        int n = Int();
        isNull = n == -1;
        if (n <= 0)
            return 0;
        if ((long)n * minBytesEach <= Remaining)
            return n;
        Failed = true;
        return 0;
    }
}

/// <summary>Replaces invalid UTF-8 in the same way as Java's decoder.</summary>
internal static class Utf8Repair
{
    private static ReadOnlySpan<byte> Replacement => "\uFFFD"u8;

    /// <summary>
    /// Appends a copy with U+FFFD for each malformed sequence to <paramref name="into"/>. The span is valid until the writer grows, so
    /// reserve space for all strings of a request first.
    /// </summary>
    public static ReadOnlySpan<byte> Repaired(ReadOnlySpan<byte> bytes, ByteWriter into)
    {
        into.Ensure(checked(bytes.Length * 3));
        int start = into.Length;
        while (!bytes.IsEmpty)
        {
            var status = Rune.DecodeFromUtf8(bytes, out _, out int consumed);
            into.Bytes(status == System.Buffers.OperationStatus.Done ? bytes[..consumed] : Replacement);
            bytes = bytes[consumed..];
        }
        return into.Written[start..];
    }
}
