namespace Quorate.Protocols.Totem;

/// <summary>
/// Selects the best fully connected set of members when connectivity is partial (an extension; totem.md §12 race 13). Without it, each
/// timeout excludes a different member and rings never stabilize (corosync #659, #750, #760).
/// </summary>
internal static class Clique
{
    /// <summary>The number of branches after which the search drops the worst-connected members without backtracking.</summary>
    private const int MaxBranches = 2_000;

    /// <summary>Ranks two rings: first by having a quorum, then by size, then by the lowest member that the other ring lacks.</summary>
    public static bool IsBetter(in MemberSet a, in MemberSet b, Func<MemberSet, bool> quorate)
    {
        bool mine = quorate(a);
        bool others = quorate(b);
        if (mine != others)
            return mine;
        return a.Count != b.Count ? a.Count > b.Count : a.Has((a - b | (b - a)).Lowest);
    }

    /// <summary>
    /// Returns the best fully connected set that includes <paramref name="self"/>. <paramref name="heard"/> returns the members that a
    /// given member receives from.
    /// </summary>
    public static MemberSet Best(MemberSet among, ReplicaId self, Func<ReplicaId, MemberSet> heard, Func<MemberSet, bool> quorate)
    {
        var ids = among.ToArray();
        var mutual = new MemberSet[256];
        foreach (var id in ids)
        foreach (var other in ids)
            if (id != other && heard(id).Has(other) && heard(other).Has(id))
                mutual[id.Value] |= other;
        int branches = 0;
        return Search(among & (mutual[self.Value] | self));

        MemberSet Search(MemberSet set)
        {
            var worst = ReplicaId.None;
            int max = 0;
            foreach (var id in set)
            {
                if (id == self)
                    continue;
                int strangers = (set - mutual[id.Value]).Count - 1;
                if (strangers >= Math.Max(max, 1))
                {
                    worst = id;
                    max = strangers;
                }
            }
            if (worst.IsNone)
                return set;
            var without = Search(set - worst);
            if (++branches > MaxBranches)
                return without;
            var with = Search(set & (mutual[worst.Value] | worst));
            return IsBetter(with, without, quorate) ? with : without;
        }
    }
}
