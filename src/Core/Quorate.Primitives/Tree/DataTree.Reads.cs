namespace Quorate.Primitives.Tree;

/// <summary>
/// Implements the reads of the frontend, without allocation. A node is a number that is valid until the next Apply; 0 means none.
/// </summary>
internal sealed partial class DataTree
{
    private readonly Comparison<int> _byName;
    private readonly IdentitySet _checked = new();
    private long _identitySets;
    private int[] _scratchRows = new int[16];
    private byte[] _scratchPath = new byte[256];

    /// <summary>Returns the node, or 0 if it does not exist or the path is invalid. The empty path is the root.</summary>
    public int Find(ReadOnlySpan<byte> path) => TreePaths.TryHash(path, out ulong hash) ? Find(hash, path) : 0;

    public TreeStat Stat(int node) => _rows[node].DataSource == NodeDataSource.AsStored ? StoredStat(node) : ComputedStat(node);

    public TreeStat StoredStat(int node)
    {
        ref var row = ref _rows[node];
        if (row.Side == 0)
            return new TreeStat(row.Czxid, row.Czxid, row.Ctime, row.Ctime, 0, 0, 0, 0, row.StoredLength, 0, row.Czxid);
        ref var side = ref _sides[row.Side];
        return new TreeStat(
            row.Czxid,
            side.Mzxid,
            row.Ctime,
            side.Mtime,
            side.Version,
            unchecked(2 * side.Cversion - side.Children),
            side.Aversion,
            NodeOwner.SessionOf(side.Owner),
            row.StoredLength,
            side.Children,
            side.Pzxid
        );
    }

    /// <summary>Returns the data, which is empty if it is null.</summary>
    public ReadOnlySpan<byte> Data(int node) => _rows[node].DataSource == NodeDataSource.AsStored ? Stored(node) : ComputedData(node);

    /// <summary>Returns the data in an immutable array: the node's own if the data is large, and otherwise a copy.</summary>
    public byte[] KeepData(int node) =>
        (IsComputed(node) ? null : _slabs.OwnArray(_rows[node].Data, _rows[node].StoredLength)) ?? Data(node).ToArray();

    /// <summary>Returns whether the node's data is computed for each read, and so changes without a transaction of its own.</summary>
    public bool IsComputed(int node) => _rows[node].DataSource != NodeDataSource.AsStored;

    /// <summary>Gets the <see cref="NodeOwner"/>, which a Stat hides for containers and TTL nodes.</summary>
    public long OwnerOf(int node) => FactsOf(node).Owner;

    public long Czxid(int node) => _rows[node].Czxid;

    public ulong PathHashOf(int node) => _rows[node].PathHash;

    /// <summary>Returns the parent, or 0 for the root.</summary>
    public int ParentOf(int node) => _rows[node].Parent;

    public bool DataIsNull(int node) => _rows[node].DataLength < 0 && Data(node).IsEmpty;

    public ReadOnlySpan<byte> Stored(int node) => _slabs.Span(_rows[node].Data, _rows[node].StoredLength);

    /// <summary>The number of the node's access list.</summary>
    public int Access(int node) => _rows[node].Access;

    /// <summary>Returns the entries of an access list. The caller must mask digests (zookeeper.md §2.5).</summary>
    public AclReader Acl(int access) => new(_access.BytesOf(access));

    /// <summary>Returns whether these identities (<see cref="Identities.Encode"/>) have any of the permissions.</summary>
    public bool Allows(int access, int perms, ReadOnlySpan<byte> identities) => Allows(access, perms, identities, MemberIdentitySource);

    public bool Allows(int access, int perms, ReadOnlySpan<byte> identities, IdentitySource source)
    {
        ref readonly var list = ref _access[access];
        if (AllowsEveryone(list, perms))
            return true;
        // Queries of the host call this too. They are not in a flight record, so they must not change the cost of later checks.
        _checked.Load(identities, int.MaxValue, source, serial: 0);
        return (_checked.PermsIn(list, identities, Meter) & perms) != 0;
    }

    public ref readonly AccessList ListOf(int access) => ref _access[access];

    public bool AllowsEveryone(in AccessList list, int perms) => (list.WorldPerms & perms) != 0 || _options.SkipAcl;

    /// <summary>Loads the first identities of a connection to this member into a set, for many checks.</summary>
    public void Load(IdentitySet set, ReadOnlySpan<byte> identities, int count) => Load(set, identities, count, MemberIdentitySource);

    private void Load(IdentitySet set, ReadOnlySpan<byte> identities, int count, IdentitySource source)
    {
        Meter.Spend(Work.Lookup + identities.Length);
        set.Load(identities, count, source, ++_identitySets);
    }

