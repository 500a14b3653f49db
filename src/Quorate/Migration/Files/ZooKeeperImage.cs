namespace Quorate.Migration.Files;

/// <summary>How much of one file has been read.</summary>
internal readonly record struct ReadProgress(string File, long Bytes, long TotalBytes);

/// <summary>
/// The state that a ZooKeeper server's files contain (zookeeper-files.md §1). The built-in nodes exist, and every ephemeral node has a
/// session. The data of zookeeper_stats nodes is not current.
/// </summary>
internal sealed class ZooKeeperImage
{
    private const int MaxAttempts = 4;

    private readonly ImageTree _tree;
    private readonly int[] _order;
    private readonly List<ZooKeeperAcl[]> _acls = [];

    /// <summary>Takes over a tree, and numbers its nodes and the ACLs that are in use.</summary>
    public ZooKeeperImage(ImageTree tree, ZooKeeperPosition position, long lastTime, IReadOnlyList<string> warnings)
    {
        _tree = tree;
        _order = new int[tree.Count];
        Position = position;
        LastTime = lastTime;
        Warnings = warnings;
        var aclIndexes = new Dictionary<int, int>();
        var pending = new Stack<int>([ImageTree.Root]);
        for (int index = 0; pending.TryPop(out int node); index++)
        {
            ref var row = ref tree[node];
            var kind = tree.KindOf(row.Stat.EphemeralOwner);
            if (row.Acl == AclTable.Missing)
                throw new InvalidDataException($"the ACL of {tree.PathOf(node)} is missing");
            if (kind == ZooKeeperNodeKind.Ephemeral && row.Children > 0)
                throw new InvalidDataException($"the ephemeral node {tree.PathOf(node)} has children");
            if (kind == ZooKeeperNodeKind.Ttl)
                row.Stat.EphemeralOwner |= PersistedStat.TtlOwner; // ZooKeeper 3.5.3 set only the top bit
            if (aclIndexes.TryAdd(row.Acl, _acls.Count))
                _acls.Add(tree.Acls[row.Acl]);
            row.Acl = aclIndexes[row.Acl];
            row.Index = index;
            _order[index] = node;
            DataBytes += row.DataLength;
            NameBytes += row.NameLength;
            LastTime = Math.Max(LastTime, row.Stat.Mtime);
            for (int child = row.FirstChild; child != 0; child = tree[child].Next)
                pending.Push(child);
        }
    }

    public ZooKeeperPosition Position { get; }

    /// <summary>Gets the timeout of each session in milliseconds, in the order of the session ids.</summary>
    public IReadOnlyDictionary<long, int> Sessions => _tree.Sessions;

    public IReadOnlyList<ZooKeeperAcl[]> Acls => _acls;

    public IReadOnlyList<string> Warnings { get; }

    /// <summary>Gets whether the files have a digest, and the tree matches the latest one.</summary>
    public bool DigestVerified => _tree.Digest.IsVerified;

    public int NodeCount => _order.Length;

    public long DataBytes { get; }

    public long NameBytes { get; }

    /// <summary>Gets the latest time of a node or a replayed transaction, in Unix milliseconds.</summary>
    public long LastTime { get; }

    /// <summary>Gets a node. The order is depth-first with parents first; the order of siblings differs between servers.</summary>
    public ZooKeeperNode this[int index] => new(_tree, _order[index]);

    /// <summary>Reads the files of a server, which may be running. Directories without files yield the empty tree.</summary>
    /// <exception cref="ZooKeeperFileException">A file is unreadable or damaged, or transactions are missing.</exception>
    public static ZooKeeperImage Read(
        string dataDir,
        string dataLogDir,
        Action<ReadProgress>? progress = null,
        CancellationToken cancellation = default
    )
    {
        var directory = new ZooKeeperDirectory(dataDir, dataLogDir);
        for (int attempt = 1; ; attempt++)
        {
            var files = directory.AllFiles();
            try
            {
                return new ImageLoader(directory, progress, cancellation).Load();
            }
            catch (ZooKeeperFileException) when (attempt < MaxAttempts)
            {
                // A running server may have purged a file, or may not have flushed its log yet.
                if (directory.AllFiles().SequenceEqual(files))
                    throw;
            }
        }
    }

    public string PathOf(int index) => _tree.PathOf(_order[index]);

    /// <summary>Returns the index of a node, or -1 if it does not exist.</summary>
    public int Find(ReadOnlySpan<byte> path) => _tree.Find(path) is > 0 and var node ? _tree[node].Index : -1;
}
