using System.Buffers.Binary;

namespace Quorate.Primitives.Locks;

/// <summary>
/// What a line knows of itself, in a row of its own (the empty key), so that nobody walks along the line. It goes with the last entry.
/// Entries of ended sessions count until the line was told of their end.
/// </summary>
internal record struct LineHead
{
    public const int Bytes = 40;

    /// <summary>What all holders together may weigh: a semaphore's permits as somebody said them last.</summary>
    public long Capacity;

    /// <summary>What the holders weigh. Never more than the capacity was when the last of them was let in.</summary>
    public long Held;

    /// <summary>Entries that hold, and that wait.</summary>
    public long Holders, Waiting;

    /// <summary>Whoever waits came at this version or later; whoever came before it holds.</summary>
    public long FirstWaiting;

    public readonly bool IsEmpty => Holders == 0 && Waiting == 0;

    public static LineHead Read(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        return new LineHead { Capacity = r.Int64(), Held = r.Int64(), Holders = r.Int64(), Waiting = r.Int64(), FirstWaiting = r.Int64() };
    }

    public readonly void Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into, Capacity);
        BinaryPrimitives.WriteInt64LittleEndian(into[8..], Held);
        BinaryPrimitives.WriteInt64LittleEndian(into[16..], Holders);
        BinaryPrimitives.WriteInt64LittleEndian(into[24..], Waiting);
        BinaryPrimitives.WriteInt64LittleEndian(into[32..], FirstWaiting);
    }
}

/// <summary>
/// Keys within a line: the head has the empty one. An entry has its name, the session and the number of its Join. Beside each entry
/// stands its place, by the version at which it came, with the entry's key as its value: that is the order of the line.
/// </summary>
internal static class LineKeys
{
    public const int EntryBytes = 1 + 8 + 8;
    public const int PlaceBytes = 1 + 8;
    private const byte Entry = 1, Place = 2;

    /// <summary>Before every place.</summary>
    public static ReadOnlySpan<byte> FirstPlace => [Place, 0, 0, 0, 0, 0, 0, 0, 0];

    public static void WriteEntry(Span<byte> into, long session, long number)
    {
        into[0] = Entry;
        BinaryPrimitives.WriteInt64BigEndian(into[1..], session);
        BinaryPrimitives.WriteInt64BigEndian(into[9..], number);
    }

    public static (long Session, long Number) NameOf(ReadOnlySpan<byte> entryKey) =>
        (BinaryPrimitives.ReadInt64BigEndian(entryKey[1..]), BinaryPrimitives.ReadInt64BigEndian(entryKey[9..]));

    public static void WritePlace(Span<byte> into, long came)
    {
        into[0] = Place;
        BinaryPrimitives.WriteInt64BigEndian(into[1..], came);
    }

    public static long PlaceOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[1..]);
}
