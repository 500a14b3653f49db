namespace Quorate.Client.Core;

/// <summary>Decodes a row.</summary>
internal delegate T RowReader<T>(ReadOnlySpan<byte> key, long version, ReadOnlySpan<byte> value);

/// <summary>The arguments of a <see cref="Wire.DataOperation.Read"/>. Without a byte limit, the page has at least one row.</summary>
internal readonly record struct PageRequest(KeyRange Range, bool WithValues, int MaxRows, int? MaxBytes = null)
{
    /// <summary>Pages start small and grow, so that reading only the first entry is cheap.</summary>
    public const int FirstRows = 32;

    public static int NextRows(int rows) => Math.Min(rows * 4, 2048);

    public void Write(ByteWriter into)
    {
        var range = Range.IsEmpty ? KeyRange.None : Range; // the member still checks the fence and the permissions
        into.Sized(range.First);
        into.Sized(range.End);
        into.Bool(range.IsBackwards);
        into.Bool(WithValues);
        into.Int32(MaxRows);
        if (MaxBytes is { } bytes)
            into.Int32(bytes);
    }
}
