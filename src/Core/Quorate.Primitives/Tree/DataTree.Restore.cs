using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Restores a snapshot. Rows arrive in any order, and get consecutive numbers, so that gaps need no memory. Parents, sibling links, hashes,
/// index, owners and digest are rebuilt at the end, and the digest must equal the one in the first slice. Those loops are optimized at
/// their first call, because a restart is over before tiered compilation reaches them.
/// </summary>
internal sealed partial class DataTree
{
    private RestoredLists? _restoredLists;
    private bool _restoreBad;
    private ulong _restoreDigest;
    private int _restoreNodes;
    private int _restoreLimit;

    /// <summary>The rows of the parents by their numbers in the snapshot, or 0 while a row is not known.</summary>
    private Dictionary<int, int> _restoredParents = [];

    /// <summary>Gets a value that indicates whether a snapshot is being installed. The tree cannot be read meanwhile.</summary>
    public bool IsRestoring { get; private set; }

    private const int RestoredPerSlice = 4_096;

    private IEnumerator<bool>? _finishing;

    public void BeginRestore()
    {
        while (_frozen.Count > 0)
            _frozen[^1].Abandon();
        ResetPending();
        _ending.Clear();
        _buckets?.Clear();
        _restored.Clear();
        _rows.Clear();
        _sides.Clear();
        _slabs.Clear();
        _index.Clear();
        _access.Clear();
        _owned.Clear();
        _children.Clear();
        _restoredParents = [];
        _freeRow = _freeSide = _nodes = _sideCount = _indexed = 0;
        _ephemerals = _pathAndDataBytes = _nameAndDataBytes = 0;
        _digest = 0;
        (_restoredLists, _restoreBad, _finishing) = (null, false, null);
        IsRestoring = true;
    }

    public bool RestoreSlice(ReadOnlySpan<byte> slice) => RestoreSome(slice, int.MaxValue) >= 0;

    public int RestoreSome(ReadOnlySpan<byte> slice, int bytes)
    {
        var r = new ByteReader(slice);
        if (_restoredLists is null && !r.AtEnd)
            _restoreBad = !RestoreFirst(ref r);
        while (!_restoreBad && !r.AtEnd && (_restoredLists!.IsComplete || slice.Length - r.Remaining < bytes))
            _restoreBad = !(_restoredLists.IsComplete ? RestoreRow(ref r) : _restoredLists.Read(ref r));
        return _restoreBad ? -1 : slice.Length - r.Remaining;
    }

    public bool ContinueRestore() => (_finishing ??= (_restored.Count > 0 ? FinishBuckets() : FinishRows()).GetEnumerator()).MoveNext();

    public bool EndRestore()
    {
        while (ContinueRestore()) { }
        _finishing = null;
        if (_restoreBad)
            return false;
        FindComputedNodes();
        IsRestoring = false;
        return true;
    }

    /// <summary>Links, hashes and indexes the restored rows, and yields after each slice. A failure sets <see cref="_restoreBad"/>.</summary>
    private IEnumerable<bool> FinishRows()
    {
        _restoreBad |= _restoredLists is not { IsComplete: true } || _nodes != _restoreNodes || !IsInUse(Root) || _rows[Root].Parent != 0;
        for (int first = Root; first < _rows.Limit && !_restoreBad; first += RestoredPerSlice)
        {
            FindParents(first, Math.Min(_rows.Limit, first + RestoredPerSlice));
            yield return true;
        }
        for (int first = Root + 1; first < _rows.Limit && !_restoreBad; first += RestoredPerSlice)
        {
            _restoreBad = !Link(first, Math.Min(_rows.Limit, first + RestoredPerSlice));
            yield return true;
        }
        _restoredParents = [];
        var walk = (Node: Root, PathLength: 0, Reached: 0);
        while (walk.Node != 0 && !_restoreBad)
        {
            walk = Hash(walk.Node, walk.PathLength, walk.Reached);
            yield return true;
        }
        if (_restoreBad |= walk.Reached != _nodes)
            yield break;
        _index.Reserve(_nodes);
        for (int first = Root; first < _rows.Limit; first += RestoredPerSlice)
        {
            int end = Math.Min(_rows.Limit, first + RestoredPerSlice);
            _index.AddRange(first, end, this);
            Meter.Spend(Work.Lookup * (end - first));
            yield return true;
        }
        while (_restoredLists!.ReleaseSome())
            yield return true;
        _restoredLists = null;
        _restoreBad = _digest != _restoreDigest;
    }

