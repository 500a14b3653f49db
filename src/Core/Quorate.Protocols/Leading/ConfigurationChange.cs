namespace Quorate.Protocols.Leading;

/// <summary>The checks that Raft, ZAB and Multi-Paxos share for a proposed configuration.</summary>
internal static class ConfigurationChange
{
    /// <summary>Returns why no leader may propose this configuration, or null.</summary>
    public static string? Validate(ClusterConfiguration next) =>
        next.Outgoing.Length > 0 ? "joint configurations cannot be proposed"
        : next.VoterCount == 0 ? "a configuration needs a voter"
        : next.VoterCount > Limits.MaxVoters ? "the configuration exceeds the maximum number of voters"
        : null;

    /// <summary>
    /// Counts the voters that are added or removed. Replacing a voter's directory counts twice, because doing it in one step allows
    /// disjoint majorities (storage.md §6.3).
    /// </summary>
    public static int CountVoters(ClusterConfiguration current, ClusterConfiguration next) =>
        current.Members.Count(m => m.Voter && !next.IsVoter(m.Id, m.Directory))
        + next.Members.Count(m => m.Voter && !current.IsVoter(m.Id, m.Directory));
}
