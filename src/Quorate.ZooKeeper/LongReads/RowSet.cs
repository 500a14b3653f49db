namespace Quorate.ZooKeeper;

/// <summary>A set of the tree's row numbers, one bit each.</summary>
internal sealed class RowSet
{
    private ulong[] _words = [];
    private int _used;

    public bool Contains(int row) => row >> 6 < _used && (_words[row >> 6] >> (row & 63) & 1) != 0;

    public void Add(int row)
    {
        int word = row >> 6;
        if (word >= _words.Length)
            Array.Resize(ref _words, Math.Max(word + 1, _words.Length * 2));
        _used = Math.Max(_used, word + 1);
        _words[word] |= 1UL << (row & 63);
    }

    public void Clear()
    {
        Array.Clear(_words, 0, _used);
        _used = 0;
    }
}
