using Quorate.Runtime;
using Quorate.Runtime.Replica;
using Quorate.Storage;

namespace Quorate.Hosting;

/// <summary>The snapshots of all replicas at a member.</summary>
internal readonly record struct SnapshotMetrics(long Written, long Received, long Failed, int Active, long Bytes)
{
    public static IReadOnlyList<MetricDefinition<MemberMetrics>> Table { get; } =
    [
        new("quorate.snapshots.written", "{snapshot}", "snapshots that this member has taken", true, f => f.Snapshots.Written),
        new("quorate.snapshots.received", "{snapshot}", "snapshots received from other members", true, f => f.Snapshots.Received),
        new("quorate.snapshots.failed", "{snapshot}", "snapshots that could not be stored", true, f => f.Snapshots.Failed),
        new("quorate.snapshots.active", "{replica}", "replicas that are writing or receiving a snapshot", false, f => f.Snapshots.Active),
        new("quorate.snapshots.size", "By", "total size of the newest snapshot of each replica", false, f => f.Snapshots.Bytes),
    ];

    /// <param name="stores">The stores seen so far, so that the counters do not fall when a store loses its last replica.</param>
    public static SnapshotMetrics Of(Member member, HashSet<SnapshotCounts> stores)
    {
        var active = 0;
        var bytes = 0L;
        Add(member.Host, 0);
        foreach (var partition in member.Groups?.All ?? [])
            Add(partition.Host, partition.Number);
        return new SnapshotMetrics(
            stores.Sum(static s => s.Written),
            stores.Sum(static s => s.Received),
            stores.Sum(static s => s.Failed),
            active,
            bytes
        );

        void Add(ReplicaHost? host, int partition)
        {
            if (host is null)
                return;
            stores.Add(host.Store.Snapshots.Totals);
            bytes += host.Store.Snapshots.Newest(partition).Bytes;
            if (host.SnapshotUnderWay)
                active++;
        }
    }
}
