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
    private readonly Dictionary<int, string> _omitted = [];

    public TreeExport(DataTree tree, ExportedSessions sessions)
    {
        _tree = tree;
        Sessions = sessions;
        FindUnloadableQuotas();

        // ZooKeeper closes a session with one transaction that lists all of its nodes.
        var closingBytes = new Dictionary<long, long>();
        long largest = 0;
        foreach (int node in Nodes())
        {
            NodeCount++;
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

    public int NodeCount { get; }

    /// <summary>Gets the paths of the nodes that are left out, because ZooKeeper could not start with them.</summary>
    public IEnumerable<string> OmittedPaths => _omitted.Values.Order(StringComparer.Ordinal);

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

    /// <summary>
    /// ZooKeeper takes a quota's target from the path up to the first "/zookeeper_limits", and exits if that is empty. This affects a
    /// quota on the root, and on any top-level node whose name begins like that.
    /// </summary>
    private void FindUnloadableQuotas()
    {
        foreach (int node in Subtree(_tree.Find("/zookeeper/quota"u8)))
        {
            if (!PathOf(node).StartsWith("/zookeeper/quota/zookeeper_limits"u8) || !PathOf(node).EndsWith("/zookeeper_limits"u8))
                continue;
            foreach (int omitted in Subtree(node))
                _omitted[omitted] = Encoding.UTF8.GetString(PathOf(omitted));
        }
    }

    private IEnumerable<int> Nodes() => Subtree(_tree.Find("/"u8)).Where(node => !_omitted.ContainsKey(node));

    private IEnumerable<int> Subtree(int root)
    {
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
        var entries = new List<ZooKeeperAcl>();
        while (list.Next())
            entries.Add(new(list.Perms, Encoding.UTF8.GetString(list.Scheme), Encoding.UTF8.GetString(list.Id)));
        return [.. entries];
    }
}
