namespace Quorate.Protocols.Quorums;

/// <summary>
/// Computes quorum sizes from the number of voters when some may be Byzantine (pbft.md §1). A fixed 2f + 1 is correct only for 3f + 1
/// voters: with five, two quorums of three may intersect only in the faulty one.
/// </summary>
internal static class Byzantine
{
    /// <summary>Voters that may lie, f: fewer than a third.</summary>
    public static int Faults(int voters) => (voters - 1) / 3;

    /// <summary>f + 1: one of them at least does not lie (a weak certificate).</summary>
    public static int Weak(int voters) => Faults(voters) + 1;

    /// <summary>Any two quorums meet in f + 1 voters, so in one that does not lie; and those that do not lie can always form one.</summary>
    public static int Quorum(int voters)
    {
#if MUTANTS
        if (Mutants.On(Mutant.PbftQuorumTwoFPlusOne)) return 2 * Faults(voters) + 1;
#endif
        return (voters + Faults(voters)) / 2 + 1;
    }

    /// <summary>The largest value that <paramref name="count"/> voters have reached, each of them given once. Sorts what it is given; <see cref="Majorities.Nothing"/> when there are fewer voters.</summary>
    public static long Reached(Span<long> values, int count)
    {
        if (values.Length < count || count <= 0) return Majorities.Nothing;
        values.Sort();
        return values[^count];
    }
}
