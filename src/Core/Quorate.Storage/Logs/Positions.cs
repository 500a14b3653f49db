namespace Quorate.Storage;

/// <summary>The position of an entry: the low 32 bits of its batch number, and its offset in the batch's region.</summary>
internal readonly record struct Position(uint Batch, uint Offset)
{
    /// <summary>Gets the position of an entry of which only the header survived (storage.md §2.4).</summary>
    public static Position Damaged { get; } = new(0, uint.MaxValue);

    public bool IsDamaged => Offset == uint.MaxValue;

    /// <summary>Returns the position and payload size of an entry that recovery found.</summary>
    public static (Position Position, int Length) In(in Extent extent, long index)
    {
        if (extent.Bytes is not { } bytes)
            return (Damaged, 0);
        int at = extent.Skip + (int)(index - extent.First);
        return (new Position((uint)extent.Batch, bytes.Offsets[at]), bytes.Lengths[at]);
    }
}

/// <summary>
/// The positions of a log's entries from <see cref="First"/> on, in pages of 2,048. Growing never copies pages, and pages dropped at the
/// front are reused at the back.
/// </summary>
internal sealed class Positions
{
    private const int PageBits = 11,
        PageSize = 1 << PageBits;
    private readonly Stack<Position[]> _free = new();
    private Position[][] _pages = new Position[8][];
    private int _firstPage,
        _pageCount; // a window of _pages
    private int _skip; // slots of the first page that are gone

    public long First { get; private set; } = 1;
    public long Count { get; private set; }

    public void Reset(long first)
    {
        while (_pageCount > 0)
            DropPage();
        First = first;
        Count = 0;
        _skip = 0;
    }

    public ref Position this[long index]
    {
        get
        {
            long at = index - First + _skip;
            return ref _pages[_firstPage + (int)(at >> PageBits)][at & (PageSize - 1)];
        }
    }

    public void Append(Position position)
    {
        long at = Count + _skip;
        if (at >> PageBits == _pageCount)
        {
            if (_firstPage + _pageCount == _pages.Length)
                GrowPageTable();
            _pages[_firstPage + _pageCount++] = _free.Count > 0 ? _free.Pop() : new Position[PageSize];
        }
        _pages[_firstPage + (int)(at >> PageBits)][at & (PageSize - 1)] = position;
        Count++;
    }

    public void DropLast(long count) => Count -= count;

    public void DropFirst(long count)
    {
        First += count;
        Count -= count;
        long skip = _skip + count;
        while (skip >= PageSize)
        {
            skip -= PageSize;
            if (_pageCount > 0)
                DropPage();
        }
        _skip = (int)skip;
    }

    private void DropPage()
    {
        if (_free.Count < 2)
            _free.Push(_pages[_firstPage]);
        _pages[_firstPage++] = null!;
        if (--_pageCount == 0)
            _firstPage = 0;
    }

    private void GrowPageTable()
    {
        var target = _firstPage > _pages.Length / 2 ? _pages : new Position[_pages.Length * 2][];
        Array.Copy(_pages, _firstPage, target, 0, _pageCount);
        if (ReferenceEquals(target, _pages))
            Array.Clear(_pages, _pageCount, _pages.Length - _pageCount);
        _pages = target;
        _firstPage = 0;
    }
}
