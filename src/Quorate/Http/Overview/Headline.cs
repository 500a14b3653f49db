using static Quorate.Http.ClusterSummary;

namespace Quorate.Http.Overview;

/// <summary>The most urgent problem in a few words, and the first thing to do about it.</summary>
internal sealed record Headline(string Text, string NextStep)
{
    private const int MaxNamedMembers = 3;

    public static Headline OfMissing(MemberStatus s)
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
}
