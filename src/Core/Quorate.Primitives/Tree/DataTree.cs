namespace Quorate.Primitives.Tree;

/// <summary>
/// The ZooKeeper data tree (README.md). Znodes are struct rows with names and data in slabs and one index by path hash, so there is no
/// object per znode. This file has the state and its basic mutations.
/// </summary>
internal sealed partial class DataTree : IStateMachine, ISlicedMachine, ISweepingMachine, IConfigurableMachine, INumberingMachine
{
    internal const int Root = 1;

    /// <summary>The work of parsing, sorting and indexing an access list.</summary>
    private const int AccessWorkPerByte = 4;

    private readonly TreeOptions _configured;

    private TreeOptions _options;
    private readonly StructPool<NodeRow> _rows = new();
    private readonly StructPool<NodeSide> _sides = new();
    private readonly ByteSlabs _slabs = new();
    private readonly HashIndex<NodeRow> _index;
    private readonly AccessLists _access = new();
    private readonly OwnedLists _owned;
    private readonly ChildLinks _children;
    private int _freeRow;
    private int _freeSide;
    private int _nodes;
    private int _sideCount;
    private long _ephemerals;
    private long _pathAndDataBytes;
    private long _nameAndDataBytes;
    private ulong _digest;

    /// <param name="options">The settings that apply unless the group has replicated others.</param>
    /// <param name="eventLog">The log for exceeded quotas.</param>
    public DataTree(TreeOptions? options = null, IEventLog? eventLog = null)
    {
        _configured = _options = options ?? new TreeOptions();
        _quotas = new QuotaTable(this) { IsEnforced = _options.EnforceQuota };
        _quotaChecker = new QuotaChecker(this, _quotas, eventLog);
        _index = new HashIndex<NodeRow>(_rows);
        _owned = new OwnedLists(_sides, _rows);
        _children = new ChildLinks(_rows, _sides);
        _pending = new PendingChanges(_access, _quotas);
        _ending = new(Comparer<int>.Create(CompareAge));
        _byName = (x, y) => Name(x).SequenceCompareTo(Name(y));
        _byPath = ComparePaths;
        InsertInitialNodes();
    }

    public TurnMeter Meter { get; set; } = new();

    /// <summary>Gets the locally configured settings. A group switches to them once all of its members have them.</summary>
    public byte[] Settings => _configured.Encode();

    public bool ApplySettings(ReadOnlySpan<byte> settings)
    {
        if (TreeOptions.Decode(settings) is not { } options)
            return false;
        _options = options with { IsByzantine = _configured.IsByzantine };
        _quotas.IsEnforced = _options.EnforceQuota;
        return true;
    }

    public ulong Digest => _digest;

    public long RowCount => _nodes;

    public long EncodedBytes =>
        (long)_nodes * SnapshotRowBytes + (long)_sideCount * SnapshotSideBytes + _nameAndDataBytes + _access.Bytes + 64;

    /// <summary>Gets the number of znodes, counting the root once.</summary>
    public int NodeCount => _nodes;

    public long EphemeralCount => _ephemerals;

    /// <summary>Gets the number of sessions that own znodes.</summary>
    public int EphemeralSessions => _owned.Sessions;

    /// <summary>Gets the size of all paths and data (zk_approximate_data_size).</summary>
    public long DataBytes => _pathAndDataBytes;

    /// <summary>Gets the memory allocated for names and data, including free pieces.</summary>
    public long SlabBytes => _slabs.Reserved;

    /// <summary>Creates the nodes of a new server, whose stats are all zero (zookeeper.md §2.2).</summary>
    private void InsertInitialNodes()
    {
        _access.Hold(AccessLists.Open);
        InsertRoot(default, 0, AccessLists.Open, 0, 0);

        InsertBuiltIn("/zookeeper"u8, AccessLists.Open);
        InsertBuiltIn("/zookeeper/quota"u8, AccessLists.Open);
        int config = InsertBuiltIn("/zookeeper/config"u8, AccessLists.ReadOnly);
        _digest -= StatFingerprint(config);
        Side(config).Aversion = -1;
        _digest += StatFingerprint(config);
        _rows[config].DataSource = NodeDataSource.Ensemble;
    }

    private int InsertRoot(ReadOnlySpan<byte> data, int dataLength, int access, long zxid, long timeMillis)
    {
        int root = TakeRow();
        ref var row = ref _rows[root];
        row.PathHash = TreePaths.RootHash;
        row.Czxid = zxid;
        row.Ctime = timeMillis;
        row.Data = _slabs.Store(data);
        row.DataLength = dataLength;
        row.Access = access;
        _nodes = 1;
        _pathAndDataBytes = 1 + data.Length;
        _nameAndDataBytes = data.Length;
        _index.Add(root);
        _buckets?.Add(root);
        _digest = DataFingerprint(root) + StatFingerprint(root);
        return root;
    }

    private int InsertBuiltIn(ReadOnlySpan<byte> path, int access)
    {
        _access.Hold(access);
        return Insert(path, Find(TreePaths.Parent(path)), default, dataLength: 0, access, NodeOwner.None, zxid: 0, timeMillis: 0);
    }

