using Quorate.Protocols.Quorums;
using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Decides from a stopped member's data whether a partition may be recovered there (partitions.md §4.7). A voter counts as lost only if
/// the root's configuration shows that its member was removed or has another data directory. A member that is merely down is not lost.
/// </summary>
internal static class LostQuorum
{
    /// <summary>Returns why the partition must not be recovered at this member, or null if it may be.</summary>
    public static string? Validate(Survivor survivor, SurvivingPartition partition)
    {
        if (partition.Copy is not { } copy)
            return "this member has no copy of the partition";
        if (survivor.Groups!.MayBeIncomplete(partition) || partition.Row.Present.Find(survivor.Self) is null)
            return "this member has no vote in the partition, so its copy may be incomplete";
        // Either may be the newer one: the catalog learns of changes late, and this copy may have fallen behind.
        var excluded = IsInForce(copy, partition) ? ReplicaId.None : survivor.Self;
        if (HasQuorum(copy.Latest, survivor.Configuration, excluded) || HasQuorum(partition.Row.Present, survivor.Configuration))
            return "a quorum of the partition's voters still has data, as far as this member knows";
        return Recoverer(partition.Row.Present, copy.Latest, survivor.Configuration) is { } other && other != survivor.Self
            ? $"member {other.Value} has a copy too. To prevent a second recovery, only that member may recover the partition. "
                + $"Run this command there. To use the local copy instead, first remove member {other.Value}, or start that member "
                + "with an empty data directory"
            : null;
    }

    /// <summary>
    /// Determines whether a quorum of the copy's newest configuration is known to be enough for the partition to continue. That is not so
    /// if the catalog has a newer one. Nor is it with multi-paxos and zab, where it may be a proposal that needs a quorum of the previous
    /// configuration, and never gets one. Such a configuration prevents a recovery only if it has a quorum without this member: any other
    /// quorum needs this member's vote, which the recovery withdraws.
    /// </summary>
    private static bool IsInForce(SurvivingReplica copy, SurvivingPartition partition) =>
        partition.Group.Protocol == "raft" && copy.Sessions.ConfigurationIndex >= partition.Row.PresentAt;

    /// <summary>
    /// Chooses the one member that may recover a partition: the surviving voter with the lowest id. Stopped members cannot ask each other,
    /// but each of them computes the same result. It changes only when the root records that the chosen member's data is lost. The voters
    /// of the catalog come first, because all survivors know those, while their own copies may have reached different configurations.
    /// </summary>
    /// <param name="listed">The partition's configuration in the catalog.</param>
    /// <param name="latest">The newest configuration in this member's copy.</param>
    internal static ReplicaId? Recoverer(ClusterConfiguration listed, ClusterConfiguration latest, ClusterConfiguration root) =>
        FirstSurvivor(listed, root) ?? FirstSurvivor(latest, root);

    private static ReplicaId? FirstSurvivor(ClusterConfiguration partition, ClusterConfiguration root) =>
        partition
            .Members.Where(m => m.Voter && !IsLost(m, root))
            .OrderBy(static m => m.Id.Value)
            .Select(static m => (ReplicaId?)m.Id)
            .FirstOrDefault();

    /// <summary>Returns the other voters that still have their copy.</summary>
    public static IEnumerable<ReplicaId> OtherCopies(Survivor survivor, SurvivingPartition partition) =>
        partition.Copy!.Latest.Members.Where(m => m.Voter && m.Id != survivor.Self && !IsLost(m, survivor.Configuration)).Select(m => m.Id);

    /// <summary>Returns why no partition of this group is recovered in this way, or null.</summary>
    public static string? Validate(GroupRow group) =>
        group switch
        {
            { Protocol: GroupRow.Gossip } => "a gossip group has no partitions",
            { Protocol: GroupRow.PrimaryBackup } =>
                "with primary-backup, choose a copy with `quorate groups promote` while the member is running",
            { IsVolatile: true } => $"partitions of storage level {group.Storage} restart automatically",
            _ => null,
        };

    internal static bool HasQuorum(ClusterConfiguration partition, ClusterConfiguration root, ReplicaId excluded = default) =>
        Membership.Membership.HasQuorum(partition, new NotLost(root, excluded));

    private static bool IsLost(ConfiguredMember voter, ClusterConfiguration root) =>
        root.Find(voter.Id) is not { } member
        || (member.Directory != 0 && ReplicaAssignment.IncarnationOf(voter.Directory, member.Directory) is null);

    private readonly struct NotLost(ClusterConfiguration root, ReplicaId excluded) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => voter.Id == excluded || IsLost(voter, root) ? 0 : 1;
    }
}
