using System.Buffers.Binary;

namespace Quorate.Primitives.Lists;

/// <summary>The row of a list that has the empty key. An empty list has no head.</summary>
internal struct ListHead
{
    /// <summary>The size of the other rows' keys: the generation and an id, both big-endian.</summary>
    public const int KeyBytes = 16;

    public const int GenerationBytes = 8;

    /// <summary>The version at which the first item was added. It keeps these rows apart from those of a cleared list.</summary>
    public long Generation;

    /// <summary>The version of the last change other than an append.</summary>
    public long Revision;

    public long Count;

    /// <summary>The highest id that a node or an item has had.</summary>
    public long LastId;

    // The id of the root, and the number of levels of nodes. At height 0, the root is the only item.
    public long Root;
    public long Height;

    public static ListHead Of(Rows rows)
    {
        if (!rows.TryGet(default, out var row))
            return default;
        var r = new ByteReader(row.Value);
        return new ListHead
        {
            Generation = r.Int64(),
            Revision = r.Int64(),
            Count = r.Int64(),
            LastId = r.Int64(),
            Root = r.Int64(),
            Height = r.Int64(),
        };
    }

    public readonly void Store(Rows rows)
    {
        ReadOnlySpan<long> fields = [Generation, Revision, Count, LastId, Root, Height];
        Span<byte> value = stackalloc byte[fields.Length * sizeof(long)];
        for (int i = 0; i < fields.Length; i++)
            BinaryPrimitives.WriteInt64LittleEndian(value[(i * sizeof(long))..], fields[i]);
        if (Count == 0)
            rows.Delete(default);
        else
            rows.Put(default, value);
    }

    /// <summary>Writes the key of a node or an item, and returns <paramref name="into"/>.</summary>
    public readonly Span<byte> KeyOf(long id, Span<byte> into)
    {
        BinaryPrimitives.WriteInt64BigEndian(into, Generation);
        BinaryPrimitives.WriteInt64BigEndian(into[GenerationBytes..], id);
        return into;
    }
}
