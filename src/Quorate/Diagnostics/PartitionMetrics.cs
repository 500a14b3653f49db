using Quorate.Runtime;
using Quorate.Runtime.Health;
using Quorate.Storage;

namespace Quorate.Hosting;

/// <summary>The metrics of one partition replica at this member, which has at most 256.</summary>
/// <param name="Number">The partition's ID, which is never reused.</param>
/// <param name="Leader">The leader's ID, or 0 if it is unknown.</param>
internal sealed record PartitionMetrics(string Group, int Number, bool Serving, int Leader, long Applied)
{
    public static MetricFamily<PartitionMetrics> Family { get; } =
        new(
            [new("group", "quorate.group", p => p.Group), new("partition", "quorate.partition.id", p => p.Number)],
            [
                new("quorate.partition.serving", "", "1 while this member serves clients of the partition", false, p => p.Serving ? 1 : 0),
                new("quorate.partition.leader", "", "the ID of the partition's leader, 0 for none", false, p => p.Leader),
                new("quorate.partition.applied", "", "the last applied log index of the partition", false, p => p.Applied),
                new(
                    "quorate.partition.lag",
                    "{entry}",
                    "entries that this replica had applied 2 s ago and the slowest other one has not",
                    false,
                    p => p.Lags.Select(l => l.Entries).DefaultIfEmpty().Max()
                ),
                new("quorate.partition.size", "By", "size of the partition's keys and values", false, p => p.Bytes),
                new("quorate.partition.voters", "{member}", "replicas that should vote in the partition", false, p =>
                    p.Health?.Replicas.Count ?? double.NaN
                ),
                new(
                    "quorate.partition.voters.available",
                    "{member}",
                    "voters of the partition that are reachable and have their data",
                    false,
                    p => p.Health?.AvailableVoters ?? double.NaN
                ),
            ]
        );

    public IReadOnlyList<MemberLag> Lags { get; init; } = [];
    public long Bytes { get; init; }

    /// <summary>Gets the partition's redundancy, or null while its group is being created or deleted.</summary>
    public PartitionHealth? Health { get; init; }

    /// <summary>Collects the metrics on the event loop, including those of replicas that are stopped by damaged records.</summary>
    public static IReadOnlyList<PartitionMetrics> Of(Member member, ClusterHealth health)
    {
        if (member.Groups is not { } groups)
            return [];
        var surveyed = health.Groups.SelectMany(static g => g.Partitions).ToLookup(static p => p.Number);
        var all = new List<PartitionMetrics>();
        foreach (var assignment in groups.Assignments)
        {
            if (assignment.State != AssignmentState.Begun)
                continue;
            var partition = groups.Find(assignment.Partition);
            all.Add(
                new PartitionMetrics(
                    assignment.Group,
                    assignment.Partition,
                    partition?.Sessions.Serving == true,
                    partition?.Status.Leader.Value ?? 0,
                    partition?.Sessions.AppliedIndex ?? 0
                )
                {
                    Lags = partition is null
                        ? []
                        : [.. MemberLag.Of(member, assignment.Group, partition.Number, partition.Sessions.Configuration)],
                    Bytes = partition?.DataBytes ?? 0,
                    Health = surveyed[assignment.Partition].FirstOrDefault(),
                }
            );
        }
        return all;
    }
}
