using Quorate.Wire;

namespace Quorate.Runtime.Bootstrap;

/// <summary>
/// Decides how many epochs a recovery skips (partitions.md §4.7). An epoch is the upper half of a token. The jump of a new cluster must
/// exceed the sum of the smaller jumps that the lost cluster made after the copy was taken. It must also be small, because programs that
/// keep tokens as floating-point numbers see them exactly only up to epoch 2^21.
/// </summary>
internal static class RecoveryEpochs
{
    /// <summary>The jump of the root, where only changes of the leader use epochs: one each, or 256 if they are ballots.</summary>
    public const uint RootJump = 1 << 17;

    /// <summary>The jump of all groups in a new cluster. It also covers partitions that were recovered or emptied.</summary>
    public const uint GroupJump = 1 << 19;

    /// <summary>The largest token that is accepted as an estimate. Hundreds of further recoveries fit above it.</summary>
    public const long LargestEstimate = (1L << 61) - 1;

    /// <summary>The largest token that a recovery can begin above. The catalog recovers groups only below epoch 2^30.</summary>
    public const long LargestToken = (1L << 62) - (1L << 54) - 1;

    /// <summary>Returns the epoch of a token from 0 to <see cref="LargestToken"/>.</summary>
    public static uint EpochOf(long token)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(token);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(token, LargestToken);
        return (uint)(token >> 32);
    }

    /// <summary>
    /// Derives an addition to the jumps from a new directory id, so that two clusters recovered from the same state issue different
    /// versions, tokens and ids. It is a multiple of 256, because the low byte of a ballot identifies its owner.
    /// </summary>
    public static int RandomOffset(ulong directory)
    {
        int drawn = (int)(directory % 256) * 256;
        Mutants.Swap(Mutant.NewClustersAlike, ref drawn, 0);
        return drawn;
    }

    /// <summary>Returns the jump of the root of a new cluster.</summary>
    public static EpochJump OfRoot(uint usedEpoch, int randomOffset) => new(usedEpoch, RootJump + (uint)randomOffset);

    /// <summary>
    /// Returns the jump of one partition in a cluster that keeps running. The catalog knows an upper bound of its epochs, so the jump only
    /// adds a margin for a report that the survivor has missed.
    /// </summary>
    public static EpochJump OfPartition(GroupRow group, GroupPartition partition, long above) =>
        new(Math.Max(EpochOf(above), group.LastEpochOf(partition)), group.EpochsAhead);
}

/// <summary>Describes where the epochs of a recovered replica continue.</summary>
/// <param name="Used">An epoch that may have been used, even if the replica has not seen it; 0 if there is none.</param>
/// <param name="Skipped">The number of epochs to skip above everything that was used. It is a multiple of 256.</param>
internal readonly record struct EpochJump(uint Used, uint Skipped)
{
    /// <summary>Returns the replica's new term. It keeps the low byte, which identifies the owner of a ballot.</summary>
    /// <param name="firstEpoch">The epoch in which the partition began. Its epochs are this plus its terms.</param>
    /// <param name="highestTerm">The highest term that the replica has seen.</param>
    public ulong TermAfter(uint firstEpoch, ulong highestTerm)
    {
        long behind = Math.Max(0, Used - (long)(firstEpoch + highestTerm));
        return highestTerm + (ulong)((behind + 255) / 256 * 256) + Skipped;
    }
}
