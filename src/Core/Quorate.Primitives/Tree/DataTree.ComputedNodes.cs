namespace Quorate.Primitives.Tree;

/// <summary>
/// Computes the data of two kinds of node that are not replicated: quota usage, which is derived from the tree, and /zookeeper/config,
/// which shows the member's own view of the ensemble. Neither is in the digest or a snapshot, and neither needs a transaction.
/// </summary>
internal sealed partial class DataTree
{
    private readonly QuotaChecker _quotaChecker;
    private readonly QuotaTable _quotas;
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
            return _quotaChecker.UsageText(_quotas.OfStats(node));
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
}
