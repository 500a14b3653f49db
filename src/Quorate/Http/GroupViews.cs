using Quorate.Client;
using Quorate.Hosting;
using Quorate.Http.Data;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Wire;

namespace Quorate.Http;

/// <summary>Builds the status of partition groups. Runs on the event loop.</summary>
internal static class GroupViews
{
    public static IReadOnlyList<GroupStatus> Of(Member member, ClusterHealth health)
    {
        if (health.Groups.Count == 0) return [];
        var held = PartitionMetrics.Of(member, health).ToLookup(p => p.Group, StringComparer.OrdinalIgnoreCase);
        return [.. health.Groups.Select(g => Of(g.Row, g.Trouble, [.. held[g.Row.Name]], member.Options.Self) with
        {
            DataBytes = GroupUsage.Of(member, g).Bytes,
        })];
    }

    private static GroupStatus Of(GroupRow row, string trouble, PartitionMetrics[] held, ReplicaId self) => new()
    {
        Name = row.Name, Protocol = row.Protocol, Partitions = row.PartitionCount, Trouble = RefusalTexts.RewordPhrases(trouble),
        State = GroupJson.NameOf(row.State switch
        {
            GroupState.Listed => QuorateGroupState.Serving,
            GroupState.Leaving => QuorateGroupState.Deleting,
            _ => QuorateGroupState.Making,
        }),
        Held = held.Length, Led = held.Count(p => p.Leader == self.Value), Silent = held.Count(p => !p.Serving),
        Moving = row.Partitions.Count(p => p.IsMoving),
    };
}
