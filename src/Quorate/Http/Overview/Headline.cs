using static Quorate.Http.ClusterSummary;

namespace Quorate.Http.Overview;

/// <summary>The most urgent problem in a few words, and the first thing to do about it.</summary>
internal sealed record Headline(string Text, string NextStep)
{
    private const int MaxNamedMembers = 3;

    /// <summary>Returns null if there is no advice.</summary>
    public static Headline? Of(MemberStatus s, IReadOnlyList<Advice> advice) =>
        advice switch
        {
            [] => null,
            [{ Kind: "missing" }, ..] => Missing(s),
            [var first, ..] => new(TextOf(first), NextStepOf(first.Kind)),
        };

    private static Headline Missing(MemberStatus s)
    {
        MemberView[] missing = [.. s.Members.Where(static m => !m.Linked)];
        bool isDown = missing.All(static m => m.DisconnectKind == CloseKind.Refused);
        string members = missing.Length switch
        {
            1 => $"Member {missing[0].Id} is",
            <= MaxNamedMembers => $"Members {JoinWithAnd([.. missing.Select(static m => $"{m.Id}")])} are",
            _ => $"{missing.Length} members are",
        };
        string risk =
            s.MayFail == 0 ? " One more failure stops the cluster."
            : s.ClusterMayFail == 0 ? " One more failure can stop a group."
            : "";
        string them = missing.Length == 1 ? "it" : "them";
        return new(
            $"{members} {(isDown ? "down" : "unreachable")}.{risk}",
            isDown ? $"Start {them} again." : $"Check the process and the network to bring {them} back."
        );
    }

    /// <summary>Some titles are whole warnings, with paths and measurements.</summary>
    private static string TextOf(Advice advice) =>
        advice.Kind switch
        {
            "disk-low" => "A disk is nearly full.",
            "disk-slow" => "A disk is slow.",
            "certificate" => "A certificate needs attention.",
            _ => advice.Title + ".",
        };

    private static string NextStepOf(string kind) =>
        kind switch
        {
            "removed" => "Stop it, or add it again.",
            "history-conflict" or "two-clusters" or "data-lost" => "Keep all data directories, and follow the steps below.",
            "forming" => "Start all members with the same member list.",
            "no-quorum" => "Bring back the missing members.",
            "not-serving" or "not-ready" or "restored" or "lag" or "without-vote" => "Wait, and do not stop another member.",
            "disk-full" or "disk-low" => "Free space on the disk.",
            "disk-slow" => "Stop other programs that use it.",
            "damaged" => "Start all members, so that they can repair the log.",
            "memory" => "Delete data, or raise the budget.",
            "certificate" => "Renew it.",
            "backup-failed" or "backup-overdue" => "Check the backup directory and the member's log.",
            _ => "Follow the steps below.",
        };
}
