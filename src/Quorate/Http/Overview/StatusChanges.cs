using System.ComponentModel.DataAnnotations;
using static Quorate.Http.ClusterSummary;

namespace Quorate.Http.Overview;

/// <summary>A change that a member has observed.</summary>
/// <param name="Time">The time of the observation, in Unix milliseconds.</param>
/// <param name="Level">info, ok (a recovery), warning or error.</param>
internal sealed record ClusterEvent(
    long Time,
    [property: AllowedValues("info", ClusterSummary.Ok, ClusterSummary.Warning, ClusterSummary.Error)] string Level,
    string Text
);

/// <summary>
/// Derives events from two consecutive snapshots. The log is not used, because it names clients, paths and users, which a caller without
/// permissions must not see.
/// </summary>
internal static class StatusChanges
{
    internal const long PauseMicros = 4_000_000;

    /// <summary>One lost member affects every group, which must not displace all other events.</summary>
    internal const int MaxGroupEvents = 4;

    private const string Info = "info";

    public static IEnumerable<ClusterEvent> Between(StatusSnapshot? before, StatusSnapshot after)
    {
        IEnumerable<(string Level, string Text)> changes = before is null
            ? [(Info, $"Member {after.Status.Id} started")]
            :
            [
                .. OfPause(before, after),
                .. OfMembers(before.Status, after.Status),
                .. OfQuorum(before, after),
                .. OfLeader(before.Status, after.Status),
                .. OfService(before.Status, after.Status),
                .. OfReports(before, after),
                .. Limit([.. OfGroups(before.Status, after.Status)]),
            ];
        return changes.Select(change => new ClusterEvent(after.At.WallMillis, change.Level, change.Text));
    }

    private static IEnumerable<(string, string)> OfPause(StatusSnapshot before, StatusSnapshot after)
    {
        long micros = after.At.Micros - before.At.Micros;
        if (micros > PauseMicros)
            yield return (Warning, $"This member was paused or stalled for about {micros / 1_000_000} s");
    }

    private static IEnumerable<(string, string)> OfMembers(MemberStatus before, MemberStatus after)
    {
        bool hadMembership = before.Role != "forming" && !IsRingAlone(after);
        foreach (var m in after.Members)
        {
            if (before.Members.FirstOrDefault(known => known.Id == m.Id) is not { } old)
            {
                if (hadMembership)
                    yield return (Info, $"Member {m.Id} was added to the cluster");
                continue;
            }
            if (old.Linked && !m.Linked)
                yield return (Warning, $"Lost contact with {DescribeMembers([m])}");
            if (!old.Linked && m.Linked)
                yield return (Ok, $"Member {m.Id} is connected");
            if (hadMembership && old.Voter != m.Voter)
                yield return (Info, $"Member {m.Id} became a {(m.Voter ? "voter" : "learner")}");
            if (m.Linked && IsFull(before, old) != IsFull(after, m))
                yield return IsFull(after, m) ? (Error, $"The disk of member {m.Id} is full") : (Ok, $"Member {m.Id} has disk space again");
        }
        foreach (var old in before.Members.Where(old => hadMembership && after.Members.All(m => m.Id != old.Id)))
            yield return (Info, $"Member {old.Id} was removed from the cluster");
    }

    private static IEnumerable<(string, string)> OfQuorum(StatusSnapshot before, StatusSnapshot after)
    {
        if (before.Status.Role == "forming" && after.Status.Role != "forming")
            yield return (Ok, "This member joined the cluster");
        if (before.SpareVoters >= 0 && after.SpareVoters < 0)
            yield return (Error, "Quorum lost: too few voters are reachable");
        if (before.SpareVoters < 0 && after.SpareVoters >= 0)
            yield return (Ok, "Quorum regained");
    }

