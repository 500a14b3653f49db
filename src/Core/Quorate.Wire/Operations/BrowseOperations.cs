namespace Quorate.Wire;

/// <summary>The arguments of <see cref="DataOperation.Browse"/>, in the order in which they are sent.</summary>
/// <param name="First">The lowest key.</param>
/// <param name="End">The exclusive end key, which is empty for no end.</param>
/// <param name="Contains">The bytes that a key must contain.</param>
/// <param name="MaxRows">The maximum number of rows to return.</param>
/// <param name="Work">The work after which the scan ends. Each visited row counts as its key's length plus <see cref="RowWork"/>.</param>
/// <param name="ValueBytes">The length to which values are truncated.</param>
internal readonly record struct BrowseQuery(byte[] First, byte[] End, byte[] Contains, int MaxRows, int Work, int ValueBytes)
{
    /// <summary>The limit of <see cref="Work"/>, which takes about a millisecond.</summary>
    public const int MaxWork = 1024 * 1024;

    public const int RowWork = 40;
    public const int MaxContainsBytes = 256;

    public bool IsValid => this is { MaxRows: > 0, Work: > 0 and <= MaxWork, ValueBytes: >= 0, Contains.Length: <= MaxContainsBytes };

    public void Write(ByteWriter into)
    {
        into.Sized(First);
        into.Sized(End);
        into.Sized(Contains);
        into.Int32(MaxRows);
        into.Int32(Work);
        into.Int32(ValueBytes);
    }

    public static BrowseQuery Read(ref ByteReader r) =>
        new(r.Sized().ToArray(), r.Sized().ToArray(), r.Sized().ToArray(), r.Int32(), r.Int32(), r.Int32());
}

/// <summary>One row in the answer to <see cref="DataOperation.Browse"/>, with its fields in the order in which they are sent.</summary>
/// <param name="Value">The value, which may be truncated.</param>
/// <param name="Size">The length of the whole value.</param>
/// <param name="TtlMillis">The time to live that a write restarts, or 0 for none.</param>
/// <param name="IsOwned">Whether the row ends with a session.</param>
internal sealed record BrowsedRow(byte[] Key, byte[] Value, int Size, long Version, long TtlMillis, long RemainingMillis, bool IsOwned)
{
    /// <summary>The encoded size of a row without its key and value.</summary>
    public const int FixedBytes = 3 * sizeof(int) + 3 * sizeof(long) + 1;

    public void Write(ByteWriter into)
    {
        into.Sized(Key);
        into.Sized(Value);
        into.Int32(Size);
        into.Int64(Version);
        into.Int64(TtlMillis);
        into.Int64(RemainingMillis);
        into.Bool(IsOwned);
    }

    public static BrowsedRow Read(ref ByteReader r) =>
        new(r.Sized().ToArray(), r.Sized().ToArray(), r.Int32(), r.Int64(), r.Int64(), r.Int64(), r.Bool());
}
