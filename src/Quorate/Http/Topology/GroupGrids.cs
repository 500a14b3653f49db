using Quorate.Hosting;
using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Wire;

namespace Quorate.Http.Topology;

/// <summary>Builds the grid of all partitions of one group. Runs on the event loop, and changes nothing.</summary>
internal sealed class GroupGrids(Member member)
{
    private readonly PartitionRows _rows = new(member);

    public GroupGrid OfDefault(QuorateOptions options)
    {
        long? bytes = GroupUsage.OfDefault(member).Bytes;
        var status = new GroupStatus
        {
            Name = GroupRow.DefaultName,
            Protocol = options.Protocol,
            State = member.Formed ? "serving" : "making",
            Partitions = 1,
            Unavailable = member.Serving ? 0 : 1,
            Trouble =
                member.Serving ? ""
                : !member.Formed ? "the cluster has not formed yet"
                : "this member does not serve the group, and cannot determine whether other members do",
        };
        int replicas = member.Formed ? member.Sessions.Configuration.Members.Length : member.Options.Members.Count;
        var summary = new GroupSummary(status.Name, status.Protocol, options.Storage, 1, replicas, bytes, status.Condition, status.Trouble);
        return Complete(summary, member.Formed ? [_rows.OfRoot(bytes)] : [], []);
    }

    public GroupGrid Of(GroupRow row)
    {
        var health = GroupHealth.Of(member, row);
        var status = GroupViews.Of(member, health);
        var cluster = member.Sessions.Configuration;
        bool isGossip = row.Protocol == GroupRow.Gossip;
        int replicas = isGossip ? cluster.Members.Length : GroupHealth.WantedReplicas(row, cluster);
        PartitionRow[] partitions =
            isGossip && row.State == GroupState.Listed
                ? [_rows.OfGossip(row, status.DataBytes)]
                :
                [
                    .. row
                        .Partitions.Zip(health.Partitions, (p, surveyed) => _rows.Of(p, surveyed, replicas))
                        .OrderBy(static p => p.Number),
                ];
        var summary = new GroupSummary(
            row.Name,
            row.Protocol,
            row.Storage,
            row.PartitionCount,
            replicas,
            status.DataBytes,
            status.Condition,
            status.Trouble
        )
        {
            Asynchronous = row.IsAsynchronous,
            ByKey = row.IsByKey,
            Labels = Labels.Text(row.Labels),
            Moving = status.Moving,
        };
        return Complete(summary, partitions, row.Drained);
    }

    private GroupGrid Complete(GroupSummary group, PartitionRow[] partitions, IReadOnlyList<byte> drained)
    {
        int unavailable = partitions.Count(static p => p.State == PartitionState.Unavailable);
        bool isImpaired =
            group.Trouble.Length > 0
            || Array.Exists(partitions, static p => p.State is PartitionState.UnderReplicated or PartitionState.Lagging);
        group = group with
        {
            Unavailable = unavailable,
            Problems = partitions.Count(static p => p.NeedsAttention),
            Level =
                unavailable > 0 ? ClusterSummary.Error
                : isImpaired ? ClusterSummary.Warning
                : ClusterSummary.Ok,
            Advice = [.. GroupAdvice.Of(group, partitions, member.Serving)],
        };
        return new GroupGrid(member.Options.Self.Value, member.Serving, group, TotalsOf(partitions, drained), partitions);
    }

    private MemberTotals[] TotalsOf(PartitionRow[] partitions, IReadOnlyList<byte> drained)
    {
        var held = partitions.SelectMany(static p => p.Replicas).ToLookup(static r => (byte)r.Member);
        // A partition can still list a member that has left the cluster.
        var ids = member.Sessions.Configuration.Members.Select(static m => m.Id.Value).Union(held.Select(static cells => cells.Key));
        return
        [
            .. ids.Order()
                .Select(id => new MemberTotals(
                    id,
                    _rows.IsLinked(new ReplicaId(id)),
                    drained.Contains(id),
                    held[id].Count(),
                    LeadsOf(held[id]),
                    held[id].Count(static r => r.HasProblem),
                    held[id].Any(static r => r.Lag is not null) ? held[id].Sum(static r => r.Lag) : null
                )),
        ];
    }

    private static int? LeadsOf(IEnumerable<ReplicaCell> held) =>
        held.Any(static r => r.Role is ReplicaRole.Unknown or ReplicaRole.Silent or ReplicaRole.Missing)
            ? null
            : held.Count(static r => r.Role == ReplicaRole.Leader);
}
