using Quorate.Runtime.Health;
using Quorate.Wire;

namespace Quorate.Http.Topology;

/// <summary>Tells an operator what to do about the problems of a group, with the most urgent action first.</summary>
internal static class GroupAdvice
{
    public static IEnumerable<string> Of(GroupSummary group, PartitionRow[] partitions, bool hasQuorum)
    {
        PartitionRow[] troubled = [.. partitions.Where(static p => p.NeedsAttention)];
        PartitionRow[] down = [.. troubled.Where(static p => p.State == PartitionState.Unavailable)];
        if (MembersWith(troubled, static r => r.Role == ReplicaRole.Missing) is { } missing)
            yield return $"Start {missing}. If the process is running, check whether it is paused or cut off from the network.";
        if (MembersWith(troubled, static r => r.Role == ReplicaRole.Closed) is { } closed)
            yield return $"Read the log of {closed}, which explains why a replica was closed. A restart usually repairs it.";
        if (MembersWith(troubled, static r => r.Role == ReplicaRole.Silent) is { } silent)
            yield return $"Check {silent} for a paused process or an overloaded machine.";
        if (down.Length > 0)
            yield return ForOutage(group, down, hasQuorum);
        if (MembersWith(troubled, static r => r.Lags && !ReplicaRole.IsProblem(r.Role)) is { } slow)
            yield return $"If the lag persists, check the disk, processor and network of {slow}.";
        if (down.Length == 0 && MembersWith(troubled, static r => r.Role is ReplicaRole.Behind or ReplicaRole.NoVote) is { } behind)
            yield return $"Wait for {behind} to catch up before you stop another member.";
        if (group.Moving == 0 && Array.Exists(troubled, p => p.Replicas.Count < group.Replicas))
            yield return "The cluster adds the missing replicas when a member can hold them. If none can, start or add a member.";
        if (down.Length == 0 && MembersWith(troubled, static r => r.Role == ReplicaRole.Unknown) is { } unknown)
            yield return $"If the role of {unknown} stays unknown, check for an older release, which does not report it.";
    }

    private static string ForOutage(GroupSummary group, PartitionRow[] down, bool hasQuorum)
    {
        if (MembersWith(down, static r => r.Role is ReplicaRole.Missing or ReplicaRole.NoVote or ReplicaRole.Closed) is null)
            return "Wait for a leader to take over. If that takes more than a few seconds, read the members' logs.";
        const string lost = "Only if too many members are permanently lost,";
        if (group.Name == GroupRow.DefaultName)
            return $"{lost} see `quorate recover --help`.";
        if (!hasQuorum)
            return "Repair the default group first, because the recovery of other groups depends on it.";
        if (group.Protocol == GroupRow.PrimaryBackup)
            return $"{lost} see `quorate groups promote --help`. It can lose writes.";
        return group.Storage == GroupRow.Disk
            ? $"{lost} see `quorate recover --help`."
            : $"{lost} remove them with `quorate members remove`. The partitions then restart empty.";
    }

    private static string? MembersWith(PartitionRow[] partitions, Func<ReplicaCell, bool> filter)
    {
        ReplicaId[] ids =
        [
            .. partitions.SelectMany(static p => p.Replicas).Where(filter).Select(static r => new ReplicaId((byte)r.Member)).Distinct(),
        ];
        return ids.Length == 0 ? null : ListFormat.Members(ids.Order());
    }
}
