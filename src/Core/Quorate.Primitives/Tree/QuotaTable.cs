using System.Runtime.CompilerServices;

namespace Quorate.Primitives.Tree;

/// <summary>
/// Indexes quotas by path. Usage is derived from the tree and is not replicated, so it needs no repair after a restore or an upgrade. Preparing a
/// change costs one comparison if no quota exists, and otherwise one lookup per path component.
/// </summary>
internal sealed class QuotaTable(DataTree tree)
{
    private static ReadOnlySpan<byte> QuotaRoot => "/zookeeper/quota"u8;

    private readonly Dictionary<int, Quota> _byHash = [];
    private readonly Dictionary<int, Quota> _byStats = [];
    private readonly List<Quota> _over = [];
    private readonly ByteWriter _overPath = new();
    private readonly List<Quota> _uncommitted = [];
    private readonly Queue<Ahead> _ahead = new();

    /// <summary>The usage that a pending transaction adds to a quota.</summary>
    private readonly record struct Ahead(Quota Quota, long Sequence, QuotaUsage Usage);

    public bool Any => _byHash.Count > 0;

    /// <summary>Gets or sets whether pending usage is tracked (enforceQuota), so that limits also hold for overlapping requests.</summary>
    public bool IsEnforced { get; set; }

    /// <summary>Returns the quotas that cover a path, from the root down. The list is valid until the next call.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public List<Quota> Covering(ReadOnlySpan<byte> path)
    {
        if (path.SequenceEqual(_overPath.Written) && !path.IsEmpty)
            return _over; // a change is checked, and then expected
        _overPath.Clear();
        _overPath.Bytes(path);
        _over.Clear();
        ulong hash = TreePaths.RootHash;
        for (int end = 0, compared = 0; ; )
        {
            tree.Meter.Spend(Work.Visit);
            if (Find(hash, path[..end], compared) is { } quota)
            {
                _over.Add(quota);
                compared = end;
            }
            if (end >= path.Length)
                return _over;
            int next = TreePaths.EndOfName(path, end);
            hash = TreePaths.ChildHash(hash, path[(end + 1)..next]);
            end = next;
        }
    }

    /// <summary>Counts a change that is being prepared, until <see cref="Rollback"/>, or until it is applied.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void Expect(ReadOnlySpan<byte> path, int nodes, long bytes)
    {
        if (!Any || (nodes == 0 && bytes == 0))
            return;
        foreach (var quota in Covering(path))
        {
            if (!quota.IsInRequest)
            {
                (quota.IsInRequest, quota.Committed) = (true, quota.Pending);
                _uncommitted.Add(quota);
            }
            quota.Pending = new(quota.Pending.Nodes + nodes, quota.Pending.Bytes + bytes);
        }
    }

    public void Commit(long sequence)
    {
        foreach (var quota in _uncommitted)
        {
            _ahead.Enqueue(new Ahead(quota, sequence, quota.Pending.Without(quota.Committed)));
            quota.IsInRequest = false;
        }
        _uncommitted.Clear();
    }

    public void Rollback()
    {
        foreach (var quota in _uncommitted)
            (quota.IsInRequest, quota.Pending) = (false, quota.Committed);
        _uncommitted.Clear();
    }

    public void Release(long sequence)
    {
        while (_ahead.TryPeek(out var ahead) && ahead.Sequence <= sequence)
            ahead.Quota.Pending = ahead.Quota.Pending.Without(_ahead.Dequeue().Usage);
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
            _byHash[(int)hash] = quota = new Quota(target.ToArray(), hash) { Next = _byHash.GetValueOrDefault((int)hash) };
            _overPath.Clear();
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
            Drop((int)hash, quota);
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
        _overPath.Clear();
        _uncommitted.Clear();
        _ahead.Clear();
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

    /// <param name="from">The length of an enclosing quota's path. The hash stands for that part, or nested quotas would take quadratic time.</param>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private Quota? Find(ulong hash, ReadOnlySpan<byte> path, int from = 0)
    {
        _byHash.TryGetValue((int)hash, out var quota);
        while (
            quota is not null
            && !(quota.Hash == hash && quota.Path.Length == path.Length && path[from..].SequenceEqual(quota.Path.AsSpan(from)))
        )
            quota = quota.Next;
        return quota;
    }

    private void Drop(int hash, Quota quota)
    {
        _overPath.Clear();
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
