namespace Quorate.Primitives;

/// <summary>
/// Writes and restores snapshots of the tree and the row store. The store's slices begin with <see cref="RowStore.SliceMark"/>, which is
/// never the number of a tree row.
/// </summary>
internal sealed partial class PartitionStateMachine
{
    private FrozenState? _snapshot;

    public void BeginSnapshot(ByteWriter firstSlice)
    {
        AbandonSnapshot();
        _snapshot = new FrozenState(tree, Store, firstSlice);
    }

    public bool WriteSnapshotSlice(int bytes, ByteWriter into) => _snapshot!.WriteSlice(bytes, into);

    public void AbandonSnapshot() => _snapshot?.Abandon();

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
            if (r.Failed || !Store.RestoreSlice(piece))
                return false;
            if (r.AtEnd)
                return true;
            slice = r.Bytes(r.Remaining);
            r = new ByteReader(slice);
        }
        return tree.RestoreSlice(slice);
    }

    public bool EndRestore() => tree.EndRestore() && Store.EndRestore();
}
