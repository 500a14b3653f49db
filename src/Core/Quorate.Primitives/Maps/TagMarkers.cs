using System.Buffers.Binary;

namespace Quorate.Primitives.Maps;

/// <summary>
/// The state of the markers with which HybridCache invalidates tags in one map with a size limit (primitives.md §17). A marker's value
/// ends with the time of the invalidation, and a missing marker means that the tag was never invalidated.
/// </summary>
internal ref struct TagMarkers
{
    /// <summary>The size of the markers that writes with a limit have added and not evicted.</summary>
    public long Bytes;

    /// <summary>The key after which the next sample of markers begins.</summary>
    public ReadOnlySpan<byte> Cursor;

    /// <summary>The value of the evicted marker with the latest time, which stands in for every missing one. It may be empty.</summary>
    public ReadOnlySpan<byte> Floor;

    /// <summary>Longer values are not those of HybridCache, and would let the record grow beyond the limit.</summary>
    private const int MaxValueBytes = 64;

    public static ReadOnlySpan<byte> Prefix => "__MSFT_HCT__"u8;

    /// <summary>Gets the first key after all markers.</summary>
    public static ReadOnlySpan<byte> End => "__MSFT_HCT_`"u8;

    public static bool IsMarker(ReadOnlySpan<byte> key) => key.StartsWith(Prefix);

    /// <summary>Gets the key of a map's record. No name contains a zero.</summary>
    public static byte[] RecordKeyOf(Rows map) => [.. map.Name, 0];

    public static TagMarkers Read(ReadOnlySpan<byte> record)
    {
        var r = new ByteReader(record);
        return new()
        {
            Bytes = r.Int64(),
            Cursor = r.Sized(),
            Floor = r.Sized(),
        };
    }

    public readonly void Write(ByteWriter into)
    {
        into.Int64(Bytes);
        into.Sized(Cursor);
        into.Sized(Floor);
    }

    public void OnEvicted(ReadOnlySpan<byte> value, long size)
    {
        Bytes = Math.Max(0, Bytes - size);
        bool isLatest = TimeOf(value) > TimeOf(Floor);
        Mutants.Swap(Mutant.EvictedTagForgotten, ref isLatest, false);
        if (isLatest)
            Floor = value;
    }

    private static long TimeOf(ReadOnlySpan<byte> value) =>
        value.Length is >= sizeof(long) and <= MaxValueBytes ? BinaryPrimitives.ReadInt64LittleEndian(value[^sizeof(long)..]) : 0;
}
