using System.Runtime.CompilerServices;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>A row in memory. Its key and value are in slabs, so it has no references for the garbage collector to scan.</summary>
internal struct StoredRow : IHashed
{
    /// <summary>The hash of the key, which indexes the row and seeds its fingerprint.</summary>
    public ulong Hash;

    /// <summary>The owner of a row whose session ended while it was locked. The row is deleted when the locking transaction ends.</summary>
    public const long Orphaned = -1;

    readonly ulong IHashed.Hash => Hash;

    // The versions at which the row was last changed and created.
    public long Version;
    public long Created;

    /// <summary>The session whose end deletes the row, or 0 for none.</summary>
    public long Owner;

    // The running time at which the row expires, and its time to live. Both are 0 if it never expires.
    public long ExpiresAt;
    public long Ttl;
    public uint Key;
    public uint Value;
    public int ValueLength;
    private uint _keyLengthAndMarks; // one word for both: a row fills 64 bytes

    public int KeyLength
    {
        readonly get => (int)(_keyLengthAndMarks >> 8);
        set => _keyLengthAndMarks = (uint)value << 8 | (byte)_keyLengthAndMarks;
    }

    public RowFlags Flags
    {
        readonly get => (RowFlags)_keyLengthAndMarks;
        set => _keyLengthAndMarks = _keyLengthAndMarks & ~0xffu | (byte)value;
    }

    /// <summary>The next free slot, if this slot is free. It shares its storage with the key.</summary>
    public int Next
    {
        readonly get => (int)Key;
        set => Key = (uint)value;
    }

    /// <summary>The previous free slot, where the slot holds no row. It has no meaning in the first free slot.</summary>
    public int Previous
    {
        readonly get => (int)Value;
        set => Value = (uint)value;
    }
}

/// <summary>The flags of a stored row.</summary>
[Flags]
internal enum RowFlags : byte
{
    None = 0,

    /// <summary>The slot holds a row.</summary>
    InUse = 1,

    /// <summary>The primitive is notified through the due list when the row's session ends or the row expires.</summary>
    NotifiesOnEnd = 2,

    /// <summary>The row's deletion is pending.</summary>
    Deleted = 4,

    /// <summary>In a snapshot, the row's expiry follows.</summary>
    HasExpiry = 8,

    /// <summary>A pending row has no value of its own, because it keeps that of the applied row.</summary>
    HasAppliedValue = 16,
}

/// <summary>A row as a function or a reader sees it. Its spans are valid until the function returns.</summary>
internal readonly ref struct Row
{
    /// <summary>Gets the key within the primitive.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>Gets the version of the last change. Versions increase and are never reused.</summary>
    public long Version { get; init; }

    /// <summary>Gets the version at which the row was created.</summary>
    public long Created { get; init; }

    /// <summary>The session whose end deletes the row, or 0 for none.</summary>
    public long Owner { get; init; }

    /// <summary>Gets whether this is a placeholder for a locked key, from which on nothing can be read yet.</summary>
    public bool IsLocked { get; init; }

    /// <summary>Gets the time to live since the last write or renewal, or 0 for none.</summary>
    public long TtlMillis { get; init; }

    /// <summary>Gets the running time at which the row expires, or 0 if it does not.</summary>
    public long ExpiresAt { get; init; }
}

/// <summary>The running time at which a row expires, and the time to live that was set.</summary>
internal readonly record struct RowExpiry(long AtMillis, long TtlMillis);

/// <summary>Selects the primary sort key of an order. Rows in the same group are ordered by key.</summary>
internal interface IRowGroup
{
    static abstract long Of(in StoredRow row);
}

/// <summary>Orders rows by key alone.</summary>
internal readonly struct AllRows : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in StoredRow row) => 0;
}

/// <summary>Orders rows by owning session.</summary>
internal readonly struct RowsByOwner : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in StoredRow row) => row.Owner;
}

/// <summary>Orders rows by expiry.</summary>
internal readonly struct RowsByExpiry : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in StoredRow row) => row.ExpiresAt;
}

/// <summary>Orders rows by the bucket of their key hash.</summary>
internal readonly struct RowsByBucket : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in StoredRow row) => RowStore.BucketOf(row.Hash);
}
