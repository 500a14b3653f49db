using System.Buffers.Binary;

namespace Quorate.Wire;

/// <summary>Countdowns have all that data has (<see cref="DataOperation"/>), and these two.</summary>
internal enum CountdownOperation : byte
{
    /// <summary>
    /// After the mark: Int64 where it begins, if nobody was there before. Answer: Done, Int64 how many are left; 0 stays 0.
    /// </summary>
    Signal = 6,

    /// <summary>After the mark: Int64 how many are left from now on. Answer as for Signal.</summary>
    Reset = 7,
}

/// <summary>The only row of a countdown, whose key is empty: Int64 how many are left; Int64 the version at which it was 0 last.</summary>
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
