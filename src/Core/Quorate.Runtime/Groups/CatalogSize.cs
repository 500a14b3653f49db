using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>
/// Limits the size of the catalog (partitions.md §6). Draining a member and rebalancing rewrite the rows of all groups in one log entry,
/// so the rows may take only half of an entry. The other half is for the history of moves, and for later members with longer addresses.
/// </summary>
internal static class CatalogSize
{
    public const int MaxBytes = Limits.MaxEntryBytes / 2;

    // The bytes of a group with its key, of a partition without its configurations, and of a replica that has left.
    private const int GroupBytes = 256;
    private const int PartitionBytes = 72;
    private const int LeftBytes = 9;

    /// <summary>Explains why a new or changed group does not fit beside the other groups, or returns <see langword="null"/>.</summary>
    public static string? Validate(GroupRow wanted, IEnumerable<GroupRow> groups, ClusterConfiguration root) =>
        Estimate(groups.Where(g => g.Name != wanted.Name).Append(wanted), root) <= MaxBytes
            ? null
            : $"the catalog of all groups would exceed {MaxBytes >> 20} MiB. Use fewer partitions or replicas, or delete unused groups";

    /// <summary>Validates a new replica count. A lower count is allowed even if the catalog is too large.</summary>
    public static string? ValidateResize(GroupRow group, int replicas, IEnumerable<GroupRow> groups, ClusterConfiguration root)
    {
        var resized = group with { Replicas = replicas };
        return ReplicasOf(resized) > ReplicasOf(group) ? Validate(resized, groups, root) : null;
    }

    /// <summary>Estimates the bytes of the rows after every partition has moved, and therefore stores two configurations.</summary>
    public static long Estimate(IEnumerable<GroupRow> groups, ClusterConfiguration root)
    {
        int empty = ClusterConfiguration.None.Encode().Length;
        int replica = 0;
        foreach (var m in root.Members)
            replica = Math.Max(replica, new ClusterConfiguration([m]).Encode().Length - empty);
        return groups.Sum(g =>
            GroupBytes
            + g.PartitionCount * (PartitionBytes + 2L * empty + (long)ReplicasOf(g) * replica)
            + (
                g.Partitions.Count == 0
                    ? (long)g.PartitionCount * ReplicasOf(g) * replica
                    : g.Partitions.Sum(p => (long)p.Formed.Members.Length * replica + p.Left.Count * LeftBytes)
            )
        );
    }

    private static int ReplicasOf(GroupRow group) => group.Replicas > 0 ? group.Replicas : GroupRow.DefaultReplicas;
}
