using System.Numerics;

namespace Quorate.Primitives.Tree;

/// <summary>Tracks which rows a snapshot still needs, with one bit per row. A row that is no longer needed is settled.</summary>
internal sealed class SnapshotCursor
{
    private ulong[] _settled = [];
    private int _limit;
    private int _next;

    public bool IsAtEnd => _next >= _limit;

    /// <summary>Begins a snapshot of the rows from 1 up to, but not including, <paramref name="limit"/>.</summary>
    public void Begin(int limit)
    {
        _limit = limit;
        _next = 1;
        int words = (limit + 63) >> 6;
        if (_settled.Length < words)
            _settled = new ulong[words + words / 4];
        else
            Array.Clear(_settled, 0, words);
    }

    /// <summary>Settles a row. Returns whether the snapshot still needed it.</summary>
    public bool Settle(int row)
    {
        if (row >= _limit || (_settled[row >> 6] >> (row & 63) & 1) != 0)
            return false;
        _settled[row >> 6] |= 1UL << (row & 63);
        return true;
    }

    /// <summary>Settles the next row that the snapshot needs and returns it, or returns 0 if none is left.</summary>
    public int TakeNext()
    {
        for (; !IsAtEnd; _next = (_next | 63) + 1)
        {
            ulong open = ~_settled[_next >> 6] >> (_next & 63);
            if (open == 0)
                continue;
            _next += BitOperations.TrailingZeroCount(open);
            return Settle(_next) ? _next++ : 0;
        }
        return 0;
    }
}
