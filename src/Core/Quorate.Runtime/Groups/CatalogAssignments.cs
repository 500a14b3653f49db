using Quorate.Storage;
using Quorate.Wire;

namespace Quorate.Runtime.Groups;

/// <summary>Copies from the catalog what a replica needs in order to start without the root (partitions.md §4.1).</summary>
internal static class CatalogAssignments
{
    public static ReplicaAssignment Of(GroupRow group, GroupPartition p, AssignmentState state, ClusterConfiguration formed) =>
        new(p.Number, state, group.Name, group.Protocol, group.EpochOf(p), formed)
        {
            EntriesAreVotes = GroupProtocol.Find(group.Protocol, new AgreementOptions()) is { EntriesAreVotes: true },
            Keys = group.ShareOf(p),
        };
}
