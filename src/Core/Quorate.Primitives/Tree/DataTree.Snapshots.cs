namespace Quorate.Primitives.Tree;

/// <summary>
/// Writes snapshots while the tree changes (storage.md §4.1). One bit per row records that the snapshot no longer needs it, because it was
/// encoded or created later. A row is encoded just before its first change or deletion. Rows carry their own and their parents' numbers; a
/// restore rebuilds sibling links, index and digest.
/// </summary>
internal sealed partial class DataTree : IEncodedRows
{
    internal const uint SnapshotMark = 0x31_54_44_51; // QDT1
    private const int SnapshotRowBytes = 41;
    private const int SnapshotSideBytes = 44;
    private readonly List<FrozenRows> _frozen = [];
    private FrozenTree? _snapshot;

    /// <summary>Gets whether any node has an access list other than the open one and the world-readable one.</summary>
    public bool HasCustomAccessLists => _access.Count > AccessLists.ReadOnly;

    public void BeginSnapshot(ByteWriter firstSlice) => BeginSnapshot(firstSlice, int.MaxValue);

    public int BeginSnapshot(ByteWriter firstSlice, int bytes)
    {
        AbandonSnapshot();
        return (_snapshot = Freeze(firstSlice, bytes)).LackingBytes;
    }

    /// <summary>Writes about the specified bytes of the first slice, and returns a view of the rest as it is now.</summary>
    public FrozenTree Freeze(ByteWriter firstSlice, int bytes)
    {
        firstSlice.UInt32(SnapshotMark);
        firstSlice.UInt64(_digest);
        firstSlice.Int32(_nodes);
        firstSlice.Int32(_rows.Limit);
        return new FrozenTree(_access, new FrozenRows(this, _rows.Limit, _frozen), firstSlice, bytes);
    }

    public bool WriteSnapshotSlice(int bytes, ByteWriter into) => _snapshot?.Write(bytes, into) ?? true;

    public void AbandonSnapshot() => _snapshot?.Abandon();

    public bool IsInUse(int row) => _rows.IsCovered(row) && _rows[row].Access != NodeRow.FreeMark;

    /// <summary>Called before every change or deletion of a row.</summary>
    private void BeforeChange(int node)
    {
        _buckets?.Changing(node);
#if MUTANTS
        if (Mutants.On(Mutant.RowEncodedLate))
            return;
#endif
        for (int i = 0; i < _frozen.Count; i++)
            Meter.Spend(_frozen[i].BeforeChange(node));
    }

    private void CreatedDuringSnapshot(int node)
    {
#if MUTANTS
        if (Mutants.On(Mutant.BornRowEncoded))
            return;
#endif
        for (int i = 0; i < _frozen.Count; i++)
            _frozen[i].OnCreated(node);
    }

    void IEncodedRows.Encode(int node, ByteWriter into)
    {
        ref var row = ref _rows[node];
        into.Int32(node);
        into.Int32(row.Parent);
        into.Int64(row.Czxid);
        into.Int64(row.Ctime);
        into.Int32(row.Access);
        into.Sized(Name(node));
        into.Int32(row.DataLength);
        into.Bytes(Stored(node));
        into.Bool(row.Side != 0);
        if (row.Side == 0)
            return;
        ref var side = ref _sides[row.Side];
        into.Int64(side.Mzxid);
        into.Int64(side.Pzxid);
        into.Int64(side.Mtime);
        into.Int64(side.Owner);
        into.Int32(side.Version);
        into.Int32(side.Cversion);
        into.Int32(side.Aversion);
    }
}
