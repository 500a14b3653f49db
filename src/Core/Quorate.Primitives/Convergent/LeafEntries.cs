namespace Quorate.Primitives.Convergent;

/// <summary>Enumerates the entries of one leaf in the order of their keys. No entry may be added or removed meanwhile.</summary>
internal ref struct LeafEntries(RowTable rows, int leaf, ReadOnlySpan<byte> from)
{
    private readonly ReadOnlySpan<byte> _from = from;
    private SortedRows<RowsByBucket>.Cursor _cursor = rows.SeekBucket(leaf);
    private int _row;

    public readonly ReadOnlySpan<byte> Key => rows.Key(_row);

    public readonly ReadOnlySpan<byte> Siblings => rows.Value(_row);

    public readonly ulong Hash => rows[_row].Hash;

    public bool MoveNext()
    {
        do
        {
            _row = rows.AtBucket(_cursor);
            if (_row == 0 || RowStore.BucketOf(Hash) != leaf)
                return false;
            _cursor = rows.NextInBuckets(_cursor);
        } while (Key.SequenceCompareTo(_from) < 0);
        return true;
    }
}