    private static IEnumerable<(string, string)> OfLeader(MemberStatus before, MemberStatus after)
    {
        if ((before.Term, before.Leader) == (after.Term, after.Leader))
            yield break;
        if (after.Protocol.StartsWith("totem", StringComparison.Ordinal))
        {
            if (before.Term != after.Term)
                yield return (Info, "The members formed a new ring");
        }
        else if (after.Leader != 0)
        {
            yield return (
                Info,
                after.Protocol == "pbft"
                    ? $"Member {after.Leader} became the primary"
                    : $"Member {after.Leader} was elected leader in term {after.Term}"
            );
        }
        else if (before.Leader != 0)
            yield return (Warning, $"Member {before.Leader} is no longer the leader");
    }

    private static IEnumerable<(string, string)> OfService(MemberStatus before, MemberStatus after)
    {
        if (before.Serving != after.Serving)
            yield return after.Serving ? (Ok, "This member is serving clients") : (Error, "This member stopped serving clients");
        if (before.WritesRefused != after.WritesRefused)
            yield return after.WritesRefused ? (Error, "Writes are refused: too many disks are full") : (Ok, "Enough disks have space");
        if (before.Damaged > 0 && after.Damaged == 0)
            yield return (Ok, "This member's log has no damaged entries anymore");
    }

    private static IEnumerable<(string, string)> OfReports(StatusSnapshot before, StatusSnapshot after)
    {
        foreach (var m in after.Members)
        {
            if (m.MissingSince is not null || before.DetailsOf(m.Id) is not { } old)
                continue;
            if (old.MemoryLevel != m.MemoryLevel)
            {
                yield return m.MemoryLevel switch
                {
                    MemberDetails.FullMemory => (Error, $"The memory budget of member {m.Id} is used up"),
                    MemberDetails.HighMemory => (Warning, $"The memory budget of member {m.Id} is nearly used up"),
                    _ => (Ok, $"Member {m.Id} has enough memory again"),
                };
            }
            if (old.Version is not null && old.Version != m.Version)
                yield return (Info, $"Member {m.Id} now runs version {m.Version}");
            if (m.Backup?.State == BackupReport.Failed && old.Backup?.State != BackupReport.Failed)
                yield return (Warning, $"A scheduled backup of member {m.Id} failed");
            // A backup from before this member started is not news.
            if (m.Backup?.Newest > (old.Backup?.Newest ?? after.At.WallMillis - (after.Status.UptimeSeconds * 1000)))
                yield return (Ok, $"Member {m.Id} wrote a backup");
        }
    }

    private static IEnumerable<(string, string)> OfGroups(MemberStatus before, MemberStatus after)
    {
        // A member that is not serving may be replaying old changes.
        if (!before.Serving || !after.Serving || before.Groups.SequenceEqual(after.Groups))
            yield break;
        var known = before.Groups.ToLookup(static g => g.Name);
        foreach (var g in after.Groups.Where(static g => g.State == "serving"))
        {
            if (known[g.Name].FirstOrDefault() is not { State: "serving" } old)
            {
                yield return (Info, $"Group {g.Name} was created");
                continue;
            }
            if ((old.Trouble.Length > 0) != (g.Trouble.Length > 0))
                yield return g.Trouble.Length > 0 ? (Warning, $"Group {g.Name}: {g.Trouble}") : (Ok, $"Group {g.Name} is healthy");
            if ((old.Moving > 0) != (g.Moving > 0))
                yield return (Info, $"Group {g.Name} {(g.Moving > 0 ? "started" : "finished")} moving replicas");
        }
        foreach (string name in known.Select(static g => g.Key).Except(after.Groups.Select(static g => g.Name)))
            yield return (Info, $"Group {name} was deleted");
    }

    private static (string, string)[] Limit((string, string)[] changes) =>
        changes.Length <= MaxGroupEvents
            ? changes
            : [.. changes[..(MaxGroupEvents - 1)], (Info, $"{changes.Length - MaxGroupEvents + 1} more changes of groups")];
}
