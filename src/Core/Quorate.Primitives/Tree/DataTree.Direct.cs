namespace Quorate.Primitives.Tree;

/// <summary>
/// Answers the queries of direct clients. A query is a path; the response is an error code, followed on success by stat and data.
/// </summary>
internal sealed partial class DataTree : IDirectMachine
{
    public void BeginAnonymousRequest(ByteWriter request) => TreeRequests.Begin(request, []);

    public void ListChildren(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer) =>
        ChildList.Write(this, asker, query, answer);

    public void Answer(in PublicKey asker, ReadOnlySpan<byte> query, ByteWriter answer)
    {
        int node = Find(query);
        int error =
            node == 0 ? TreeError.NoNode
            : Allows(Access(node), TreePerms.Read, Identities.Of(asker), IdentitySource.ClientSignature) ? TreeError.Ok
            : TreeError.NoAuth;
        answer.Int32(error);
        if (error != TreeError.Ok)
            return;
        // All replicas must give the same answer, so a member's own view of the ensemble is not used.
        bool isOwn = _rows[node].DataSource == NodeDataSource.Ensemble;
        (isOwn ? StoredStat(node) : Stat(node)).WriteTo(answer.Take(TreeStat.Size));
        answer.Bytes(isOwn ? Stored(node) : Data(node));
    }

    /// <summary>
    /// Returns the zxid of the last change to a query's result, or 0 if unknown. A stat does not reflect permissions; a missing node
    /// changes only with the children of its nearest ancestor.
    /// </summary>
    public long ChangedBy(ReadOnlySpan<byte> query)
    {
        int node = Find(query);
        if (node != 0 && _rows[node].DataSource == NodeDataSource.Usage)
            return 0; // it changes without a transaction of its own
        if (node != 0)
            return Allows(Access(node), TreePerms.Read, []) ? Math.Max(Stat(node).Mzxid, Stat(node).Pzxid) : 0;
        return TreePaths.TryHash(query, out _) ? Stat(NearestAbove(query)).Pzxid : 0;
    }

    /// <summary>Finds the nearest existing ancestor in one pass from the root, because a path can have a million components.</summary>
    private int NearestAbove(ReadOnlySpan<byte> path)
    {
        int node = Root;
        ulong hash = TreePaths.RootHash;
        while (true)
        {
            path = path[1..];
            int slash = path.IndexOf((byte)'/');
            var name = slash < 0 ? path : path[..slash];
            hash = TreePaths.ChildHash(hash, name);
            if (Child(node, hash, name) is not (not 0 and var child))
                return node;
            node = child;
            path = path[name.Length..];
        }
    }

    private int Child(int parent, ulong hash, ReadOnlySpan<byte> name)
    {
        int probe = 0;
        while (_index.Find(hash, ref probe) is not 0 and var node)
            if (_rows[node].Parent == parent && name.SequenceEqual(_slabs.Span(_rows[node].Name, _rows[node].NameLength)))
                return node;
        return 0;
    }
}
