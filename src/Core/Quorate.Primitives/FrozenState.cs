using Quorate.Primitives.Tree;

namespace Quorate.Primitives;

/// <summary>
/// The state of a partition at one log position. It interleaves the snapshot slices of the tree and the row store. Several can exist at
/// once, so a backup neither waits for the member's own snapshots nor delays them.
/// </summary>
internal sealed class FrozenState(DataTree tree, RowStore store, ByteWriter firstSlice, int firstBytes = int.MaxValue)
{
    /// <summary>Once the row store's preimages reach this size, they are written before the tree's next slice.</summary>
    private const int MaxAhead = 256 * 1024;

    private readonly FrozenTree _nodes = tree.Freeze(firstSlice, firstBytes);
    private readonly FrozenRows? _rows = store.Count == 0 ? null : store.Freeze();
    private readonly (ulong Digest, int Count) _header = (store.Digest, store.Count);
    private bool _isHeaderWritten;

    /// <inheritdoc cref="FrozenTree.LackingBytes"/>
    public int LackingBytes => _nodes.LackingBytes;

    /// <summary>Gets the size of the rows that have changed and are not in a slice yet.</summary>
    public long AheadBytes => _nodes.AheadBytes + (_rows?.AheadBytes ?? 0);

    /// <summary>Gets whether the remaining rows are lost, for example because an installed snapshot has replaced the state.</summary>
    public bool IsAbandoned => _nodes.IsAbandoned || _rows is { IsAbandoned: true };

    /// <summary>Appends about the specified number of bytes. Returns true if they were the last.</summary>
    public bool WriteSlice(int bytes, ByteWriter into)
    {
        if (_rows is null || LackingBytes > 0 || (!_nodes.IsWritten && _rows.AheadBytes < MaxAhead))
            return _nodes.Write(bytes, into) && _rows is not { IsWritten: false };
        int start = into.Length;
        into.Int32(RowStore.SliceMark);
        into.Int32(0);
        if (!_isHeaderWritten)
        {
            into.UInt64(_header.Digest);
            into.Int32(_header.Count);
            _isHeaderWritten = true;
        }
        bool isLast = _rows.Write(bytes, into);
        into.PatchInt32(start + 4, into.Length - start - 8);
        return isLast && _nodes.IsWritten;
    }

    public void Abandon()
    {
        _nodes.Abandon();
        _rows?.Abandon();
    }
}
