using System.Buffers.Binary;
using Quorate.Simulation.Served;
using Quorate.Wire;

namespace Quorate.Simulation.Typed;

/// <summary>Numbers the rows that all data clients share: the entries of one map, followed by counters. All values are numbers.</summary>
internal static class DataRows
{
    /// <summary>The number of entries that disappear only when a client removes them.</summary>
    public const int Plain = 3;

    /// <summary>The number of entries that may have an owner or a time to live, and that no client removes.</summary>
    public const int Expiring = 8;

    /// <summary>The number of entries that are written under a lock, one per lock.</summary>
    public const int Guarded = ServedPlan.Locks;
    public const int Entries = Plain + Expiring + Guarded;
    public const int Counters = 2;
    public const int All = Entries + Counters;

    private static readonly byte[][] s_counters = ["c0"u8.ToArray(), "c1"u8.ToArray()];

    /// <summary>The name of the map.</summary>
    public static byte[] Map { get; } = "data"u8.ToArray();

    public static bool IsPlain(int row) => row < Plain;

    public static bool IsExpiring(int row) => row is >= Plain and < Plain + Expiring;

    public static bool IsCounter(int row) => row >= Entries;

    /// <summary>Returns the lock that guards an entry, or a negative number if there is none.</summary>
    public static int LockOf(int row) => row < Entries ? row - Plain - Expiring : -1;

    public static PrimitiveKind KindOf(int row) => IsCounter(row) ? PrimitiveKind.Counter : PrimitiveKind.Map;

    public static byte[] NameOf(int row) => IsCounter(row) ? s_counters[row - Entries] : Map;

    public static byte[] KeyOf(int row) => IsCounter(row) ? [] : [(byte)row];

    /// <summary>Returns the number of a row, or -1 if it is not one of these rows.</summary>
    public static int Find(PrimitiveKind kind, ReadOnlySpan<byte> name, ReadOnlySpan<byte> key)
    {
        if (kind == PrimitiveKind.Map)
            return key.Length == 1 && name.SequenceEqual(Map) ? key[0] : -1;
        for (int i = 0; kind == PrimitiveKind.Counter && i < Counters; i++)
            if (name.SequenceEqual(s_counters[i]))
                return Entries + i;
        return -1;
    }

    public static byte[] Bytes(long value)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        return bytes;
    }

    public static long Number(ReadOnlySpan<byte> value) => BinaryPrimitives.ReadInt64LittleEndian(value);
}
