using System.Runtime.InteropServices;
using System.Text;
using Quorate.Migration.Files;
using Quorate.Primitives.Tree;

namespace Quorate.Migration.Export;

/// <summary>Converts a tree to a ZooKeeper snapshot, and determines the settings that ZooKeeper needs for it.</summary>
internal sealed class TreeExport
{
    public const int DefaultMaxBuffer = 0xfffff;
    private const int HeaderBytes = 1024;

    private readonly DataTree _tree;
    private readonly ByteWriter _path = new(256);
    private readonly List<ZooKeeperAcl[]> _acls = [];
    private readonly Dictionary<int, int> _aclIndexes = [];

    public TreeExport(DataTree tree, ExportedSessions sessions)
    {
        _tree = tree;
        Sessions = sessions;
        // ZooKeeper closes a session with one transaction that lists all of its nodes.
        var closingBytes = new Dictionary<long, long>();
        long largest = 0;
        foreach (int node in Nodes())
        {
            if (_aclIndexes.TryAdd(tree.Access(node), _acls.Count))
                _acls.Add(Decode(tree.Acl(tree.Access(node))));
            var owner = tree.OwnerOf(node);
            var pathBytes = PathOf(node).Length;
            largest = Math.Max(largest, pathBytes + tree.Data(node).Length);
            if (NodeOwner.IsTtl(owner))
                TtlNodes++;
            if (!NodeOwner.IsSession(owner))
                continue;
            largest = Math.Max(largest, CollectionsMarshal.GetValueRefOrAddDefault(closingBytes, owner, out _) += sizeof(int) + pathBytes);
        }
        MaxBuffer = largest > DefaultMaxBuffer ? largest + HeaderBytes : DefaultMaxBuffer;
    }

    public ExportedSessions Sessions { get; }

    public int TtlNodes { get; }

    /// <summary>Gets the <c>jute.maxbuffer</c> that the tree needs, which is at least the default.</summary>
    public long MaxBuffer { get; }

    public bool UsesScheme(string scheme) => _acls.Any(acl => acl.Any(entry => entry.Scheme == scheme));

    public void Write(Stream output, long zxid, bool withDigest, CancellationToken cancellation)
    {
        var writer = new SnapshotWriter(output, Sessions.Timeouts, _acls);
        foreach (int node in Nodes())
        {
            cancellation.ThrowIfCancellationRequested();
            writer.WriteNode(PathOf(node), _tree.Data(node), StatOf(node), _aclIndexes[_tree.Access(node)], _tree.DataIsNull(node));
        }
        writer.Complete(zxid, withDigest);
    }

    private IEnumerable<int> Nodes()
    {
        int root = _tree.Find("/"u8);
        for (int node = root; node != 0; node = _tree.NextInSubtree(node, root))
            yield return node;
    }

    private ReadOnlySpan<byte> PathOf(int node)
    {
        _path.Clear();
        _tree.WritePath(node, _path);
        return _path.Written;
    }

    private PersistedStat StatOf(int node)
    {
        var stat = _tree.Stat(node);
        int created = unchecked(stat.Cversion + stat.NumChildren) >>> 1; // zookeeper.md §2.2
        return new(
            stat.Czxid,
            stat.Mzxid,
            stat.Ctime,
            stat.Mtime,
            stat.Version,
            created,
            stat.Aversion,
            stat.EphemeralOwner != 0 ? Sessions.IdOf(stat.EphemeralOwner) : _tree.OwnerOf(node),
            stat.Pzxid
        );
    }

    private static ZooKeeperAcl[] Decode(AclReader list)
    {
        var entries = new List<ZooKeeperAcl>(list.Count);
        while (list.Next())
            entries.Add(new(list.Perms, Encoding.UTF8.GetString(list.Scheme), Encoding.UTF8.GetString(list.Id)));
        return [.. entries];
    }
}
