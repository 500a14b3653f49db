using System.Runtime.CompilerServices;
using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>A row as it is kept: what has a length lies in slabs. No references, so that the collector never looks inside.</summary>
internal struct SpaceRow : IHashed
{
    /// <summary>Of the key: it finds the row, and begins its print.</summary>
    public ulong Hash;

    /// <summary>
    /// An owner that is no session: the row's session ended while a transaction had the row in hand, with whose end it goes.
    /// </summary>
    public const long Left = -1;

    readonly ulong IHashed.Hash => Hash;

    /// <summary>The transaction that changed it last, and the one that made it.</summary>
    public long Version, Created;

    /// <summary>The session with whose end it goes; 0: nobody's.</summary>
    public long Owner;

    /// <summary>The running time at which it goes, and how long it lived when that began; 0: for ever.</summary>
    public long Ends, Life;
    public uint Key, Value;
    public int ValueLength;
    private uint _keyLengthAndMarks; // one word for both: a row fills 64 bytes

    public int KeyLength
    {
        readonly get => (int)(_keyLengthAndMarks >> 8);
        set => _keyLengthAndMarks = (uint)value << 8 | (byte)_keyLengthAndMarks;
    }

    public RowMarks Marks
    {
        readonly get => (RowMarks)_keyLengthAndMarks;
        set => _keyLengthAndMarks = _keyLengthAndMarks & ~0xffu | (byte)value;
    }

    /// <summary>The next free one, where the slot holds no row: then it has no key.</summary>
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

[Flags]
internal enum RowMarks : byte
{
    None = 0,

    /// <summary>The slot holds a row.</summary>
    Taken = 1,

    /// <summary>When its owner's session ends its primitive is told: the row goes to the due list.</summary>
    TellsEnd = 2,

    /// <summary>Among pending changes: the row will be gone.</summary>
    Gone = 4,

    /// <summary>Where rows are written: its end follows.</summary>
    HasEnd = 8,
}

/// <summary>A row as a function or a reader sees it. Its bytes hold until the function returns.</summary>
internal readonly ref struct Row
{
    /// <summary>Within its primitive.</summary>
    public ReadOnlySpan<byte> Key { get; init; }

    public ReadOnlySpan<byte> Value { get; init; }

    /// <summary>The version that changed it last. Versions only grow and none comes twice.</summary>
    public long Version { get; init; }

    /// <summary>The version that made it.</summary>
    public long Created { get; init; }

    /// <summary>The session with whose end it goes; 0: nobody's.</summary>
    public long Owner { get; init; }

    /// <summary>
    /// In place of a row whose key begins here: some transaction has this one in hand, and from here on nothing is known before it ends.
    /// </summary>
    public bool IsLocked { get; init; }

    /// <summary>How long it lives after it was put, or its life began anew; 0: for ever.</summary>
    public long LifeMillis { get; init; }
}

/// <summary>When a row goes by itself.</summary>
/// <param name="AtMillis">In running time.</param>
/// <param name="LifeMillis">How long that was when it began.</param>
internal readonly record struct RowEnd(long AtMillis, long LifeMillis);

/// <summary>By what rows are grouped before their keys order them.</summary>
internal interface IRowGroup
{
    static abstract long Of(in SpaceRow row);
}

internal readonly struct AllRows : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in SpaceRow row) => 0;
}

internal readonly struct RowsByOwner : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in SpaceRow row) => row.Owner;
}

internal readonly struct RowsByEnd : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in SpaceRow row) => row.Ends;
}

internal readonly struct RowsByBucket : IRowGroup
{
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static long Of(in SpaceRow row) => RowSpace.BucketOf(row.Hash);
}
