using Quorate.Runtime.Health;

namespace Quorate.Http.Overview;

/// <summary>Explains what to do about groups.</summary>
internal static class GroupAdvice
{
    public static Advice Of(MemberStatus s)
    {
        GroupStatus[] groups = [.. s.Groups.Where(static g => ClusterSummary.ProblemOf(g) is not null)];
        string title = groups.Length == 1 ? $"Group {groups[0].Name} needs attention" : $"{groups.Length} groups need attention";
        return new Advice("groups", ClusterSummary.Warning, title, "build/groups.md#monitoring-and-recovery", [.. Steps(s, groups)]);
    }

    private static IEnumerable<AdviceStep> Steps(MemberStatus s, GroupStatus[] groups)
    {
        bool Any(GroupProblems kind) => groups.Any(g => g.Problems.HasFlag(kind));
        yield return s.Members.Any(static m => !m.Linked)
            ? new("Bring back the missing members. Their replicas then catch up, and partitions without a leader elect one.")
            : new("New groups, elections and replicas that are catching up need no action. Check that they make progress.");
        if (Any(GroupProblems.ClosedReplica))
            yield return new("Read the log of the member that closed its replica. Usually, you must restart that member.");
        if (Any(GroupProblems.Emptied))
            yield return new("Write the data of the emptied partitions again. Restart only one member at a time.");
        if (Any(GroupProblems.FewCopies))
            yield return new("If replicas stay missing, add members or change their number.", "quorate groups set NAME --replicas N");
        if (Any(GroupProblems.LostQuorum) && s.AutopilotPaused is not null)
            yield return ClusterAdvice.RecoverInstances(s, "Only if the missing replicas are permanently lost");
        else if (Any(GroupProblems.LostQuorum))
        {
            yield return new(
                "Do not empty another data directory. Stop the member that has the last copy, and recover the group on its "
                    + "machine. This can lose acknowledged writes.",
                "quorate recover --data DIR --group NAME",
                IsLastResort: true
            );
        }
        if (groups.Any(static g => g.Protocol == Wire.GroupRow.PrimaryBackup && g.Problems.HasFlag(GroupProblems.NoLeader)))
        {
            yield return new(
                "Only if the last replica with all data is permanently lost, promote another one. This can lose acknowledged writes.",
                "quorate groups promote NAME --partition N --member ID",
                IsLastResort: true
            );
        }
    }
}
