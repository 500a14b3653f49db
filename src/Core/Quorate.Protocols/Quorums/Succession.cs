namespace Quorate.Protocols.Quorums;

/// <summary>Orders the voters that campaign after a suspected leader failure, to avoid split votes. Safety does not depend on it.</summary>
internal static class Succession
{
    /// <summary>Returns how many voters campaign before this one, in id order starting at <paramref name="rotation"/>.</summary>
    public static int RankOf(ReplicaId self, ClusterConfiguration configuration, ReplicaId gone, int rotation)
    {
        int before = 0;
        int all = 1;
        foreach (var m in configuration.Members)
        {
            if (!m.Voter || m.Id == gone || m.Id == self)
                continue;
            all++;
            if (m.Id < self)
                before++;
        }
        Mutants.Swap(Mutant.OneInheritsAll, ref rotation, 0);
        return (before + all - rotation % all) % all;
    }
}
