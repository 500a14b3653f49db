using System.Buffers.Binary;
using Quorate.Wire;

namespace Quorate.Primitives;

/// <summary>
/// Encodes the keys of the row store. A primitive's key is its kind, its name, a zero byte and the key within it, so each primitive is one
/// contiguous range and names are ordered (a name contains no zero). Internal rows begin with a zero. Numbers in keys are big-endian.
/// </summary>
internal static class RowKeys
{
    /// <summary>The size limit of a key within a primitive.</summary>
    public const int MaxKeyBytes = 4 * 1024;

    /// <summary>Bytes of the longest key below <see cref="Locks"/>: a tag, and the kind, name, zero and key of the locked row.</summary>
    public const int MaxLockKeyBytes = 1 + 1 + PrimitiveRequest.MaxNameBytes + 1 + MaxKeyBytes;

    private const byte Internal = 0;
    private const byte Used = 0;
    private const byte Due = 1;
    private const byte Session = 2;
    private const byte Fence = 3;
    private const byte Time = 4;
    private const byte Lock = 5;
    private const byte Reservation = 9;
    private const byte Recovery = 16;
    private const byte Family = 17;
    private const byte ItemId = 24;

    /// <summary>Marks the row store as used and is never deleted. Its value is empty, or one byte: the <see cref="RulesLevel"/>.</summary>
    public static ReadOnlySpan<byte> WasUsed => [Internal, Used];

    public static ReadOnlySpan<byte> RunningTime => [Internal, Time];

    /// <summary>Gets the key of the row that holds the epoch of the last recovery. A state that was never recovered has none.</summary>
    public static ReadOnlySpan<byte> RecoveredEpoch => [Internal, Recovery];

    /// <summary>Gets the key of the row that holds the last id of a queue item that exceeded its version (primitives.md §9).</summary>
    public static ReadOnlySpan<byte> LastItemId => [Internal, ItemId];

    /// <summary>Gets the prefix of the rows that hold fence marks.</summary>
    public static ReadOnlySpan<byte> Fences => [Internal, Fence];

    /// <summary>Gets the prefix of the rows that record the locks of prepared transactions.</summary>
    public static ReadOnlySpan<byte> Locks => [Internal, Lock];

    /// <summary>Gets the prefix of the rows that order contending transactions.</summary>
    public static ReadOnlySpan<byte> Reservations => [Internal, Reservation];

    private const byte CounterMapFamily = 21;
    private const byte BoundedMap = 48;

    /// <summary>Gets the prefix of the eviction records of maps with a size limit.</summary>
    public static ReadOnlySpan<byte> BoundedMaps => [Internal, BoundedMap];

    private const byte Interest = 34;

    /// <summary>Gets the prefix of the rows of interests (watches.md §2). The id of a primitive follows.</summary>
    public static ReadOnlySpan<byte> Interests => [Internal, Interest];

    private const byte Branches = 35;

    /// <summary>Gets the key of the row that holds the partition's lineage (watches.md §6).</summary>
    public static ReadOnlySpan<byte> Lineage => [Internal, Branches];

    private const byte Purge = 36;

    /// <summary>Gets the key of the row that holds the id of the primitive whose changes were purged last (watches.md §3).</summary>
    public static ReadOnlySpan<byte> LastPurge => [Internal, Purge];

    public static bool IsLastPurge(ReadOnlySpan<byte> key) => key is [Internal, Purge];

    /// <summary>Gets the part of the memory budget in which a row is listed.</summary>
    public static MemoryPart PartOf(ReadOnlySpan<byte> key) =>
        key switch
        {
            [Internal, Session, ..] => MemoryPart.Sessions,
            [Internal, Fence, ..] => MemoryPart.FenceMarks,
            [Internal, Interest, ..] => MemoryPart.WatchInterests,
            [Internal, Lock or Reservation, ..] or [(byte)PrimitiveKind.Transaction, ..] => MemoryPart.Transactions,
            [Internal or (byte)PrimitiveKind.Groups or (byte)PrimitiveKind.Sessions, ..] => MemoryPart.OtherRecords,
            _ => MemoryPart.Primitives,
        };

    public static bool IsLineage(ReadOnlySpan<byte> key) => key is [Internal, Branches];

    public static bool IsInterest(ReadOnlySpan<byte> key) => key is [Internal, Interest, ..] && key.Length == 2 + sizeof(ulong);

    /// <summary>Gets the prefix of the rows that record the key families of maps, or of counter maps.</summary>
    public static ReadOnlySpan<byte> FamiliesOf(PrimitiveKind kind) =>
        kind == PrimitiveKind.CounterMap ? [Internal, CounterMapFamily] : [Internal, Family];

