namespace Quorate.Protocols.Quorums;

/// <summary>Checks that the quorums of two configurations always intersect, which a direct change between them requires.</summary>
internal static class Overlap
{
    /// <summary>
    /// Returns whether every write quorum of one configuration intersects every set of voters that could both elect and write in the other.
    /// It tries all subsets, because there are at most <see cref="Limits.MaxVoters"/> voters.
    /// </summary>
    public static bool Always(ClusterConfiguration before, ClusterConfiguration after)
    {
        var voters = new List<(ReplicaId, ulong)>();
        foreach (var m in before.Members.Concat(after.Members))
            if (m.Voter && !voters.Contains((m.Id, m.Directory)))
                voters.Add((m.Id, m.Directory));
        for (uint set = 0; set < 1u << voters.Count; set++)
        {
            Chosen some = new(voters, set);
            Chosen rest = new(voters, ~set);
            if (Decides(before, some) && CanElectAndDecide(after, rest))
                return false;
            if (Decides(after, some) && CanElectAndDecide(before, rest))
                return false;
        }
        return true;
    }

    private static bool Decides(ClusterConfiguration configuration, in Chosen chosen) =>
        QuorumSystem.Reached(configuration, QuorumPhase.Write, chosen) >= 1;

    private static bool CanElectAndDecide(ClusterConfiguration configuration, in Chosen chosen) =>
        Decides(configuration, chosen) && QuorumSystem.Reached(configuration, QuorumPhase.Election, chosen) >= 1;

    private readonly struct Chosen(List<(ReplicaId, ulong)> voters, uint set) : IVoterValues
    {
        public long ValueOf(ConfiguredMember voter) =>
            voters.IndexOf((voter.Id, voter.Directory)) is var at and >= 0 && (set >> at & 1) != 0 ? 1 : 0;
    }
}
