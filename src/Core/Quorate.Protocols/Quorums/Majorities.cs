namespace Quorate.Protocols.Quorums;

/// <summary>Supplies one number per voter, such as its match index, its latest acknowledged round, or 1 for a granted vote.</summary>
internal interface IVoterValues
{
    long ValueOf(ConfiguredMember voter);
}

/// <summary>
/// Counts majorities of a configuration, or of both halves of a joint one (Raft §6). It counts distinct voters, never messages (raft.md,
/// bugs 4, 17, 24).
/// </summary>
internal static class Majorities
{
    /// <summary>The result for a configuration without voters.</summary>
    public const long Nothing = long.MinValue;

    /// <summary>Returns the size of a majority of <paramref name="voters"/>.</summary>
    public static int Of(int voters) => voters / 2 + 1;

    /// <summary>Returns the highest value that a majority has reached. A joint configuration needs a majority of each half.</summary>
    public static long Reached<T>(ClusterConfiguration configuration, in T values)
        where T : struct, IVoterValues, allows ref struct
    {
        long reached = ReachedBy(configuration.Members, values);
        return configuration.Outgoing.Length == 0 ? reached : Math.Min(reached, ReachedBy(configuration.Outgoing, values));
    }

    /// <summary>
    /// Returns whether the voters with a value of at least 1 intersect every majority. In a joint configuration one half suffices, because
    /// its quorums contain a majority of each.
    /// </summary>
    public static bool IntersectsEveryMajority<T>(ClusterConfiguration configuration, in T values)
        where T : struct, IVoterValues, allows ref struct =>
        IntersectsEveryMajority(configuration.Members, values) || IntersectsEveryMajority(configuration.Outgoing, values);

    private static bool IntersectsEveryMajority<T>(ConfiguredMember[] members, in T values)
        where T : struct, IVoterValues, allows ref struct
    {
        int voters = 0;
        int others = 0;
        foreach (var m in members)
        {
            if (!m.Voter)
                continue;
            voters++;
            if (values.ValueOf(m) < 1)
                others++;
        }
        return voters > 0 && others < Of(voters);
    }

    private static long ReachedBy<T>(ConfiguredMember[] members, in T values)
        where T : struct, IVoterValues, allows ref struct
    {
        Span<long> sorted = stackalloc long[members.Length];
        int voters = 0;
        foreach (var m in members)
        {
            if (!m.Voter)
                continue;
            long value = values.ValueOf(m);
            int at = voters++; // insertion sort, because there are few voters
            for (; at > 0 && sorted[at - 1] > value; at--)
                sorted[at] = sorted[at - 1];
            sorted[at] = value;
        }
        if (voters == 0)
            return Nothing;
        int needed = Of(voters);
        Mutants.Swap(Mutant.EvenMajorityIsHalf, ref needed, (voters + 1) / 2);
        Mutants.Swap(Mutant.QuorumIsTheRest, ref needed, Math.Max(1, voters - needed));
        return sorted[voters - needed];
    }
}
