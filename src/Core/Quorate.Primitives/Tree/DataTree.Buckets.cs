namespace Quorate.Primitives.Tree;

/// <summary>
/// Exposes the tree as buckets that are identical on all replicas (pbft.md §17 H5). Each row has its full path, access list and stat, so
/// the encoding depends on neither row numbers nor history.
/// </summary>
internal sealed partial class DataTree : IBucketedMachine
{
    private const int BucketRowBytes = 72;
    private readonly SortedDictionary<int, List<ReadOnlyMemory<byte>>> _restored = []; // encoded rows by depth
    private readonly Comparison<int> _byPath;
    private TreeBuckets? _buckets;
    private readonly ByteWriter _pathOfX = new();
    private readonly ByteWriter _pathOfY = new(); // the caller may be using the tree's scratch path
    private int[] _bucket = new int[16];

    public int Buckets => TreeBuckets.Count;

    public long BucketBytes => (long)_nodes * BucketRowBytes + _nameAndDataBytes;

    public void Watch(IBucketWatcher watcher)
    {
        _buckets = new TreeBuckets(_rows, watcher);
        for (int node = Root; node < _rows.Limit; node++)
            if (!IsFree(node))
                _buckets.Add(node);
    }

    public void WriteBucket(int bucket, ByteWriter into)
    {
        int count = 0;
        for (int node = _buckets!.First(bucket); node != 0; node = _buckets.Next(node))
        {
            if (count == _bucket.Length)
                Array.Resize(ref _bucket, count * 2);
            _bucket[count++] = node;
        }
        if (count > 1)
            _bucket.AsSpan(0, count).Sort(_byPath);
        for (int i = 0; i < count; i++)
            WriteRow(_bucket[i], into);
    }

    /// <summary>Compares nodes by path hash, and by path if the hashes collide.</summary>
    private int ComparePaths(int x, int y)
    {
        int order = _rows[x].PathHash.CompareTo(_rows[y].PathHash);
        if (order != 0 || x == y)
            return order;
        _pathOfX.Clear();
        _pathOfY.Clear();
        WritePath(x, _pathOfX);
        WritePath(y, _pathOfY);
        return _pathOfX.Written.SequenceCompareTo(_pathOfY.Written);
    }

    private void WriteRow(int node, ByteWriter into)
    {
        int lengthAt = into.Length;
        into.Int32(0);
        into.Int32(PathLength(node));
        WritePath(node, into);
        ref var row = ref _rows[node];
        bool changed = row.Side != 0;
        var side = changed
            ? _sides[row.Side]
            : new NodeSide
            {
                Mzxid = row.Czxid,
                Pzxid = row.Czxid,
                Mtime = row.Ctime,
            };
        into.Int64(row.Czxid);
        into.Int64(row.Ctime);
        into.Int64(side.Mzxid);
        into.Int64(side.Pzxid);
        into.Int64(side.Mtime);
        into.Int64(side.Owner);
        into.Int32(side.Version);
        into.Int32(side.Cversion);
        into.Int32(side.Aversion);
        into.Sized(_access.BytesOf(row.Access));
        into.Int32(row.DataLength);
        into.Bytes(Stored(node));
        into.PatchInt32(lengthAt, into.Length - lengthAt - 4);
    }

    public void RestoreBucket(ReadOnlySpan<byte> rows)
    {
        byte[] kept = rows.ToArray();
        var r = new ByteReader(kept);
        while (!r.AtEnd && r.Ok)
        {
            var row = r.Sized();
            var path = new ByteReader(row).Sized();
            int depth = TreePaths.IsRoot(path) ? 0 : path.Count((byte)'/');
            if (!_restored.TryGetValue(depth, out var level))
                _restored.Add(depth, level = []);
            level.Add(kept.AsMemory(r.Position - row.Length, row.Length));
        }
        _restoreBad |= r.Failed;
    }

    /// <summary>Inserts the restored rows, parents before their children, and yields after each.</summary>
    private IEnumerable<bool> FinishBuckets()
    {
        foreach (var row in _restored.Values.SelectMany(static level => level))
        {
            Meter.Spend(Work.Change + row.Length);
            if (_restoreBad = _restoreBad || !InsertRestored(row.Span))
                break;
            yield return true;
        }
        _restored.Clear();
    }

    private bool InsertRestored(ReadOnlySpan<byte> row)
    {
        var r = new ByteReader(row);
        var path = r.Sized();
        long czxid = r.Int64();
        long ctime = r.Int64();
        var side = new NodeSide
        {
            Mzxid = r.Int64(),
            Pzxid = r.Int64(),
            Mtime = r.Int64(),
            Owner = r.Int64(),
            Version = r.Int32(),
            Cversion = r.Int32(),
            Aversion = r.Int32(),
        };
        var acl = r.Sized();
        var data = ReadRowData(ref r, out int dataLength);
        if (!r.Ok || !r.AtEnd || path.IsEmpty || path[0] != '/')
            return false;
        bool root = path.Length == 1;
        int parent = root ? 0 : Find(TreePaths.Parent(path));
        if (root ? _nodes > 0 : parent == 0)
            return false;
        int node = root
            ? InsertRoot(data, dataLength, _access.Intern(acl), czxid, ctime)
            : Insert(path, parent, data, dataLength, _access.Intern(acl), side.Owner, czxid, ctime);
        if (side is { Version: 0, Cversion: 0, Aversion: 0 } && side.Mzxid == czxid && side.Pzxid == czxid && side.Mtime == ctime)
            return true;
        _digest -= StatFingerprint(node);
        ref var own = ref Side(node);
        own.Mzxid = side.Mzxid;
        own.Pzxid = side.Pzxid;
        own.Mtime = side.Mtime;
        own.Version = side.Version;
        own.Cversion = side.Cversion;
        own.Aversion = side.Aversion;
        _digest += StatFingerprint(node);
        return true;
    }
}
