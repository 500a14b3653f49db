using System.Runtime.InteropServices;

namespace Quorate.ZooKeeper;

/// <summary>A set of the tree's row numbers, one bit each. Its size depends on the rows in it, not on that of the tree.</summary>
internal sealed class RowSet
{
    private readonly Dictionary<int, ulong> _words = [];

    public bool Contains(int row) => (_words.GetValueOrDefault(row >> 6) >> (row & 63) & 1) != 0;

    public void Add(int row) => CollectionsMarshal.GetValueRefOrAddDefault(_words, row >> 6, out _) |= 1UL << (row & 63);

    public void Remove(int row) => CollectionsMarshal.GetValueRefOrAddDefault(_words, row >> 6, out _) &= ~(1UL << (row & 63));

    public void Clear() => _words.Clear();
}
