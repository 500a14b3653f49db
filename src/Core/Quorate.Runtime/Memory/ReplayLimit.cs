using Quorate.Runtime.Groups;
using Quorate.Runtime.Replica;

namespace Quorate.Runtime.Memory;

/// <summary>
/// Keeps the memory that a restart needs near the budget (sessions.md §4.5). Partitions replay their logs independently, so all may
/// pass through their peaks at once, although those were never reached together. Snapshots of partitions that have shrunk prevent that.
/// </summary>
internal sealed class ReplayLimit(MemoryLimits limits, Partition root, GroupHost? groups)
{
    private long _deletedInPartitions;

    public void OnPartitionsMeasured(IReadOnlyList<Partition> partitions)
    {
        _deletedInPartitions = 0;
        for (int i = 0; i < partitions.Count; i++)
            _deletedInPartitions += Deleted(partitions[i].Host!);
    }

    /// <summary>Requests the snapshots that are needed, after every partition was measured.</summary>
    /// <returns>The use for the gauge: if the snapshots fall far behind, what a restart would need counts as held.</returns>
    public MemoryUse Check(in MemoryUse use)
    {
        if (groups is null || use.Live == root.Host!.Peak.Live)
            return use; // the root alone stayed within the budget
        long needed = use.Live + Deleted(root.Host) + _deletedInPartitions;
        Mutants.Swap(Mutant.ReplayPeaksAddUp, ref needed, 0);
        if (needed <= limits.Data)
            return use;
        long share = limits.Slack / 2 / (groups.All.Count + 1);
        Shorten(root.Host, share);
        for (int i = 0; i < groups.All.Count; i++)
            Shorten(groups.All[i].Host!, share);
        OnPartitionsMeasured(groups.All);
        return needed <= limits.Data + 2 * limits.Slack ? use : use with { Held = Math.Max(use.Held, needed) };
    }

    private static long Deleted(ReplicaHost host) => Math.Max(0, host.Peak.Bytes - host.Peak.Live);

    /// <summary>Compacts a log so that a replay needs at most an eighth of the data plus half of the slack in addition.</summary>
    private static void Shorten(ReplicaHost host, long share)
    {
        if (Deleted(host) > Math.Max(share, host.Peak.Live / 8))
            host.IdleCompactor?.Compact(share);
    }
}
