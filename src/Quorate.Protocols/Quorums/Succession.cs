namespace Quorate.Protocols.Quorums;

/// <summary>Orders the voters that campaign after a suspected leader failure, to avoid split votes. Safety does not depend on it.</summary>
internal static class Succession
{
    /// <summary>How many stand before this one: by their ids, beginning at the voter that <paramref name="rotation"/> counts to.</summary>
    public static int RankOf(ReplicaId self, ClusterConfiguration configuration, ReplicaId gone, int rotation)
    {
        int before = 0, all = 1;
        foreach (var m in configuration.Members)
        {
            if (!m.Voter || m.Id == gone || m.Id == self) continue;
            all++;
            if (m.Id < self) before++;
        }
        Mutants.Swap(Mutant.OneInheritsAll, ref rotation, 0);
        return (before + all - rotation % all) % all;
    }
}
