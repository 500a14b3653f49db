using System.Globalization;
using System.Text.Unicode;

namespace Quorate.Primitives.Tree;

/// <summary>Reports the usage of quotas, and checks writes against their limits.</summary>
internal sealed class QuotaChecker(DataTree tree, QuotaTable quotas, IEventLog? log)
{
    private const int LogIntervalMillis = 60_000;

    private readonly byte[] _text = new byte[64];

    /// <summary>Formats the usage of a quota like StatsTrack. The text is valid until the next call.</summary>
    public ReadOnlySpan<byte> UsageText(Quota quota)
    {
        var (nodes, bytes) = UsageOf(quota);
        Utf8.TryWrite(_text, CultureInfo.InvariantCulture, $"count={nodes},bytes={bytes}", out int length);
        return _text.AsSpan(0, length);
    }

    /// <summary>
    /// Checks a write against the nearest quota that has limits (ZooKeeperServer.checkQuota). A hard limit takes precedence; exceeding a
    /// soft limit is only logged.
    /// </summary>
    public int Check(ReadOnlySpan<byte> path, int nodes, long bytes, long timeMillis)
    {
        if (!quotas.IsEnforced || !quotas.Any)
            return 0;
        Quota? nearest = null;
        foreach (var quota in quotas.Covering(path))
            if (quota.LimitsRow != 0)
                nearest = quota;
        if (nearest is null)
            return 0;
        var usage = UsageOf(nearest);
        var limits = nearest.Limits ??= QuotaLimits.Parse(tree.Stored(nearest.LimitsRow));
        long nodesAfter = usage.Nodes + nearest.PendingNodes + nodes;
        long bytesAfter = usage.Bytes + nearest.PendingBytes + bytes;
        if (nodes != 0 && !Fits(nearest, "nodes", nodesAfter, limits.HardNodes, limits.Nodes, timeMillis))
            return TreeError.QuotaExceeded;
        if (bytes != 0 && !Fits(nearest, "bytes", bytesAfter, limits.HardBytes, limits.Bytes, timeMillis))
            return TreeError.QuotaExceeded;
        return 0;
    }

    private (long Nodes, long Bytes) UsageOf(Quota quota) =>
        tree.Find(quota.Path) is not 0 and var top ? (1 + tree.CountBelow(top), tree.SubtreeBytes(top)) : default;

    private bool Fits(Quota quota, string what, long after, long hard, long soft, long timeMillis)
    {
        bool isHard = hard >= 0;
        long limit = isHard ? hard : soft;
        if (limit < 0 || after <= limit)
            return true;
        if (log is not null && (quota.LoggedAt is not { } last || Math.Abs(timeMillis - last) >= LogIntervalMillis))
        {
            quota.LoggedAt = timeMillis;
            string path = quota.Path.Length == 0 ? "/" : System.Text.Encoding.UTF8.GetString(quota.Path);
            log.Log(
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
