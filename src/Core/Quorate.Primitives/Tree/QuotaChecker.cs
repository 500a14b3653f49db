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
        var nearest = quotas.Covering(path).FindLast(static quota => quota.LimitsRow != 0);
        if (nearest is null)
            return 0;
        var usage = UsageOf(nearest);
        var limits = nearest.Limits ??= QuotaLimits.Parse(tree.Stored(nearest.LimitsRow));
        long nodesAfter = usage.Nodes + nearest.Pending.Nodes + nodes;
        long bytesAfter = usage.Bytes + nearest.Pending.Bytes + bytes;
        if (nodes != 0 && !Fits(nearest, "nodes", nodesAfter, limits.HardNodes, limits.Nodes, timeMillis))
            return TreeError.QuotaExceeded;
        if (bytes != 0 && !Fits(nearest, "bytes", bytesAfter, limits.HardBytes, limits.Bytes, timeMillis))
            return TreeError.QuotaExceeded;
        return 0;
    }

    /// <summary>Returns the applied usage. The parts of a multi share it, because the tree does not change between them.</summary>
    private QuotaUsage UsageOf(Quota quota)
    {
        if (quota.AppliedAt != tree.Digest)
        {
            int top = tree.Find(quota.Hash, quota.Path);
            quota.Applied = top == 0 ? default : new(1 + tree.CountBelow(top), tree.SubtreeBytes(top));
            quota.AppliedAt = tree.Digest;
        }
        return quota.Applied;
    }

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
