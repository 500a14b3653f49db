namespace Quorate.Primitives.Tree;

/// <summary>
/// Computes the data of two kinds of node that are not replicated: quota usage, which is derived from the tree, and /zookeeper/config,
/// which shows the member's own view of the ensemble. Neither is in the digest or a snapshot, and neither needs a transaction.
/// </summary>
internal sealed partial class DataTree
{
    private const int LogIntervalMillis = 60_000;
    private readonly QuotaTable _quotas = new();
    private byte[]? _ensemble;
    private long _ensembleZxid;
    private long _ensembleMillis;

    /// <summary>Sets the content of /zookeeper/config, or restores the stored data if null. The caller notifies watchers.</summary>
    /// <param name="zxid">The zxid of the change. A client that reconnects with a lower one has missed it.</param>
    public void SetEnsemble(byte[]? text, long zxid, long timeMillis)
    {
        _ensemble = text;
        _ensembleZxid = zxid;
        _ensembleMillis = timeMillis;
    }

    /// <summary>Marks the rows whose data is computed, after a restore.</summary>
    private void FindComputedNodes()
    {
        _quotas.Clear();
        if (Find("/zookeeper/config"u8) is not 0 and var config)
            _rows[config].DataSource = NodeDataSource.Ensemble;
        int home = Find("/zookeeper/quota"u8);
        if (home == 0)
            return;
        for (int node = NextInSubtree(home, home); node != 0; node = NextInSubtree(node, home))
            OnNodeCreated(ScratchPath(node), node);
    }

    private void OnNodeCreated(ReadOnlySpan<byte> path, int node)
    {
        if (_quotas.OnCreated(path, node))
            _rows[node].DataSource = NodeDataSource.Usage;
    }

    private ReadOnlySpan<byte> ComputedData(int node)
    {
        if (_rows[node].DataSource == NodeDataSource.Usage)
            return Counted(_quotas.OfStats(node)).Text;
        return _ensemble ?? Stored(node);
    }

    private TreeStat ComputedStat(int node)
    {
        var stat = StoredStat(node);
        if (_rows[node].DataSource == NodeDataSource.Usage)
            return stat with { DataLength = ComputedData(node).Length };
        if (_ensemble is null)
            return stat;
        return stat with { Mzxid = _ensembleZxid, Mtime = _ensembleMillis, Version = -1, DataLength = _ensemble.Length };
    }

    private Quota Counted(Quota quota)
    {
        if (quota.IsCounted)
            return quota;
        int top = Find(quota.Path);
        long nodes = 0;
        long bytes = 0;
        for (int node = top; node != 0; node = NextInSubtree(node, top))
        {
            nodes++;
            bytes += _rows[node].StoredLength;
        }
        quota.Begin(nodes, bytes);
        return quota;
    }

    /// <summary>
    /// Checks a write against the nearest quota that has limits (ZooKeeperServer.checkQuota). A hard limit takes precedence; exceeding a
    /// soft limit is only logged.
    /// </summary>
    private int CheckQuota(ReadOnlySpan<byte> path, int nodes, long bytes, long timeMillis)
    {
        if (!_options.EnforceQuota || !_quotas.Any)
            return 0;
        Quota? nearest = null;
        foreach (var quota in _quotas.Covering(path))
            if (quota.LimitsRow != 0)
                nearest = quota;
        if (nearest is null)
            return 0;
        Counted(nearest);
        var limits = nearest.Limits ??= QuotaLimits.Parse(Stored(nearest.LimitsRow));
        long nodesAfter = nearest.Nodes + nearest.PendingNodes + nodes;
        long bytesAfter = nearest.Bytes + nearest.PendingBytes + bytes;
        if (nodes != 0 && !Fits(nearest, "nodes", nodesAfter, limits.HardNodes, limits.Nodes, timeMillis))
            return TreeError.QuotaExceeded;
        if (bytes != 0 && !Fits(nearest, "bytes", bytesAfter, limits.HardBytes, limits.Bytes, timeMillis))
            return TreeError.QuotaExceeded;
        return 0;
    }

    private bool Fits(Quota quota, string what, long after, long hard, long soft, long timeMillis)
    {
        bool isHard = hard >= 0;
        long limit = isHard ? hard : soft;
        if (limit < 0 || after <= limit)
            return true;
        if (_log is not null && (quota.LoggedAt is not { } last || Math.Abs(timeMillis - last) >= LogIntervalMillis))
        {
            quota.LoggedAt = timeMillis;
            string path = quota.Path.Length == 0 ? "/" : System.Text.Encoding.UTF8.GetString(quota.Path);
            _log.Log(
                LogEvent.QuotaExceeded,
                Severity.Warning,
                isHard
                    ? $"quota of {path}: a write was refused, because {after} {what} would exceed the hard limit of {limit}"
                    : $"quota of {path}: {after} {what} exceed the soft limit of {limit}"
            );
        }
        return !isHard;
    }
}
