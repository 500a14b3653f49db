namespace Quorate.Primitives;

/// <summary>
/// Exposes the state as buckets that are identical on all replicas, for Byzantine groups. In a bucket, the store's rows follow the tree's,
/// after a length that no tree row has. Direct clients, which are identified by their keys, query the tree.
/// </summary>
internal sealed partial class PartitionStateMachine : IBucketedMachine, IDirectMachine
{
    public int Buckets => tree.Buckets;

    public long BucketBytes => tree.BucketBytes + Store.EncodedBytes;

    public void Watch(IBucketWatcher watcher)
    {
        tree.Watch(watcher);
        Store.Watch(watcher);
        Store.History.HasCertifiedSnapshots = true;
    }

    public void WriteBucket(int bucket, ByteWriter into)
    {
        tree.WriteBucket(bucket, into);
        Store.WriteBucket(bucket, into);
    }

    public void RestoreBucket(ReadOnlySpan<byte> rows)
    {
        var r = new ByteReader(rows);
        int trees = 0;
        while (!r.AtEnd)
        {
            int length = r.Int32();
            if (length == RowStore.SliceMark || r.Bytes(length).Length != length || !r.Ok)
                break;
            trees = r.Position;
        }
        var rest = new ByteReader(rows[trees..]);
        bool isSpaces = rest.Int32() == RowStore.SliceMark && rest.Ok;
        if (isSpaces)
            Store.RestoreBucket(rest.Bytes(rest.Remaining));
        else
            trees = rows.Length;
        if (trees > 0)
            tree.RestoreBucket(rows[..trees]);
    }

    public void BeginAnonymousRequest(ByteWriter request) => tree.BeginAnonymousRequest(request);

    public void Answer(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer) => tree.Answer(asker, query, answer);

    public void ListChildren(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer) => tree.ListChildren(asker, query, answer);

    public long ChangedBy(ReadOnlySpan<byte> query) => tree.ChangedBy(query);
}
