namespace Quorate.Primitives.Convergent;

/// <summary>
/// A fixed-depth Merkle tree of sums over all entries, indexed by the first bits of the key hashes. Two replicas compare sums to locate
/// their differences. Each change costs three additions.
/// </summary>
internal sealed class HashTree
{
    /// <summary>The number of leaves per branch, and the number of branches.</summary>
    public const int Width = 128;

    public const int Leaves = Width * Width;

    private readonly ulong[] _leaves = new ulong[Leaves];
    private readonly ulong[] _branches = new ulong[Width];

    public ulong Sum { get; private set; }

    public ulong Branch(int branch) => _branches[branch];

    public ulong Leaf(int leaf) => _leaves[leaf];

    /// <summary>Replaces an entry's fingerprint in the sums. The fingerprint of a missing entry is 0.</summary>
    public void Change(int leaf, ulong before, ulong after)
    {
        ulong change = unchecked(after - before);
        unchecked
        {
            _leaves[leaf] += change;
            _branches[leaf / Width] += change;
            Sum += change;
        }
    }
}
