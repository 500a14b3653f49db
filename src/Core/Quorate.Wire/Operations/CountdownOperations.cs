using System.Buffers.Binary;

namespace Quorate.Wire;

/// <summary>The operations that countdowns support in addition to <see cref="DataOperation"/>.</summary>
internal enum CountdownOperation : byte
{
    /// <summary>
    /// Decrements the count, but not below 0. After the fence mark: Int64 initial count, used if the countdown is new. Answer: Done, Int64
    /// remaining count.
    /// </summary>
    Signal = 6,

    /// <summary>Sets the count. After the fence mark: Int64 new count. Answer as for Signal.</summary>
    Reset = 7,
}

/// <summary>The only row of a countdown, under the empty key: Int64 remaining count; Int64 version at which it last reached 0.</summary>
internal readonly record struct CountdownRow(long Left, long ZeroAt)
{
    public const int Bytes = 16;

    /// <summary>A value that is too short reads as zeros.</summary>
    public static CountdownRow Read(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        return new(Math.Max(r.Int64(), 0), r.Int64());
    }

    public void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into, Left);
        BinaryPrimitives.WriteInt64LittleEndian(into[sizeof(long)..], ZeroAt);
    }
}
