namespace Quorate.Runtime.Health;

/// <summary>
/// The redundancy of the whole cluster, as one member sees it (partitions.md §9.2). Status, metrics and the safe-to-stop probe all read
/// this record, so they agree.
/// </summary>
/// <param name="MayFail">How many members may fail, whichever they are, while everything keeps serving; -1 if something does not.</param>
/// <param name="UnsafeToStopReason">Why this member must not be stopped now, or an empty string if it is safe to stop.</param>
/// <param name="WithoutVote">The reachable members that have not regained their vote in the root.</param>
/// <param name="Groups">All groups, in the order of the catalog.</param>
internal sealed record ClusterHealth(
    int MayFail,
    string UnsafeToStopReason,
    IReadOnlyList<ReplicaId> WithoutVote,
    IReadOnlyList<GroupHealth> Groups
)
{
    public bool IsSafeToStop => UnsafeToStopReason.Length == 0;

    public static ClusterHealth Of(Member member)
    {
        if (!member.Formed)
            return new ClusterHealth(-1, "the cluster has not formed yet", [], []);
        var root = member.Health.Survey.OfRoot();
        GroupHealth[] groups = [.. (member.Groups?.Catalog.Groups ?? []).Select(row => GroupHealth.Of(member, row))];
        return new ClusterHealth(
            groups.Select(static g => g.MayFail).Append(root.MayFail).Min(),
            FindUnsafeToStopReason(member, root, groups),
            [.. root.Replicas.Where(static r => r.Condition == ReplicaCondition.WithoutVote).Select(static r => r.Id)],
            groups
        );
    }

    private static string FindUnsafeToStopReason(Member member, PartitionHealth root, GroupHealth[] groups)
    {
        if (member.Removed)
            return "";
        if (!member.Serving)
            return "this member is not serving, so it cannot determine whether it is safe to stop";
        string quorum = root.Needs(member.Options.Self) ? "the other voters are not a quorum" : "";
        string[] reasons = [.. groups.Select(static g => g.UnsafeToStopReason).Prepend(quorum).Where(static reason => reason.Length > 0)];
        if (reasons.Length > 0)
            return ListFormat.JoinTruncated(reasons, "; ");
        var partitions = groups.SelectMany(static g => g.Partitions).Prepend(root);
        return FindStalledDisks(member.Options.Self, root, partitions) ?? FindBrokenLinks(member, partitions);
    }

    private static string? FindStalledDisks(ReplicaId self, PartitionHealth root, IEnumerable<PartitionHealth> partitions)
    {
        ReplicaId[] stalled = [.. root.StalledDisks.Where(id => id != self)];
        return stalled.Length == 0 || partitions.All(p => p.HasQuorumWithout(self, stalled))
            ? null
            : "the other voters are not a quorum: "
                + ListFormat.JoinTruncated([.. stalled.Select(static id => $"the disk of member {id.Value} is stalled")], "; ");
    }

    private static string FindBrokenLinks(Member member, IEnumerable<PartitionHealth> partitions)
    {
        var self = member.Options.Self;
        string[] broken =
        [
            .. member.Links.BrokenPairs().Where(pair => pair.First != self && pair.Second != self).Select(PeerLinks.Describe),
        ];
        Mutants.Swap(Mutant.SafeToStopIgnoresBrokenLinks, ref broken, []);
        return broken.Length == 0 || partitions.All(p => p.IsConnectedWithout(self, member.Links.AreLinked))
            ? ""
            : "the other voters are not a connected quorum: " + ListFormat.JoinTruncated(broken, "; ");
    }
}
