using System.IO.Compression;

namespace Quorate.Migration.Files;

/// <summary>Describes which transactions a snapshot contains.</summary>
/// <param name="File">The snapshot. It contains all transactions up to the zxid in its name.</param>
/// <param name="FuzzyEnd">The highest zxid that the snapshot is known to contain a part of.</param>
/// <param name="Digest">The digest in the snapshot's trailer.</param>
internal sealed record SnapshotExtent(ZooKeeperFile File, long FuzzyEnd, RecordedDigest? Digest);

/// <summary>Loads a snapshot into an empty tree (zookeeper-files.md §2).</summary>
internal sealed class SnapshotReader(FileInput input, ImageTree tree)
{
    private const int SealBytes = 13;
    private const int DigestBytes = 20;
    private const long OpenAclReference = -1;

    private readonly Dictionary<long, int> _acls = new() { [OpenAclReference] = AclTable.Open };
    private byte[] _path = new byte[256];
    private int _previous;
    private long _fuzzyEnd;

    public static SnapshotExtent Read(
        ZooKeeperFile snapshot,
        ImageTree tree,
        Action<ReadProgress>? progress,
        CancellationToken cancellation
    )
    {
        FileInput? input = null;
        try
        {
            using var file = ZooKeeperDirectory.Open(snapshot.Path);
            using Stream content = Path.GetExtension(snapshot.Path) switch
            {
                ".gz" => new GZipStream(file, CompressionMode.Decompress),
                ".snappy" => new SnappyJavaStream(file),
                _ => file,
            };
            input = new FileInput(content, content == file ? file.Length : long.MaxValue, () =>
            {
                progress?.Invoke(new ReadProgress(snapshot.Path, file.Position, file.Length));
                cancellation.ThrowIfCancellationRequested();
            });
            return new SnapshotReader(input, tree).ReadContent(snapshot);
        }
        catch (Exception error) when (ZooKeeperFileException.CanWrap(error))
        {
            throw ZooKeeperFileException.Wrap(snapshot.Path, input?.Offset ?? 0, error);
        }
    }

    private SnapshotExtent ReadContent(ZooKeeperFile snapshot)
    {
        if (!input.Take(16).StartsWith("ZKSN\0\0\0\u0002"u8))
            throw new InvalidDataException("the file is not a snapshot of format 2");
        for (int count = input.ReadCount(); count > 0; count--)
            tree.Sessions[input.ReadLong()] = input.ReadInt();
        for (int count = input.ReadCount(); count > 0; count--)
            _acls[input.ReadLong()] = ReadAcl();
        while (input.Take(input.ReadInt()) is not [(byte)'/'] and var path)
            ReadNode(path);
        if (_previous == 0)
            throw new InvalidDataException("the snapshot has no root node");
        CheckSeal();

        // Each of the two trailers can be disabled, so only the remaining length shows which are present.
        RecordedDigest? digest = null;
        if (input.Fill(DigestBytes + SealBytes) >= DigestBytes + SealBytes)
        {
            long offset = input.Offset;
            digest = new RecordedDigest(snapshot.Path, offset, input.ReadLong(), input.ReadInt(), input.ReadLong());
            Contains(digest.Value.Zxid);
            CheckSeal();
        }
        if (input.Fill(1) > 0)
        {
            Contains(input.ReadLong());
            CheckSeal();
        }
        return new SnapshotExtent(snapshot, _fuzzyEnd, digest);
    }

    private int ReadAcl()
    {
        var entries = new List<ZooKeeperAcl>();
        for (int count = input.ReadCount(); count > 0; count--)
            entries.Add(new ZooKeeperAcl(input.ReadInt(), AclTable.Text(input.ReadBuffer(out _)), AclTable.Text(input.ReadBuffer(out _))));
        return tree.Acls.Intern([.. entries]);
    }

    private void ReadNode(ReadOnlySpan<byte> path)
    {
        int parent = ParentOf(path);
        if (path.Length > _path.Length)
            _path = new byte[Math.Max(path.Length, _path.Length * 2)];
        path.CopyTo(_path);
        path = _path.AsSpan(0, path.Length);

        int length = input.ReadInt();
        if (length < -1)
            throw new InvalidDataException($"the length {length} is invalid");
        var record = new RecordReader(input.Take(Math.Max(0, length) + sizeof(long) + PersistedStat.Size));
        var data = record.Take(Math.Max(0, length));
        // The ACLs are written before the nodes, so a node can refer to a newer one. The log then supplies it.
        int acl = _acls.GetValueOrDefault(record.ReadLong(), AclTable.Missing);
        var stat = PersistedStat.Read(record.Take(PersistedStat.Size));
        _previous = tree.Add(parent, path, data, length == -1, acl, stat);

        // The mzxid of this node is the version of the configuration, which can come from a file.
        if (!path.SequenceEqual("/zookeeper/config"u8))
            Contains(Math.Max(stat.Mzxid, stat.Pzxid));
    }

    /// <summary>Finds the parent. In ZooKeeper's depth-first order, it is the previous node or one of its ancestors.</summary>
    private int ParentOf(ReadOnlySpan<byte> path)
    {
        if (_previous == 0)
            return path.IsEmpty ? 0 : throw new InvalidDataException("the first node is not the root");
        var parentPath = ImageTree.ParentPath(path);
        int parent = _previous;
        while (tree[parent].PathLength > parentPath.Length)
            parent = tree[parent].Parent;
        if (!parentPath.SequenceEqual(_path.AsSpan(0, tree[parent].PathLength)))
            parent = tree.Find(parentPath);
        if (parent == 0)
            throw new InvalidDataException("a node has no parent");
        return tree.Child(parent, path[(parentPath.Length + 1)..]) == 0 ? parent : throw new InvalidDataException("a node occurs twice");
    }

    private void Contains(long zxid)
    {
        if (!LogReplay.IsEpochStart(zxid))
            _fuzzyEnd = Math.Max(_fuzzyEnd, zxid);
    }

    private void CheckSeal()
    {
        if (input.Checksum() != input.ReadLong() || !input.Take(5).SequenceEqual("\0\0\0\u0001/"u8))
            throw new InvalidDataException("the checksum of the snapshot is wrong");
    }
}