    private IdentitySource MemberIdentitySource => _options.IsByzantine ? IdentitySource.ByzantineMember : IdentitySource.Trusted;

    public int CountBelow(int node) => node == Root ? _nodes - 1 : _children.CountBelow(node);

    /// <inheritdoc cref="ChildLinks.BytesOf"/>
    public long SubtreeBytes(int node) => _children.BytesOf(node);

    public int ChildCount(int node) => _rows[node].Side == 0 ? 0 : _sides[_rows[node].Side].Children;

    public int FirstChild(int node) => _rows[node].Side == 0 ? 0 : _sides[_rows[node].Side].FirstChild;

    public int NextSibling(int node)
    {
        Meter.Spend(Work.Visit);
        return _rows[node].Next;
    }

    /// <summary>Returns the last component of the node's path.</summary>
    public ReadOnlySpan<byte> Name(int node) => _slabs.Span(_rows[node].Name, _rows[node].NameLength);

    /// <summary>Returns the children in bytewise order, in a buffer that is valid until the next call.</summary>
    public ReadOnlySpan<int> SortedChildren(int node)
    {
        int count = ChildCount(node);
        if (_scratchRows.Length < count)
            _scratchRows = new int[Math.Max(count, _scratchRows.Length * 2)];
        var children = _scratchRows.AsSpan(0, count);
        int at = 0;
        bool sorted = true;
        for (int child = FirstChild(node); child != 0; child = NextSibling(child))
        {
            sorted = sorted && (at == 0 || Name(children[at - 1]).SequenceCompareTo(Name(child)) <= 0);
            children[at++] = child;
        }
        if (!sorted)
            children.Sort(_byName);
        return children;
    }

    public void WritePath(int node, ByteWriter into) => FillPath(node, into.Take(PathLength(node)));

    /// <summary>Counts the nodes below this one by visiting them (getAllChildrenNumber).</summary>
    public long Descendants(int node)
    {
        if (node == Root)
            return _nodes - 1;
        long count = 0;
        for (int at = NextInSubtree(node, node); at != 0; at = NextInSubtree(at, node))
            count++;
        return count;
    }

    /// <summary>Returns the session's first ephemeral node, or 0 for none.</summary>
    public int FirstEphemeral(long session) => _owned.First(NodeOwner.OfSession(session));

    public int NextEphemeral(int node)
    {
        Meter.Spend(Work.Visit);
        return _owned.Next(node);
    }

    public int Find(ulong hash, ReadOnlySpan<byte> path)
    {
        Meter.Spend(Work.Lookup + path.Length);
        for (int probe = 0; _index.Find(hash, ref probe) is not 0 and var node; )
            if (IsAt(node, path))
                return node;
        return 0;
    }

    private bool IsAt(int node, ReadOnlySpan<byte> path)
    {
        if (TreePaths.IsRoot(path))
            return node == Root;
        _rows[node].PrefetchParts(_sides, _slabs);
        while (node != Root)
        {
            ref var row = ref _rows[node];
            Meter.Spend(Work.Visit);
            int start = path.Length - row.NameLength;
            if (start < 1 || path[start - 1] != '/' || !path[start..].SequenceEqual(_slabs.Span(row.Name, row.NameLength)))
                return false;
            path = path[..(start - 1)];
            node = row.Parent;
        }
        return path.IsEmpty;
    }

    private int PathLength(int node)
    {
        if (node == Root)
            return 1;
        int length = 0;
        for (; node != Root; node = _rows[node].Parent)
            length += _rows[node].NameLength + 1;
        return length;
    }

    private void FillPath(int node, Span<byte> path)
    {
        path[0] = (byte)'/';
        for (int end = path.Length; node != Root; node = _rows[node].Parent)
        {
            var name = Name(node);
            name.CopyTo(path[(end - name.Length)..]);
            Meter.Spend(Work.Visit + name.Length);
            end -= name.Length + 1;
            path[end] = (byte)'/';
        }
    }

    /// <summary>Returns the node's path in a buffer that is valid until the next call.</summary>
    private ReadOnlySpan<byte> ScratchPath(int node)
    {
        int length = PathLength(node);
        if (length > _scratchPath.Length)
            _scratchPath = new byte[Math.Max(length, _scratchPath.Length * 2)];
        FillPath(node, _scratchPath.AsSpan(0, length));
        return _scratchPath.AsSpan(0, length);
    }

    /// <summary>Returns the next node of a subtree in preorder, or 0 after the last, so a subtree can be walked in slices.</summary>
    public int NextInSubtree(int node, int top)
    {
        Meter.Spend(Work.Visit);
        int child = FirstChild(node);
        if (child != 0)
            return child;
        for (; node != top; node = _rows[node].Parent)
            if (_rows[node].Next != 0)
                return _rows[node].Next;
        return 0;
    }
}
