using Quorate.Client;
using Quorate.Hosting;
using Quorate.Http.Responses;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>Builds the status of partition groups. Runs on the event loop.</summary>
internal static class GroupViews
{
    public static IReadOnlyList<GroupStatus> Of(Member member, ClusterHealth health)
    {
        if (health.Groups.Count == 0)
            return [];
        var held = PartitionMetrics.Of(member, health).ToLookup(p => p.Group, StringComparer.OrdinalIgnoreCase);
        return
        [
            .. health.Groups.Select(g =>
                Of(member, g) with
                {
                    Held = held[g.Row.Name].Count(),
                    Led = held[g.Row.Name].Count(p => p.Leader == member.Options.Self.Value),
                    Silent = held[g.Row.Name].Count(p => !p.Serving),
                }
            ),
        ];
    }

    /// <summary>Describes a group without counting this member's own replicas.</summary>
    public static GroupStatus Of(Member member, GroupHealth group) =>
        new()
        {
            Name = group.Row.Name,
            Protocol = group.Row.Protocol,
            Partitions = group.Row.PartitionCount,
            Trouble = RefusalTexts.RewordTrouble(group.Trouble),
            Problems = group.Problems,
            DataBytes = GroupUsage.Of(member, group).Bytes,
            State = GroupJson.NameOf(
                group.Row.State switch
                {
                    GroupState.Listed => QuorateGroupState.Serving,
                    GroupState.Leaving => QuorateGroupState.Deleting,
                    _ => QuorateGroupState.Making,
                }
            ),
            Unavailable = group.Partitions.Count(p => p.IsUnavailable),
            Moving = group.Row.Partitions.Count(p => p.IsMoving),
        };
}
