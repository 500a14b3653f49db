using System.Runtime.InteropServices;
using System.Text;
using Quorate.Primitives.Tree;

namespace Quorate.Migration.Files;

/// <summary>A node of an <see cref="ImageTree"/>. Links are row numbers, and 0 means none.</summary>
internal struct ImageRow : IHashed
{
    public PersistedStat Stat;
    public ulong NameHash;
    public NodeDigest Digest;
    public uint Name;
    public uint Data;
    public int NameLength;
    public int DataLength;
    public int PathLength;
    public int Acl;
    public int Parent;
    public int FirstChild;
    public int Next;
    public int Previous;
    public int Children;

    /// <summary>The node's position in the finished <see cref="ZooKeeperImage"/>.</summary>
    public int Index;
    public bool DataIsNull;

    readonly ulong IHashed.Hash => NameHash;
}

/// <summary>Holds ZooKeeper's nodes and sessions during a replay, without an object per node and without recursion.</summary>
internal sealed class ImageTree
{
    public const int Root = 1;

    private readonly StructPool<ImageRow> _rows = new();
    private readonly HashIndex<ImageRow> _index;
    private readonly ByteSlabs _bytes = new();
    private readonly Stack<int> _free = new();
    private readonly Dictionary<long, HashSet<int>> _owned = [];

    public ImageTree() => _index = new HashIndex<ImageRow>(_rows);

    public SortedDictionary<long, int> Sessions { get; } = [];

    public AclTable Acls { get; } = new();

    public TreeDigest Digest { get; } = new();

    public int Count { get; private set; }

    /// <summary>Gets the distinct values of ephemeralOwner, including those of container and TTL nodes.</summary>
    public IEnumerable<long> Owners => _owned.Keys;

    public IEnumerable<int> Nodes => Enumerable.Range(Root, _rows.Limit - Root).Where(node => node == Root || _rows[node].Parent != 0);

    public ref ImageRow this[int node] => ref _rows[node];

    public static ReadOnlySpan<byte> ParentPath(ReadOnlySpan<byte> path) =>
        path is [(byte)'/', .., not (byte)'/'] && TreePaths.Parent(path) is not [(byte)'/'] and var parent
            ? parent
            : throw new InvalidDataException("a path is malformed");

    public ReadOnlySpan<byte> NameOf(int node) => _bytes.Span(_rows[node].Name, _rows[node].NameLength);

    public ReadOnlySpan<byte> DataOf(int node) => _bytes.Span(_rows[node].Data, _rows[node].DataLength);

    public string PathOf(int node)
    {
        byte[] path = new byte[Math.Max(1, _rows[node].PathLength)];
        Array.Fill(path, (byte)'/');
        for (; node != Root; node = _rows[node].Parent)
            NameOf(node).CopyTo(path.AsSpan(_rows[node].PathLength - _rows[node].NameLength));
        return Encoding.UTF8.GetString(path);
    }

    /// <summary>Classifies an owner without ZooKeeper's settings (zookeeper-files.md §4).</summary>
    public ZooKeeperNodeKind KindOf(long owner) =>
        owner switch
        {
            0 => ZooKeeperNodeKind.Persistent,
            PersistedStat.ContainerOwner => ZooKeeperNodeKind.Container,
            _ when (owner & ~PersistedStat.TtlMask) is PersistedStat.TtlOwner or PersistedStat.ContainerOwner
                    && !Sessions.ContainsKey(owner) => ZooKeeperNodeKind.Ttl,
            _ => ZooKeeperNodeKind.Ephemeral,
        };

    public int Find(ReadOnlySpan<byte> path)
    {
        if (TreePaths.IsRoot(path))
            return Root;
        if (path is not [(byte)'/', .. var names])
            return 0;
        int node = Root;
        foreach (var name in names.Split((byte)'/'))
        {
            node = Child(node, names[name]);
            if (node == 0)
                break;
        }
        return node;
    }

    public int Child(int parent, ReadOnlySpan<byte> name)
    {
        ulong hash = Hash64.Of(name, (ulong)parent);
        for (int probe = 0, node; (node = _index.Find(hash, ref probe)) != 0; )
            if (_rows[node].Parent == parent && NameOf(node).SequenceEqual(name))
                return node;
        return 0;
    }

