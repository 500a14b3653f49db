using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Restores a snapshot. Rows arrive in any order with their own numbers. Sibling links, hashes, index, owners and digest are rebuilt at the
/// end, and the digest must equal the one in the first slice. Those loops are optimized at their first call, because a restart is over before
/// tiered compilation reaches them.
/// </summary>
internal sealed partial class DataTree
{
    private bool _restoreBegun;
    private bool _restoreBad;
    private ulong _restoreDigest;
    private int _restoreNodes;
    private int _restoreLimit;

    /// <summary>Gets a value that indicates whether a snapshot is being installed. The tree cannot be read meanwhile.</summary>
    public bool IsRestoring { get; private set; }

    public void BeginRestore()
    {
        while (_frozen.Count > 0)
            _frozen[^1].Abandon();
        ResetPending();
        _endingCount = _ended = 0;
        _buckets?.Clear();
        _restored.Clear();
        _rows.Clear();
        _sides.Clear();
        _slabs.Clear();
        _index.Clear();
        _access.Clear();
        _owned.Clear();
        _freeRow = _freeSide = _nodes = _sideCount = _indexed = 0;
        _ephemerals = _pathAndDataBytes = _nameAndDataBytes = 0;
        _digest = 0;
        _restoreBegun = _restoreBad = false;
        IsRestoring = true;
    }

    public bool RestoreSlice(ReadOnlySpan<byte> slice)
    {
        var r = new ByteReader(slice);
        if (!_restoreBegun && !r.AtEnd)
        {
            _restoreBegun = true;
            _restoreBad = !RestoreFirst(ref r);
        }
        while (!_restoreBad && !r.AtEnd)
            _restoreBad = !RestoreRow(ref r);
        return !_restoreBad;
    }

    public bool EndRestore()
    {
        if (!(_restored.Count > 0 ? EndBuckets() : EndRows()))
            return false;
        FindComputedNodes();
        IsRestoring = false;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool EndRows()
    {
        if (_restoreBad || !_restoreBegun || _nodes != _restoreNodes || !_rows.IsCovered(Root) || IsFree(Root) || _rows[Root].Parent != 0)
            return false;
        for (int node = _rows.Limit - 1; node >= Root; node--)
        {
            // In descending order, so that low numbers are reused first. A chunk without rows is not allocated.
            if (_rows.IsCovered(node) && IsFree(node))
                FreeRow(node);
        }
        for (int node = Root + 1; node < _rows.Limit; node++)
        {
            if (!_rows.IsCovered(node) || IsFree(node))
                continue;
            int parent = _rows[node].Parent;
            if (!_rows.IsCovered(parent) || IsFree(parent))
                return false;
            LinkChild(parent, node);
        }
        if (!Index())
            return false;
        _index.Rebuild(_nodes, this);
        _access.EndRestore();
        return _digest == _restoreDigest;
    }

    /// <summary>Rebuilds hashes, digest, sizes and owners. Returns false if a row is unreachable from the root.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool Index()
    {
        int reached = 0;
        int length = 0;
        _rows[Root].PathHash = TreePaths.RootHash;
        for (int node = Root; node != 0; )
        {
            ref var row = ref _rows[node];
            if (node != Root)
            {
                row.PathHash = TreePaths.ChildHash(_rows[row.Parent].PathHash, Name(node));
                length += row.NameLength + 1;
            }
            reached++;
            _digest += DataFingerprint(node) + StatFingerprint(node);
            _pathAndDataBytes += Math.Max(1, length) + row.StoredLength;
            if (row.Side != 0 && _sides[row.Side].Owner is var owner && owner != NodeOwner.None)
                Own(node, owner);
            int next = FirstChild(node);
            while (next == 0 && node != Root)
            {
                length -= _rows[node].NameLength + 1;
                next = _rows[node].Next;
                node = _rows[node].Parent;
            }
            node = next;
        }
        return reached == _nodes;
    }

    private bool RestoreFirst(ref ByteReader r)
    {
        if (r.UInt32() != SnapshotMark)
            return false;
        _restoreDigest = r.UInt64();
        _restoreNodes = r.Int32();
        _restoreLimit = r.Int32();
        int lists = r.Count(8);
        for (int i = 0; i < lists; i++)
        {
            int list = r.Int32();
            var bytes = r.Sized();
            if (!r.Ok || list <= 0 || !_access.Restore(list, bytes))
                return false;
        }
        return r.Ok && _restoreNodes > 0 && _restoreLimit > _restoreNodes;
    }

    private bool RestoreRow(ref ByteReader r)
    {
        int node = r.Int32();
        int parent = r.Int32();
        long czxid = r.Int64();
        long ctime = r.Int64();
        int access = r.Int32();
        var name = r.Sized();
        var data = ReadRowData(ref r, out int dataLength);
        bool hasSide = r.Bool();
        if (!r.Ok || node <= 0 || node >= _restoreLimit || parent < 0 || parent >= _restoreLimit || !_access.IsLive(access))
            return false;
        bool known = _rows.IsCovered(node) && !IsFree(node);
        if (known)
            return false;
        _rows.Cover(node);
        _rows[node] = new NodeRow
        {
            Czxid = czxid,
            Ctime = ctime,
            Parent = parent,
            Access = access,
            Name = _slabs.Store(name),
            NameLength = name.Length,
            Data = _slabs.Store(data),
            DataLength = dataLength,
        };
        _access.Hold(access);
        _nodes++;
        _nameAndDataBytes += name.Length + data.Length;
        if (!hasSide)
            return true;
        ref var side = ref Side(node);
        side.Mzxid = r.Int64();
        side.Pzxid = r.Int64();
        side.Mtime = r.Int64();
        side.Owner = r.Int64();
        side.Version = r.Int32();
        side.Cversion = r.Int32();
        side.Aversion = r.Int32();
        return r.Ok;
    }

    private static ReadOnlySpan<byte> ReadRowData(scoped ref ByteReader r, out int length)
    {
        length = r.Int32();
        return length == -1 ? default : r.Bytes(length);
    }

    // A row that a restore has not filled is all zeros, and no access list has the number 0.
    private bool IsFree(int node) => _rows[node].Access is 0 or NodeRow.FreeMark;
}
