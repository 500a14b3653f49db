using Quorate.Runtime;
using Quorate.Wire;

namespace Quorate.Hosting;

/// <summary>How far another member is behind this one, summed over the partitions of a group that both hold.</summary>
internal sealed record MemberLag(int Member, string Group, long Entries)
{
    public static MetricFamily<MemberLag> Family { get; } =
        new(
            [new("member", "quorate.member.id", l => l.Member), new("group", "quorate.group", l => l.Group)],
            [
                new(
                    "quorate.member.lag",
                    "{entry}",
                    "entries that this member had applied 2 s ago and the other member has not applied",
                    false,
                    l => l.Entries
                ),
            ]
        );

    public static IEnumerable<MemberLag> Of(Member member, IReadOnlyList<PartitionMetrics> partitions) =>
        Of(member, GroupRow.DefaultName, 0, member.Sessions.Configuration)
            .Concat(partitions.SelectMany(static p => p.Lags))
            .GroupBy(static l => (l.Member, l.Group), static (key, all) => new MemberLag(key.Member, key.Group, all.Sum(l => l.Entries)));

    public static IEnumerable<MemberLag> Of(Member member, string group, int partition, ClusterConfiguration replicas) =>
        replicas
            .Members.Where(m => m.Id != member.Options.Self)
            .Select(m => new MemberLag(m.Id.Value, group, member.Loads.LagOf(m.Id, partition)));
}
