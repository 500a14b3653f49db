namespace Quorate.Primitives.Tree;

/// <summary>
/// Indexes quotas by path. Usage is derived from the tree and is not replicated, so it needs no repair after a restore or an upgrade. Preparing a
/// change costs one comparison if no quota exists, and otherwise one lookup per path component.
/// </summary>
internal sealed class QuotaTable
{
    private static ReadOnlySpan<byte> QuotaRoot => "/zookeeper/quota"u8;

    private readonly Dictionary<ulong, Quota> _byHash = [];
    private readonly Dictionary<int, Quota> _byStats = [];
    private readonly List<Quota> _over = [];
    private readonly List<Ahead> _uncommitted = [];
    private readonly Queue<Ahead> _ahead = new();

    /// <summary>The usage that a pending transaction adds to a quota.</summary>
    private readonly record struct Ahead(Quota Quota, long Sequence, int Nodes, long Bytes);

    public bool Any => _byHash.Count > 0;

    /// <summary>Gets or sets whether pending usage is tracked (enforceQuota), so that limits also hold for overlapping requests.</summary>
    public bool IsEnforced { get; set; }

    /// <summary>Returns the quotas that cover a path, from the root down. The list is valid until the next call.</summary>
    public List<Quota> Covering(ReadOnlySpan<byte> path)
    {
        _over.Clear();
        ulong hash = TreePaths.RootHash;
        int end = 0;
        while (true)
        {
            if (Find(hash, path[..end]) is { } quota)
                _over.Add(quota);
            if (end >= path.Length)
                return _over;
            int slash = path[(end + 1)..].IndexOf((byte)'/');
            int next = slash < 0 ? path.Length : end + 1 + slash;
            hash = TreePaths.ChildHash(hash, path[(end + 1)..next]);
            end = next;
        }
    }

    /// <summary>Counts a change that is being prepared, until <see cref="Rollback"/>, or until it is applied.</summary>
    public void Expect(ReadOnlySpan<byte> path, int nodes, long bytes)
    {
        if (!Any || (nodes == 0 && bytes == 0))
            return;
        foreach (var quota in Covering(path))
        {
            _uncommitted.Add(new Ahead(quota, 0, nodes, bytes));
            quota.PendingNodes += nodes;
            quota.PendingBytes += bytes;
        }
    }

    public void Commit(long sequence)
    {
        foreach (var ahead in _uncommitted)
            _ahead.Enqueue(ahead with { Sequence = sequence });
        _uncommitted.Clear();
    }

    public void Rollback()
    {
        foreach (var ahead in _uncommitted)
            Forget(ahead);
        _uncommitted.Clear();
    }

    public void Release(long sequence)
    {
        while (_ahead.Count > 0 && _ahead.Peek().Sequence <= sequence)
            Forget(_ahead.Dequeue());
    }

    /// <summary>Returns the quota whose usage this row shows.</summary>
    public Quota OfStats(int row) => _byStats[row];

    /// <summary>Registers a new node. Returns true if it is the zookeeper_stats node of a quota.</summary>
    public bool OnCreated(ReadOnlySpan<byte> path, int row)
    {
        if (!TryTarget(path, out var target, out bool isStats))
            return false;
        TreePaths.TryHash(target, out ulong hash);
        var quota = Find(hash, target);
        if (quota is null)
        {
            quota = new Quota(target.ToArray()) { Next = _byHash.GetValueOrDefault(hash) };
            _byHash[hash] = quota;
        }
        if (isStats)
            _byStats[quota.StatsRow = row] = quota;
        else
        {
            quota.LimitsRow = row;
            quota.Limits = null;
        }
        return isStats;
    }

    /// <summary>Records that a node has another row number.</summary>
    public void Renumber(ReadOnlySpan<byte> path, int from, int to)
    {
        _byStats.Remove(from);
        OnCreated(path, to);
    }

    public void OnDeleted(ReadOnlySpan<byte> path)
    {
        if (!TryTarget(path, out var target, out bool isStats))
            return;
        TreePaths.TryHash(target, out ulong hash);
        if (Find(hash, target) is not { } quota)
            return;
        if (!isStats)
            quota.LimitsRow = 0;
        else if (_byStats.Remove(quota.StatsRow))
            quota.StatsRow = 0;
        if (quota.LimitsRow == 0 && quota.StatsRow == 0)
            Drop(hash, quota);
    }

    /// <summary>Invalidates the cached limits if the changed node holds them.</summary>
    public void Changed(ReadOnlySpan<byte> path)
    {
        if (!TryTarget(path, out var target, out bool isStats) || isStats)
            return;
        TreePaths.TryHash(target, out ulong hash);
        if (Find(hash, target) is { } quota)
            quota.Limits = null;
    }

    public void Clear()
    {
        _byHash.Clear();
        _byStats.Clear();
        _uncommitted.Clear();
        _ahead.Clear();
    }

    private static void Forget(in Ahead ahead)
    {
        ahead.Quota.PendingNodes -= ahead.Nodes;
        ahead.Quota.PendingBytes -= ahead.Bytes;
    }

    /// <summary>Extracts PATH from /zookeeper/quota/PATH/zookeeper_limits or zookeeper_stats. It is empty for the root.</summary>
    private static bool TryTarget(ReadOnlySpan<byte> path, out ReadOnlySpan<byte> target, out bool isStats)
    {
        target = default;
        isStats = false;
        if (!path.StartsWith(QuotaRoot) || path.Length <= QuotaRoot.Length || path[QuotaRoot.Length] != '/')
            return false;
        var name = TreePaths.Name(path);
        isStats = name.SequenceEqual("zookeeper_stats"u8);
        if (!isStats && !name.SequenceEqual("zookeeper_limits"u8))
            return false;
        target = path[QuotaRoot.Length..^(name.Length + 1)];
        return true;
    }

    private Quota? Find(ulong hash, ReadOnlySpan<byte> path)
    {
        var quota = _byHash.GetValueOrDefault(hash);
        while (quota is not null && !path.SequenceEqual(quota.Path))
            quota = quota.Next;
        return quota;
    }

    private void Drop(ulong hash, Quota quota)
    {
        var first = _byHash[hash];
        if (first == quota)
        {
            if (quota.Next is null)
                _byHash.Remove(hash);
            else
                _byHash[hash] = quota.Next;
            return;
        }
        while (first.Next != quota)
            first = first.Next!;
        first.Next = quota.Next;
    }
}
