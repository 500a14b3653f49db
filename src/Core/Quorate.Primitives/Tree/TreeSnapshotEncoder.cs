namespace Quorate.Primitives.Tree;

/// <summary>
/// Encodes the snapshot of a <see cref="DataTree"/> without building the tree. The first slice holds the digest, so the caller passes all
/// nodes twice: to <see cref="Measure"/>, parents first, and then to <see cref="WriteRow"/>. Rows are numbered from 1, which is the root.
/// </summary>
internal sealed class TreeSnapshotEncoder(int nodes)
{
    private readonly AccessLists _access = new();
    private readonly ulong[] _pathHashes = new ulong[nodes + 1];
    private long _nodeBytes;

    public ulong Digest { get; private set; }

    /// <summary>Gets the <see cref="MemoryUse.Live"/> bytes of the restored tree.</summary>
    public long MemoryBytes => _nodeBytes + DataTree.AccessListCopies * _access.Bytes;

    /// <summary>Returns the <see cref="NodeRow.Access"/> of an encoded access list.</summary>
    public int AddAccessList(ReadOnlySpan<byte> list) => _access.Intern(list);

    public static void WriteRow(in Node node, ByteWriter into)
    {
        into.Int32(node.Number);
        into.Int32(node.Row.Parent);
        into.Int64(node.Row.Czxid);
        into.Int64(node.Row.Ctime);
        into.Int32(node.Row.Access);
        into.Sized(node.Name);
        into.Int32(node.Row.DataLength);
        into.Bytes(node.Data);
        into.Bool(node.NeedsSide);
        if (!node.NeedsSide)
            return;
        into.Int64(node.Side.Mzxid);
        into.Int64(node.Side.Pzxid);
        into.Int64(node.Side.Mtime);
        into.Int64(node.Side.Owner);
        into.Int32(node.Side.Version);
        into.Int32(node.Side.Cversion);
        into.Int32(node.Side.Aversion);
    }

    public void Measure(in Node node)
    {
        var row = node.Row;
        var side = node.Side;
        ulong hash = row.Parent == 0 ? TreePaths.RootHash : TreePaths.ChildHash(_pathHashes[row.Parent], node.Name);
        _pathHashes[node.Number] = hash;
        Digest += Hash64.Of(node.Data, Hash64.Mix(hash, (ulong)row.DataLength));
        ReadOnlySpan<ulong> stat =
        [
            (ulong)row.Czxid,
            (ulong)row.Ctime,
            _access.HashOf(row.Access),
            (ulong)side.Mzxid,
            (ulong)side.Pzxid,
            (ulong)side.Mtime,
            (ulong)side.Owner,
            (ulong)(uint)side.Version << 32 | (uint)side.Cversion,
            (uint)side.Aversion,
        ];
        foreach (ulong value in stat)
            hash = Hash64.Mix(hash, value);
        Digest += hash;
        _nodeBytes += DataTree.SlotMemory + DataTree.IndexMemory + (node.NeedsSide ? DataTree.SideMemory : 0);
        _nodeBytes += (long)ByteSlabs.LiveBytesOf(node.Name.Length) + ByteSlabs.LiveBytesOf(node.Data.Length);
    }

    /// <summary>Writes what precedes the rows.</summary>
    public void WriteFirst(ByteWriter into)
    {
        into.UInt32(DataTree.SnapshotMark);
        into.UInt64(Digest);
        into.Int32(nodes);
        into.Int32(nodes + 1);
        into.Int32(_access.Count);
        _access.Freeze().Write(int.MaxValue, into);
    }

    /// <summary>A znode to encode. The links, hashes and slab addresses in its row and side are ignored.</summary>
    internal ref struct Node
    {
        public int Number;
        public NodeRow Row;
        public NodeSide Side;
        public ReadOnlySpan<byte> Name;
        public ReadOnlySpan<byte> Data;

        public readonly bool NeedsSide =>
            Side.Mzxid != Row.Czxid
            || Side.Pzxid != Row.Czxid
            || Side.Mtime != Row.Ctime
            || Side.Owner != NodeOwner.None
            || (Side.Version | Side.Cversion | Side.Aversion | Side.Children) != 0;
    }
}
