namespace Quorate.Primitives;

/// <summary>
/// Writes and restores snapshots of the tree and the row store. The store's slices begin with <see cref="RowStore.SliceMark"/>, which is
/// never the number of a tree row. The history of watches comes last (watches.md §4).
/// </summary>
internal sealed partial class PartitionStateMachine
{
    private FrozenState? _snapshot;
    private HistorySnapshot? _history;
    private bool _areRowsWritten;

    public void BeginSnapshot(ByteWriter firstSlice) => BeginSnapshot(firstSlice, int.MaxValue);

    public int BeginSnapshot(ByteWriter firstSlice, int bytes)
    {
        AbandonSnapshot();
        _snapshot = new FrozenState(tree, Store, firstSlice, bytes);
        bool hasHistory = HistoryBytes > 0;
        Mutants.Swap(Mutant.HistoryLeftOutOfSnapshot, ref hasHistory, false);
        _history = hasHistory ? new HistorySnapshot(Store.History) : null;
        _areRowsWritten = false;
        return _snapshot.LackingBytes;
    }

    public bool WriteSnapshotSlice(int bytes, ByteWriter into)
    {
        if (!_areRowsWritten)
            _areRowsWritten = _snapshot!.WriteSlice(bytes, into);
        else if (_history?.WriteSlice(bytes, into) == true)
            _history = null;
        return _areRowsWritten && _history is null;
    }

    public void AbandonSnapshot()
    {
        _snapshot?.Abandon();
        _history = null;
    }

    public void BeginRestore()
    {
        _treeEnded = false;
        tree.BeginRestore();
        Store.BeginRestore();
    }

    public bool RestoreSlice(ReadOnlySpan<byte> slice) => RestoreSome(slice, int.MaxValue) >= 0;

    public int RestoreSome(ReadOnlySpan<byte> slice, int bytes)
    {
        var r = new ByteReader(slice);
        int taken = 0;
        while (r.Int32() is (RowStore.SliceMark or HistorySnapshot.SliceMark) and var mark && r.Ok)
        {
            var piece = r.Sized();
            if (r.Failed || !(mark == RowStore.SliceMark ? Store.RestoreSlice(piece) : HistorySnapshot.Restore(piece, Store.History)))
                return -1;
            taken = slice.Length - r.Remaining;
            if (r.AtEnd)
                return taken;
        }
        return tree.RestoreSome(slice[taken..], bytes) is >= 0 and var restored ? taken + restored : -1;
    }

    public bool EndRestore() => tree.EndRestore() && Store.EndRestore();
}
