using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>The source of the data that a read of a node returns.</summary>
internal enum NodeDataSource
{
    AsStored,

    /// <summary>A zookeeper_stats node, which shows the usage of its quota.</summary>
    Usage,

    /// <summary>/zookeeper/config, which shows this member's view of the ensemble.</summary>
    Ensemble,
}

/// <summary>
/// A znode, in one cache line. Fields that only a modified node, a parent or an owned node needs are in its <see cref="NodeSide"/>.
/// </summary>
internal struct NodeRow : IHashed
{
    /// <summary>The value of <see cref="Access"/> in a free row.</summary>
    public const int FreeMark = -1;

    public ulong PathHash;
    readonly ulong IHashed.Hash => PathHash;
    public long Czxid;
    public long Ctime;

    /// <summary>0 for the root.</summary>
    public int Parent;

    /// <summary>The next sibling, or 0 after the last. In a free row, the next free row.</summary>
    public int Next;

    /// <summary>The previous sibling; the first child links to the last. In a free row, the previous free row.</summary>
    public int Previous;
    public uint Name;
    public uint Data;
    public int NameLength;

    /// <summary>The size of the data, or -1 if the data is null.</summary>
    public int DataLength;

    /// <summary>The number of the node's list in <see cref="AccessLists"/>.</summary>
    public int Access;

    /// <summary>The side record, or 0 for a leaf that has no owner and was never modified.</summary>
    public int Side;

    /// <summary>The source of the node's data. It is not part of the state, and a restore rebuilds it.</summary>
    public NodeDataSource DataSource;

    public readonly int StoredLength => Math.Max(0, DataLength);

    /// <summary>Starts loading the side and the data, which most lookups read next.</summary>
    public readonly void PrefetchParts(StructPool<NodeSide> sides, ByteSlabs slabs)
    {
        if (Side != 0)
            Prefetch.Struct(ref sides[Side]);
        Prefetch.Bytes(slabs.Span(Data, StoredLength));
    }

    /// <summary>Hashes the node's stat for the tree's digest. The result does not depend on whether the node has a side.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)] // a restore calls it for every node, before tiered compilation begins
    public readonly ulong StatFingerprint(StructPool<NodeSide> sides, AccessLists lists)
    {
        ulong h = Hash64.Mix(PathHash, (ulong)Czxid);
        h = Hash64.Mix(h, (ulong)Ctime);
        h = Hash64.Mix(h, lists.HashOf(Access));
        if (Side == 0)
        {
            h = Hash64.Mix(h, (ulong)Czxid);
            h = Hash64.Mix(h, (ulong)Czxid);
            h = Hash64.Mix(h, (ulong)Ctime);
            h = Hash64.Mix(h, 0);
            h = Hash64.Mix(h, 0);
            return Hash64.Mix(h, 0);
        }
        ref var side = ref sides[Side];
        h = Hash64.Mix(h, (ulong)side.Mzxid);
        h = Hash64.Mix(h, (ulong)side.Pzxid);
        h = Hash64.Mix(h, (ulong)side.Mtime);
        h = Hash64.Mix(h, (ulong)side.Owner);
        h = Hash64.Mix(h, (ulong)(uint)side.Version << 32 | (uint)side.Cversion);
        return Hash64.Mix(h, (uint)side.Aversion);
    }
}

/// <summary>
/// The additional fields of a znode that was modified, has had children, or has an owner. For a node without them, mzxid and pzxid equal
/// czxid, mtime equals ctime, and all others are 0.
/// </summary>
internal struct NodeSide
{
    public long Mzxid;
    public long Pzxid;
    public long Mtime;
    public long Owner;
    public int Version;

    /// <summary>The number of children ever created, which differs from the cversion that clients see (zookeeper.md §2.2).</summary>
    public int Cversion;
    public int Aversion;

    public int FirstChild;
    public int Children;

    /// <summary>The row that has this side; 0 in a free side.</summary>
    public int Node;

    // Links the nodes of one owner. In a free side, links the free sides.
    public int OwnedNext;
    public int OwnedPrevious;
}
