using System.Globalization;
using Quorate.Runtime.Groups;
using Quorate.Wire;

namespace Quorate.Runtime.Health;

/// <summary>The problems of a group that have a remedy of their own.</summary>
[Flags]
internal enum GroupProblems
{
    None = 0,
    ClosedReplica = 1,
    Emptied = 2,
    FewCopies = 4,
    NoLeader = 8,
    LostQuorum = 16,
}

/// <summary>The redundancy of one group, as one member sees it (partitions.md §9.2).</summary>
/// <param name="MayFail">How many members may fail without harm to the group; -1 if a partition does not serve.</param>
/// <param name="UnsafeToStopReason">Why this member must not be stopped now, or an empty string.</param>
/// <param name="Trouble">Everything that is wrong with the group, including what the catalog says, or an empty string.</param>
internal sealed record GroupHealth(GroupRow Row, int MayFail, string UnsafeToStopReason, string Trouble)
{
    /// <summary>Gets the partitions. There are none in a gossip group, or while the group is being created or deleted.</summary>
    public IReadOnlyList<PartitionHealth> Partitions { get; private init; } = [];

    /// <summary>Gets the kinds of the problems that <see cref="Trouble"/> describes.</summary>
    public GroupProblems Problems { get; private init; }

    public static GroupHealth Of(Member member, GroupRow row)
    {
        if (row.State != GroupState.Listed)
            return new GroupHealth(row, int.MaxValue, "", row.Trouble);
        return row.Protocol == GroupRow.Gossip ? OfGossip(member, row) : OfPartitions(member, row);
    }

    /// <summary>Gets the number of replicas that each partition of a group should have in a cluster of this size.</summary>
    public static int WantedReplicas(GroupRow row, ClusterConfiguration cluster) =>
        row.Replicas > 0 ? Math.Min(row.Replicas, cluster.Members.Length) : Math.Min(GroupRow.DefaultReplicas, cluster.VoterCount);

    private static GroupHealth OfGossip(Member member, GroupRow row)
    {
        var replicas = member.Health.Survey.OfGossip(row);
        ReplicaId[] With(ReplicaCondition condition) => [.. replicas.Where(r => r.Condition == condition).Select(static r => r.Id)];
        ReplicaId[] current = With(ReplicaCondition.Current);
        ReplicaId[] behind = With(ReplicaCondition.Behind);
        var gossip = member.Groups!.Gossip;
        string needed =
            !Array.Exists(current, id => id != member.Options.Self) ? $"no other member has caught up in group {row.Name}"
            : gossip?.HoldsUnsharedData(row.Name) == true ? $"group {row.Name} has changes that no other member has yet"
            : "";
        string lag = behind.Length == 0 ? "" : $"{ListFormat.Members(behind)} {(behind.Length == 1 ? "has" : "have")} not caught up";
        string closed = gossip?.CloseReasonOf(row.Name) is { } reason ? $"the group is closed on this member: {reason}" : "";
        return new GroupHealth(row, Math.Max(0, current.Length - 1), needed, row.Trouble)
            .With(GroupProblems.None, lag)
            .With(GroupProblems.ClosedReplica, closed);
    }

    private static GroupHealth OfPartitions(Member member, GroupRow row)
    {
        PartitionHealth[] partitions = [.. row.Partitions.Select(p => member.Health.Survey.Of(row, p))];
        int[] needing = Numbers(partitions, p => p.Needs(member.Options.Self));
        string needed = needing.Length == 0 ? "" : $"{ListFormat.Partitions(needing)} of group {row.Name} would have too few replicas left";
        int[] emptied = member.Health.Emptied.Of(row);
        string loss =
            emptied.Length == 0 ? "" : $"{ListFormat.Partitions(emptied, "was", "were")} emptied, because too many members restarted";
        int[] leaderless = Numbers(partitions, static p => !p.HasLeader);
        bool hasClosed = partitions.Any(static p => p.Replicas.Any(static r => r.Condition == ReplicaCondition.Closed));
        int mayFail = partitions.Select(static p => p.MayFail).DefaultIfEmpty(int.MaxValue).Min();
        return new GroupHealth(row, mayFail, needed, row.Trouble) { Partitions = partitions }
            .With(GroupProblems.Emptied, loss)
            .With(GroupProblems.NoLeader, leaderless.Length == 0 ? "" : $"{ListFormat.Partitions(leaderless, "has", "have")} no leader")
            .With(GroupProblems.LostQuorum, StalledPartitions.OfLostQuorums(row, partitions, member.Options.Instance?.Settings))
            .With(hasClosed ? GroupProblems.ClosedReplica : GroupProblems.None, Joined(MissingVoters(partitions)))
            .With(GroupProblems.FewCopies, Joined(MissingCopies(row, partitions, member.Sessions.Configuration)));
    }

    /// <summary>Adds a problem unless its text is empty. A sentence that the catalog already has is not repeated.</summary>
    private GroupHealth With(GroupProblems kind, string text) =>
        text.Length == 0 ? this : this with { Problems = Problems | kind, Trouble = Joined(Trouble.Split("; ").Union([text])) };

    /// <summary>Names each missing voter once. Without a leader every replica is behind, which is not worth saying.</summary>
    private static IEnumerable<string> MissingVoters(PartitionHealth[] partitions) =>
        from partition in partitions
        from replica in partition.Replicas
        where replica.Condition != ReplicaCondition.Current && (partition.HasLeader || replica.Condition != ReplicaCondition.Behind)
        orderby replica.Id.Value, replica.Condition
        group partition.Number by replica into missing
        select $"{ListFormat.Members([missing.Key.Id])} {Describe(missing.Key.Condition)} {ListFormat.Partitions([.. missing])}";

    private static string Describe(ReplicaCondition condition) =>
        condition switch
        {
            ReplicaCondition.Behind => "is catching up in",
            ReplicaCondition.WithoutVote => "has no vote in",
            ReplicaCondition.Conflicting => "has a conflicting history in",
            ReplicaCondition.Closed => "has closed its replica of",
            _ => "is missing from",
        };

    private static IEnumerable<string> MissingCopies(GroupRow row, PartitionHealth[] partitions, ClusterConfiguration cluster)
    {
        if (cluster.Members.Length == 1 || row.IsSingleCopyByRequest)
            yield break;
        if (Numbers(partitions, static p => p.Replicas.Count == 1) is { Length: > 0 } single)
            yield return $"{ListFormat.Partitions(single, "has", "have")} a single copy";
        int wanted = WantedReplicas(row, cluster);
        if (Numbers(partitions, p => p.Replicas.Count > 1 && p.Replicas.Count < wanted) is { Length: > 0 } few)
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"{ListFormat.Partitions(few, "has", "have")} fewer than {wanted} replicas"
            );
    }

    private static int[] Numbers(PartitionHealth[] partitions, Func<PartitionHealth, bool> filter) =>
        [.. partitions.Where(filter).Select(static p => p.Number)];

    private static string Joined(IEnumerable<string> sentences) => string.Join("; ", sentences.Where(static s => s.Length > 0));
}
