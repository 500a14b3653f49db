namespace Quorate.Primitives.Tree;

/// <summary>The source of the data that a read of a node returns.</summary>
internal enum NodeDataSource
{
    AsStored,

    /// <summary>A zookeeper_stats node: what its quota counts.</summary>
    Usage,

    /// <summary>/zookeeper/config: what this member knows of the ensemble.</summary>
    Ensemble,
}

/// <summary>
/// A znode, in one cache line. Fields that only a modified node, a parent or an owned node needs are in its <see cref="NodeSide"/>.
/// </summary>
internal struct NodeRow : IHashed
{
    /// <summary>Never a row's own list: the row is free.</summary>
    public const int FreeMark = -1;

    public ulong PathHash;
    readonly ulong IHashed.Hash => PathHash;
    public long Czxid, Ctime;

    /// <summary>0 for the root.</summary>
    public int Parent;

    /// <summary>The next sibling, 0 after the last. In a free row: the next free one.</summary>
    public int Next;

    /// <summary>The sibling before; the first one's is the last of all. In a free row: the free one before.</summary>
    public int Previous;
    public uint Name, Data;
    public int NameLength;

    /// <summary>-1: null.</summary>
    public int DataLength;

    /// <summary>In <see cref="AccessLists"/>; <see cref="FreeMark"/> when the row is free.</summary>
    public int Access;

    /// <summary>The side record, or 0 for a leaf that has no owner and was never modified.</summary>
    public int Side;

    /// <summary>The source of the node's data. It is not part of the state, and a restore rebuilds it.</summary>
    public NodeDataSource DataSource;

    public readonly int StoredLength => Math.Max(0, DataLength);
}

/// <summary>
/// The additional fields of a znode that was modified, has had children, or has an owner. For a node without them, mzxid and pzxid equal
/// czxid, mtime equals ctime, and all others are 0.
/// </summary>
internal struct NodeSide
{
    public long Mzxid, Pzxid, Mtime, Owner;
    public int Version;

    /// <summary>As stored: creations of children (zookeeper.md §2.2).</summary>
    public int Cversion;
    public int Aversion;

    public int FirstChild;
    public int Children;

    /// <summary>The row that has this side; 0 in a free side.</summary>
    public int Node;

    /// <summary>The list of what one owner has. In a free side: the list of free sides.</summary>
    public int OwnedNext, OwnedPrevious;
}
