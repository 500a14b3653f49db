namespace Quorate.Primitives;

/// <summary>
/// Interleaves the snapshot slices of the tree and the row store. The store's slices begin with <see cref="RowStore.SliceMark"/>, which is
/// never the number of a tree row.
/// </summary>
internal sealed partial class PartitionStateMachine
{
    /// <summary>Once the row store's preimages reach this size, they are written before the tree's next slice.</summary>
    private const int MaxAhead = 256 * 1024;

    private bool _treeWritten;

    public void BeginSnapshot(ByteWriter firstSlice)
    {
        _treeWritten = false;
        tree.BeginSnapshot(firstSlice);
        Store.BeginSnapshot();
    }

    public bool WriteSnapshotSlice(int bytes, ByteWriter into)
    {
        if (!_treeWritten && Store.AheadBytes < MaxAhead)
        {
            _treeWritten = tree.WriteSnapshotSlice(bytes, into);
            return _treeWritten && !Store.IsSnapshotting;
        }
        return Store.WriteSnapshotSlice(bytes, into) && _treeWritten;
    }

    public void AbandonSnapshot()
    {
        tree.AbandonSnapshot();
        Store.AbandonSnapshot();
    }

    public void BeginRestore()
    {
        _treeEnded = false;
        tree.BeginRestore();
        Store.BeginRestore();
    }

    public bool RestoreSlice(ReadOnlySpan<byte> slice)
    {
        var r = new ByteReader(slice);
        while (r.Int32() == RowStore.SliceMark && r.Ok)
        {
            var piece = r.Sized();
            if (r.Failed || !Store.RestoreSlice(piece)) return false;
            if (r.AtEnd) return true;
            slice = r.Bytes(r.Remaining);
            r = new ByteReader(slice);
        }
        return tree.RestoreSlice(slice);
    }

    public bool EndRestore() => tree.EndRestore() && Store.EndRestore();
}
