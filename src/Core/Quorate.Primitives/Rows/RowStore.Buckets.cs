using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>
/// Groups rows into buckets by key hash, which a quorum certifies (pbft.md §17 H5). The index exists only while there is a watcher.
/// </summary>
internal sealed partial class RowStore
{
    private const int BucketShift = 64 - 14; // as many as the tree has
    private IBucketWatcher? _bucketWatcher;

    internal void Watch(IBucketWatcher watcher)
    {
        _bucketWatcher = watcher;
        _rows.OrderBuckets();
        NotifyBucketWatcher();
    }

    /// <summary>Appends the bucket's rows in key order. An empty bucket appends nothing.</summary>
    internal void WriteBucket(int bucket, ByteWriter into)
    {
        var cursor = _rows.SeekBucket(bucket);
        if (!IsIn(bucket, cursor))
            return;
        into.Int32(SliceMark);
        for (; IsIn(bucket, cursor); cursor = _rows.NextInBuckets(cursor))
            Encode(_rows.AtBucket(cursor), into);
    }

    internal void RestoreBucket(ReadOnlySpan<byte> rows)
    {
        _restoredBuckets = true;
        var r = new ByteReader(rows);
        while (!_restoreBad && !r.AtEnd)
            _restoreBad = !RestoreRow(ref r);
    }

    private bool IsIn(int bucket, SortedRows<RowsByBucket>.Cursor cursor) =>
        _rows.AtBucket(cursor) is not 0 and var row && BucketOf(_rows[row].Hash) == bucket;

    private void NotifyBucketWatcher()
    {
        for (int bucket = 0; bucket < TreeBuckets.Count && _rows.Count > 0; bucket++)
            if (IsIn(bucket, _rows.SeekBucket(bucket)))
                _bucketWatcher!.Changing(bucket);
    }

    internal static int BucketOf(ulong hash) => (int)(hash >> BucketShift);
}
