using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Quorate.Primitives.Tree;

/// <summary>Finds the items of an encoded list by their hashes. The caller compares the items at the offsets that it gets.</summary>
internal sealed class HashedOffsets(int capacity = 0)
{
    /// <summary>The bits of an offset, which suffice for the largest log entry and for the identities of a connection.</summary>
    private const int OffsetBits = 26;
    private const ulong OffsetMask = (1UL << OffsetBits) - 1;

    private readonly List<ulong> _keys = new(capacity);

    public int Count => _keys.Count;

    /// <summary>Gets the keys, each of which can be used as the hash of its item.</summary>
    public ReadOnlySpan<ulong> Keys => CollectionsMarshal.AsSpan(_keys);

    public static int OffsetOf(ulong key) => (int)(key & OffsetMask);

    public static bool HaveSameHash(ulong key, ulong other) => (key ^ other) <= OffsetMask;

    public void Clear() => _keys.Clear();

    public void Add(ulong hash, int offset) => _keys.Add((hash & ~OffsetMask) | (uint)offset);

    /// <summary>Completes the index after the last <see cref="Add"/>.</summary>
    public void Sort() => _keys.Sort();

    /// <summary>Returns the keys of the items that may have this hash, in the order of their offsets.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)] // the search is not precompiled, and one request may repeat it 60,000 times
    public ReadOnlySpan<ulong> Find(ulong hash) => Keys[CountBelow(hash & ~OffsetMask)..CountBelow(hash | OffsetMask)];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private int CountBelow(ulong key)
    {
        var keys = Keys;
        int low = 0;
        for (int high = keys.Length; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = keys[middle] < key ? (middle + 1, high) : (low, middle);
        }
        return low;
    }
}