    /// <summary>Adds a node, which takes over the caller's reference to the access list. The caller updates the parent's stat.</summary>
    private int Insert(
        ReadOnlySpan<byte> path,
        int parent,
        ReadOnlySpan<byte> data,
        int dataLength,
        int access,
        long owner,
        long zxid,
        long timeMillis
    )
    {
        var name = TreePaths.Name(path);
        Meter.Spend(Work.Change + data.Length);
        int node = TakeRow();
        ref var row = ref _rows[node];
        row.PathHash = TreePaths.ChildHash(_rows[parent].PathHash, name);
        row.Czxid = zxid;
        row.Ctime = timeMillis;
        row.Parent = parent;
        row.Name = _slabs.Store(name);
        row.NameLength = name.Length;
        row.Data = _slabs.Store(data);
        row.DataLength = dataLength;
        row.Access = access;
        if (owner != NodeOwner.None)
        {
            Side(node).Owner = owner;
            Own(node, owner);
        }
        _children.Link(ref Side(parent), node);
        _children.Count(node, 1, data.Length);
        _index.Add(node);
        _buckets?.Add(node);
        _nodes++;
        _pathAndDataBytes += path.Length + data.Length;
        _nameAndDataBytes += name.Length + data.Length;
        _digest += DataFingerprint(node) + StatFingerprint(node);
        return node;
    }

    /// <summary>Deletes a childless node. The caller updates its parent's stat and releases its access list.</summary>
    private void Delete(int node, int pathLength)
    {
        ref var row = ref _rows[node];
        _digest -= DataFingerprint(node) + StatFingerprint(node);
        Meter.Spend(Work.Change + row.StoredLength);
        _pathAndDataBytes -= pathLength + row.StoredLength;
        _nameAndDataBytes -= row.NameLength + row.StoredLength;
        _nodes--;
        _index.Remove(node);
        _buckets?.Remove(node);
        _children.Unlink(node);
        _children.Count(node, -1, -row.StoredLength);
        if (row.Side != 0)
        {
            long owner = _sides[row.Side].Owner;
            if (owner != NodeOwner.None)
                Disown(node, owner);
            DropSide(row.Side);
        }
        _slabs.Free(row.Name, row.NameLength);
        _slabs.Free(row.Data, row.StoredLength);
        FreeRow(node);
    }

    private void FreeRow(int node)
    {
        _rows[node] = new NodeRow { Access = NodeRow.FreeMark, Next = _freeRow };
        if (_freeRow != 0)
            _rows[_freeRow].Previous = node;
        _freeRow = node;
    }

    private void SetData(int node, ReadOnlySpan<byte> data, int dataLength)
    {
        ref var row = ref _rows[node];
        _digest -= DataFingerprint(node);
        Meter.Spend(Work.Lookup + row.StoredLength + data.Length);
        _pathAndDataBytes += data.Length - row.StoredLength;
        _nameAndDataBytes += data.Length - row.StoredLength;
        _children.Count(node, 0, data.Length - row.StoredLength);
        row.Data = _slabs.Replace(row.Data, row.StoredLength, data);
        row.DataLength = dataLength;
        _digest += DataFingerprint(node);
    }

    private int TakeRow()
    {
        int node = _freeRow;
        if (node != 0)
        {
            _freeRow = _rows[node].Next;
            _rows[node] = default;
        }
        else
            node = _rows.Extend();
        CreatedDuringSnapshot(node);
        return node;
    }

    /// <summary>Gets the node's side record, and creates it if necessary.</summary>
    private ref NodeSide Side(int node)
    {
        ref var row = ref _rows[node];
        if (row.Side != 0)
            return ref _sides[row.Side];
        int side = _freeSide;
        if (side != 0)
            _freeSide = _sides[side].OwnedNext;
        else
            side = _sides.Extend();
        row.Side = side;
        _sideCount++;
        ref var s = ref _sides[side];
        s = new NodeSide
        {
            Mzxid = row.Czxid,
            Pzxid = row.Czxid,
            Mtime = row.Ctime,
            Node = node,
        };
        return ref s;
    }

    private void DropSide(int side)
    {
        _sides[side] = new NodeSide { OwnedNext = _freeSide };
        if (_freeSide != 0)
            _sides[_freeSide].OwnedPrevious = side;
        _freeSide = side;
        _sideCount--;
    }

    private void Own(int node, long owner)
    {
        _owned.Add(owner, _rows[node].Side, node);
        if (NodeOwner.IsSession(owner))
            _ephemerals++;
    }

    private void Disown(int node, long owner)
    {
        _owned.Remove(owner, node);
        if (NodeOwner.IsSession(owner))
            _ephemerals--;
    }

    // The digest sums two fingerprints per node, so that a change of stat need not read the data, and vice versa.
    private ulong DataFingerprint(int node)
    {
        ref var row = ref _rows[node];
        return Hash64.Of(_slabs.Span(row.Data, row.StoredLength), Hash64.Mix(row.PathHash, (ulong)row.DataLength));
    }

    private ulong StatFingerprint(int node) => _rows[node].StatFingerprint(_sides, _access);
}
