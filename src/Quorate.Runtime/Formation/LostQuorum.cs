using Quorate.Kernel.Typed;
using Quorate.Protocols.Quorums;
using Quorate.Storage;

namespace Quorate.Runtime.Formation;

/// <summary>
/// Decides from a stopped member's data whether a partition may be recovered there (partitions.md §4.7). A voter counts as lost only if
/// the root's configuration shows that its member was removed or has another data directory. A member that is merely down is not lost.
/// </summary>
internal static class LostQuorum
{
    /// <summary>Returns why the partition must not be recovered at this member, or null if it may be.</summary>
    public static string? WhyNot(Survivor survivor, SurvivingPartition partition)
    {
        if (partition.Copy is not { } copy) return "this member has no copy of it";
        if (survivor.Groups!.MayLack(partition) || partition.Row.Present.Find(survivor.Self) is null)
            return "this member has no vote in it, so its copy may be incomplete";
        // Either may be the newer one: the catalogue learns of changes late, and this copy may have fallen behind.
        return HasQuorum(copy.Latest, survivor.Configuration) || HasQuorum(partition.Row.Present, survivor.Configuration)
            ? "a quorum of its voters still has data, as far as this member knows" : null;
    }

    /// <summary>Returns the other voters that still have their copy.</summary>
    public static IEnumerable<ReplicaId> OtherCopies(Survivor survivor, SurvivingPartition partition) =>
        partition.Copy!.Latest.Members.Where(m => m.Voter && m.Id != survivor.Self && !IsLost(m, survivor.Configuration)).Select(m => m.Id);

    /// <summary>Returns why no partition of this group is recovered in this way, or null.</summary>
    public static string? WhyNot(GroupRow group) => group switch
    {
        { Protocol: GroupRow.Gossip } => "a gossip group has no partitions",
        { Protocol: GroupRow.PrimaryBackup } => "with primary-backup, choose a copy by `quorate groups promote` while the member runs",
        { IsForgetful: true } => $"partitions of storage level {group.Storage} begin again by themselves",
        _ => null,
    };

    internal static bool HasQuorum(ClusterConfiguration partition, ClusterConfiguration root) =>
        Membership.Membership.CanGoOn(partition, new NotLost(root));

    private static bool IsLost(ConfiguredMember voter, ClusterConfiguration root) =>
        root.Find(voter.Id) is not { } member || (member.Directory != 0 && Seat.IncarnationOf(voter.Directory, member.Directory) is null);

    private readonly struct NotLost(ClusterConfiguration root) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) => IsLost(voter, root) ? 0 : 1;
    }
}