    public static bool IsLock(ReadOnlySpan<byte> key) => key is [Internal, Lock, ..];

    public static bool IsMapHistory(ReadOnlySpan<byte> key) => key is [(byte)PrimitiveKind.MapHistory, ..];

    public static bool IsWasUsed(ReadOnlySpan<byte> key) => key is [Internal, Used];

    public static bool IsRunningTime(ReadOnlySpan<byte> key) => key is [Internal, Time];

    public static bool IsName(ReadOnlySpan<byte> name) =>
        name.Length is > 0 and <= PrimitiveRequest.MaxNameBytes && !name.Contains((byte)0);

    /// <summary>Writes a key that consists of a tag and a number, and returns <paramref name="into"/>.</summary>
    public static Span<byte> Tagged(Span<byte> into, byte tag, long number)
    {
        into[0] = tag;
        BinaryPrimitives.WriteInt64BigEndian(into[1..], number);
        return into;
    }

    /// <summary>Writes a key that consists of a tag, a session and a number, and returns <paramref name="into"/>.</summary>
    public static Span<byte> Tagged(Span<byte> into, byte tag, long session, long number)
    {
        BinaryPrimitives.WriteInt64BigEndian(into[9..], number);
        return Tagged(into, tag, session);
    }

    /// <summary>Writes the prefix that all keys of a primitive share.</summary>
    public static void WriteScope(ByteWriter into, PrimitiveKind kind, ReadOnlySpan<byte> name)
    {
        into.Byte((byte)kind);
        into.Bytes(name);
        into.Byte(0);
    }

    /// <summary>Gets the prefix that a key shares with all keys of its primitive. It is empty for an internal row.</summary>
    public static ReadOnlySpan<byte> ScopeOf(ReadOnlySpan<byte> full) =>
        full is [Internal, ..] ? default : full[..(full.IndexOf((byte)0) + 1)];

    /// <summary>Splits a primitive's key into its parts. Returns false for an internal row.</summary>
    public static bool TrySplit(ReadOnlySpan<byte> full, out PrimitiveKind kind, out ReadOnlySpan<byte> name, out ReadOnlySpan<byte> key)
    {
        kind = full.IsEmpty ? default : (PrimitiveKind)full[0];
        name = key = default;
        if (kind == default)
            return false;
        int end = full[1..].IndexOf((byte)0);
        if (end < 0)
            return false;
        name = full.Slice(1, end);
        key = full[(end + 2)..];
        return true;
    }

    /// <summary>Gets the prefix of the due list.</summary>
    public static ReadOnlySpan<byte> FirstDue => [Internal, Due];

    /// <summary>Writes the key of a due list entry: the version at which it was queued, and the key of the row that ended.</summary>
    public static void WriteDue(ByteWriter into, long version, ReadOnlySpan<byte> full)
    {
        into.Bytes(FirstDue);
        into.Int64Big(version);
        into.Bytes(full);
    }

    public static bool IsDue(ReadOnlySpan<byte> key) => key.Length > DueHeader && key is [Internal, Due, ..];

    /// <summary>Returns the original key of a row on the due list.</summary>
    public static ReadOnlySpan<byte> OfDue(ReadOnlySpan<byte> due) => due[DueHeader..];

    private const int DueHeader = 2 + 8;

    /// <summary>The key size of a session's row, which holds the number of its last command that took effect.</summary>
    public const int SessionBytes = 2 + 8;

    /// <summary>The key size of a kept response: the session's key, then the command's number.</summary>
    public const int AnswerBytes = SessionBytes + 8;

    public static void WriteSession(Span<byte> into, long session)
    {
        into[0] = Internal;
        into[1] = Session;
        BinaryPrimitives.WriteInt64BigEndian(into[2..], session);
    }

    public static void WriteAnswer(Span<byte> into, long session, long number)
    {
        WriteSession(into, session);
        BinaryPrimitives.WriteInt64BigEndian(into[SessionBytes..], number);
    }

    public static bool IsAnswer(ReadOnlySpan<byte> key) => key.Length == AnswerBytes && key[0] == Internal && key[1] == Session;

    public static long SessionOf(ReadOnlySpan<byte> answer) => BinaryPrimitives.ReadInt64BigEndian(answer[2..]);

    public static long NumberOf(ReadOnlySpan<byte> answer) => BinaryPrimitives.ReadInt64BigEndian(answer[SessionBytes..]);
}