    /// <summary>Adds the nodes that every ZooKeeper has, where they are missing. ZooKeeper 3.4 has no /zookeeper/config.</summary>
    public void AddBuiltInNodes()
    {
        if (Count == 0)
            Add(0, [], [], false, AclTable.Open, default);
        AddIfMissing("/zookeeper"u8, AclTable.Open, default);
        AddIfMissing("/zookeeper/quota"u8, AclTable.Open, default);
        AddIfMissing("/zookeeper/config"u8, AclTable.ReadOnly, new PersistedStat { Aversion = -1 });
    }

    /// <summary>Adds a node that does not exist. The parent's stat does not change.</summary>
    public int Add(int parent, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, bool dataIsNull, int acl, in PersistedStat stat)
    {
        var name = TreePaths.Name(path);
        int node = _free.Count > 0 ? _free.Pop() : _rows.Extend();
        ref var row = ref _rows[node];
        row.Parent = parent;
        row.Acl = acl;
        row.PathLength = path.Length;
        row.Name = _bytes.Store(name);
        row.NameLength = name.Length;
        row.NameHash = Hash64.Of(name, (ulong)parent);
        SetData(node, path, data, dataIsNull, stat);
        Count++;
        if (parent == 0)
            return node;

        _index.Add(node);
        row.Next = _rows[parent].FirstChild;
        if (row.Next != 0)
            _rows[row.Next].Previous = node;
        _rows[parent].FirstChild = node;
        _rows[parent].Children++;
        if (stat.EphemeralOwner != 0)
            (CollectionsMarshal.GetValueRefOrAddDefault(_owned, stat.EphemeralOwner, out _) ??= []).Add(node);
        return node;
    }

    public void SetData(int node, ReadOnlySpan<byte> path, ReadOnlySpan<byte> data, bool dataIsNull, in PersistedStat stat)
    {
        ref var row = ref _rows[node];
        Digest.Remove(row);
        row.Data = _bytes.Replace(row.Data, row.DataLength, data);
        row.DataLength = data.Length;
        row.DataIsNull = dataIsNull;
        row.Stat = stat;
        row.Digest = NodeDigest.Of(path, data);
        Digest.Add(row);
    }

    public void SetStat(int node, in PersistedStat stat)
    {
        Digest.Remove(_rows[node]);
        _rows[node].Stat = stat;
        Digest.Add(_rows[node]);
    }

    public void RaisePzxid(int node, long zxid)
    {
        if (zxid > _rows[node].Stat.Pzxid)
            SetStat(node, _rows[node].Stat with { Pzxid = zxid });
    }

    /// <summary>Removes a child and its descendants, if it exists. The parent's stat does not change.</summary>
    public void RemoveChild(int parent, ReadOnlySpan<byte> name)
    {
        int node = Child(parent, name);
        while (node != 0 && node != parent)
            node = _rows[node].FirstChild != 0 ? _rows[node].FirstChild : RemoveLeaf(node);
    }

    public void RemoveNodesOf(long session, long zxid)
    {
        if (!_owned.Remove(session, out var nodes))
            return;
        foreach (int node in nodes)
        {
            int parent = _rows[node].Parent;
            if (parent == 0)
                continue; // removed with an ancestor
            RemoveChild(parent, NameOf(node));
            RaisePzxid(parent, zxid);
        }
    }

    /// <summary>Removes a node without children, and returns its parent.</summary>
    private int RemoveLeaf(int node)
    {
        var row = _rows[node];
        Digest.Remove(row);
        _index.Remove(node);
        _bytes.Free(row.Name, row.NameLength);
        _bytes.Free(row.Data, row.DataLength);
        if (row.Next != 0)
            _rows[row.Next].Previous = row.Previous;
        if (row.Previous != 0)
            _rows[row.Previous].Next = row.Next;
        else
            _rows[row.Parent].FirstChild = row.Next;
        _rows[row.Parent].Children--;
        long owner = row.Stat.EphemeralOwner;
        if (_owned.TryGetValue(owner, out var nodes) && nodes.Remove(node) && nodes.Count == 0)
            _owned.Remove(owner);
        _rows[node] = default;
        _free.Push(node);
        Count--;
        return row.Parent;
    }

    private void AddIfMissing(ReadOnlySpan<byte> path, int acl, in PersistedStat stat)
    {
        if (Find(path) == 0)
            Add(Find(ParentPath(path)), path, [], false, acl, stat);
    }
}
