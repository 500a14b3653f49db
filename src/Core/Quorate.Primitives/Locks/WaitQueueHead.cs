using System.Buffers.Binary;

namespace Quorate.Primitives.Locks;

/// <summary>
/// The counters of a wait queue, stored under the empty key so that no command has to scan the queue. The row is deleted with the last
/// entry. Entries of ended sessions count until the queue is notified.
/// </summary>
internal record struct WaitQueueHead
{
    public const int MaxBytes = 56;
    private const int CounterBytes = 40;

    /// <summary>The maximum total weight of the holders. For a semaphore, the most recently specified number of permits.</summary>
    public long Capacity;

    /// <summary>The total weight of the holders. It never exceeds the capacity at the time of the last grant.</summary>
    public long Held;

    // The number of holders and of waiters.
    public long Holders;
    public long Waiting;

    /// <summary>The version that separates holders, which arrived earlier, from waiters.</summary>
    public long FirstWaiting;

    /// <summary>The entry that an election grants next, if it still waits by then. It is stored only while it is set.</summary>
    public (long Session, long Number) Successor;

    public readonly bool IsEmpty => Holders == 0 && Waiting == 0;

    public static WaitQueueHead Read(ReadOnlySpan<byte> value)
    {
        var r = new ByteReader(value);
        return new WaitQueueHead
        {
            Capacity = r.Int64(),
            Held = r.Int64(),
            Holders = r.Int64(),
            Waiting = r.Int64(),
            FirstWaiting = r.Int64(),
            Successor = r.AtEnd ? default : (r.Int64(), r.Int64()),
        };
    }

    /// <summary>Encodes the head, and returns the part of the buffer that it takes.</summary>
    public readonly Span<byte> Write(Span<byte> into)
    {
        BinaryPrimitives.WriteInt64LittleEndian(into, Capacity);
        BinaryPrimitives.WriteInt64LittleEndian(into[8..], Held);
        BinaryPrimitives.WriteInt64LittleEndian(into[16..], Holders);
        BinaryPrimitives.WriteInt64LittleEndian(into[24..], Waiting);
        BinaryPrimitives.WriteInt64LittleEndian(into[32..], FirstWaiting);
        if (Successor == default)
            return into[..CounterBytes];
        BinaryPrimitives.WriteInt64LittleEndian(into[40..], Successor.Session);
        BinaryPrimitives.WriteInt64LittleEndian(into[48..], Successor.Number);
        return into[..MaxBytes];
    }
}

/// <summary>
/// Encodes the keys of a wait queue. The head has the empty key. An entry's key is its session and the number of its Join command. Each
/// entry also has a position row, keyed by its arrival version, whose value is the entry's key; these rows order the queue.
/// </summary>
internal static class WaitQueueKeys
{
    public const int EntryBytes = 1 + 8 + 8;
    public const int PositionBytes = 1 + 8;
    private const byte Entry = 1;
    private const byte Position = 2;

    /// <summary>The key of position 0, which precedes all arrivals. Only a <see cref="Wire.EntryFlags.Promoted"/> leader has it.</summary>
    public static ReadOnlySpan<byte> FirstPosition => [Position, 0, 0, 0, 0, 0, 0, 0, 0];

    public static void WriteEntry(Span<byte> into, long session, long number) => RowKeys.Tagged(into, Entry, session, number);

    public static (long Session, long Number) NameOf(ReadOnlySpan<byte> entryKey) =>
        (BinaryPrimitives.ReadInt64BigEndian(entryKey[1..]), BinaryPrimitives.ReadInt64BigEndian(entryKey[9..]));

    public static void WritePosition(Span<byte> into, long came) => RowKeys.Tagged(into, Position, came);

    public static long PositionOf(ReadOnlySpan<byte> key) => BinaryPrimitives.ReadInt64BigEndian(key[1..]);
}
