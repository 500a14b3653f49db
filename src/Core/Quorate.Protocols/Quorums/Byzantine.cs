namespace Quorate.Protocols.Quorums;

/// <summary>
/// Computes quorum sizes from the number of voters when some may be Byzantine (pbft.md §1). A fixed 2f + 1 is correct only for 3f + 1
/// voters: with five, two quorums of three may intersect only in the faulty one.
/// </summary>
internal static class Byzantine
{
    /// <summary>Returns f, the number of Byzantine voters tolerated, which is less than a third.</summary>
    public static int Faults(int voters) => (voters - 1) / 3;

    /// <summary>Returns f + 1, which includes at least one correct voter (a weak certificate).</summary>
    public static int Weak(int voters) => Faults(voters) + 1;

    /// <summary>Returns the quorum size. Any two quorums share f + 1 voters, and the correct voters can always form one.</summary>
    public static int Quorum(int voters)
    {
        int quorum = (voters + Faults(voters)) / 2 + 1;
        Mutants.Swap(Mutant.PbftQuorumTwoFPlusOne, ref quorum, 2 * Faults(voters) + 1);
        return quorum;
    }

    /// <summary>
    /// Returns the highest value that <paramref name="count"/> voters have reached, or <see cref="Majorities.Nothing"/> if there are fewer.
    /// The input has one value per voter and is sorted in place.
    /// </summary>
    public static long Reached(Span<long> values, int count)
    {
        if (values.Length < count || count <= 0)
            return Majorities.Nothing;
        values.Sort();
        return values[^count];
    }
}
