namespace Quorate.Migration.Files;

internal enum ZooKeeperNodeKind
{
    Persistent,
    Ephemeral,
    Container,
    Ttl,
}

/// <summary>A view of one node of a <see cref="ZooKeeperImage"/>.</summary>
internal readonly ref struct ZooKeeperNode(ImageTree tree, int node)
{
    private ref readonly ImageRow Row => ref tree[node];

    /// <summary>Gets the parent's index, or -1 for the root.</summary>
    public int Parent => Row.Parent == 0 ? -1 : tree[Row.Parent].Index;

    public ReadOnlySpan<byte> Name => tree.NameOf(node);

    public ReadOnlySpan<byte> Data => tree.DataOf(node);

    public bool DataIsNull => Row.DataIsNull;

    /// <summary>Gets the length of the path in bytes, which is 0 for the root.</summary>
    public int PathLength => Row.PathLength;

    public int Children => Row.Children;

    /// <summary>Gets the index in <see cref="ZooKeeperImage.Acls"/>.</summary>
    public int Acl => Row.Acl;

    public PersistedStat Stat => Row.Stat;

    public ZooKeeperNodeKind Kind => tree.KindOf(Row.Stat.EphemeralOwner);

    /// <summary>Gets the time to live in milliseconds, or 0 for other kinds of node.</summary>
    public long Ttl => Kind == ZooKeeperNodeKind.Ttl ? Row.Stat.EphemeralOwner & PersistedStat.TtlMask : 0;
}