    /// <summary>Records the rows that are parents. Until then, a row has its number from the snapshot in <c>Next</c>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private void FindParents(int first, int end)
    {
        Meter.Spend(Work.Visit * (end - first));
        for (int node = first; node < end; node++)
        {
            ref var row = ref _rows[node];
            if (_restoredParents.ContainsKey(row.Next))
                _restoredParents[row.Next] = node;
            row.Next = 0;
        }
    }

    /// <summary>Makes rows the children of their parents. Returns false if one has none.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool Link(int first, int end)
    {
        Meter.Spend(Work.Lookup * (end - first));
        for (int node = first; node < end; node++)
        {
            int parent = _rows[node].Parent = _restoredParents[_rows[node].Parent];
            if (parent == 0)
                return false;
            _children.Link(ref Side(parent), node);
        }
        return true;
    }

    /// <summary>Rebuilds the hashes, digest, sizes and owners of the next nodes in preorder, and returns where the walk continues.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private (int Node, int PathLength, int Reached) Hash(int node, int length, int reached)
    {
        _rows[Root].PathHash = TreePaths.RootHash;
        for (long began = Meter.Total; node != 0 && Meter.Total - began < Work.Lookup * RestoredPerSlice; reached++)
        {
            ref var row = ref _rows[node];
            if (node != Root)
            {
                row.PathHash = TreePaths.ChildHash(_rows[row.Parent].PathHash, Name(node));
                length += row.NameLength + 1;
            }
            Meter.Spend(Work.Lookup + row.NameLength + row.StoredLength);
            _digest += DataFingerprint(node) + StatFingerprint(node);
            _pathAndDataBytes += Math.Max(1, length) + row.StoredLength;
            if (row.Side != 0 && _sides[row.Side].Owner is var owner && owner != NodeOwner.None)
                Own(node, owner);
            int next = FirstChild(node);
            while (next == 0 && node != Root)
            {
                length -= _rows[node].NameLength + 1;
                _children.CountRestored(node);
                next = _rows[node].Next;
                node = _rows[node].Parent;
            }
            node = next;
        }
        return (node, length, reached);
    }

    private bool RestoreFirst(ref ByteReader r)
    {
        if (r.UInt32() != SnapshotMark)
            return false;
        _rows.Cover(Root);
        _restoreDigest = r.UInt64();
        _restoreNodes = r.Int32();
        _restoreLimit = r.Int32();
        _restoredLists = new RestoredLists(_access, r.Count(AccessLists.HeaderBytes), Meter);
        return r.Ok && _restoreNodes > 0 && _restoreLimit > _restoreNodes;
    }

    private bool RestoreRow(ref ByteReader r)
    {
        int number = r.Int32();
        int parent = r.Int32();
        long czxid = r.Int64();
        long ctime = r.Int64();
        int access = _restoredLists!.Find(r.Int32());
        var name = r.Sized();
        var data = ReadRowData(ref r, out int dataLength);
        bool hasSide = r.Bool();
        if (!r.Ok || number <= 0 || number >= _restoreLimit || parent < 0 || parent >= _restoreLimit || access == 0)
            return false;
        int node = number == Root ? Root : _rows.Extend();
        if (!IsFree(node))
            return false;
        _restoredParents.TryAdd(parent, 0);
        _rows[node] = new NodeRow
        {
            Czxid = czxid,
            Ctime = ctime,
            Parent = parent,
            Next = number,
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
