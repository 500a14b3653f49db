namespace Quorate.Runtime.Health;

/// <summary>
/// Chooses the leader to show to an operator (partitions.md §9.4). A paused leader cannot withdraw its report, so a claim alone is not
/// enough.
/// </summary>
internal static class LeaderClaims
{
    /// <summary>Finds the only member that claims to lead and that the other replicas do not contradict.</summary>
    /// <param name="follows">Gets the leader that a replica reports, or <see langword="null"/> if it has no recent report.</param>
    /// <returns>The leader, or none if it is unknown.</returns>
    public static ReplicaId Resolve(PartitionHealth partition, Func<ReplicaId, ReplicaId?> follows)
    {
        var found = ReplicaId.None;
        foreach (var m in partition.Configuration.Members)
        {
            if (!m.Voter || follows(m.Id) != m.Id || IsContradicted(partition, m.Id, follows))
                continue;
            if (!found.IsNone)
                return ReplicaId.None;
            found = m.Id;
        }
        return found;
    }

    private static bool IsContradicted(PartitionHealth partition, ReplicaId claimant, Func<ReplicaId, ReplicaId?> follows) =>
        partition.OneIsEnough
            ? partition.Configuration.Members.Any(m => m.Voter && follows(m.Id) is { IsNone: false } other && other != claimant)
            : FailureTolerance.Of(partition.Configuration, id => (follows(id) ?? claimant) == claimant) < 0;
}
