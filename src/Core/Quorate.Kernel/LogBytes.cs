namespace Quorate.Kernel;

/// <summary>
/// The cumulative payload size of a log at each index, in four bytes per entry. Pages hold 512 entries, so that sums within a page fit even
/// with 4 MiB entries. Growing never copies pages, and pages dropped at the front are reused at the back.
/// </summary>
internal sealed class LogBytes
{
    private const int PageBits = 9;
    private const int PageSize = 1 << PageBits;
    private readonly Stack<uint[]> _free = new();
    private uint[][] _pages = new uint[8][];
    private long[] _before = new long[8]; // the sum before each page's first entry
    private int _firstPage;
    private int _pageCount; // a window of _pages
    private int _skip; // slots of the first page that are gone

    public long Count { get; private set; }

    /// <summary>Gets the sum up to and including the entry at this offset.</summary>
    public long this[long at]
    {
        get
        {
            long slot = at + _skip;
            int page = _firstPage + (int)(slot >> PageBits);
            return _before[page] + _pages[page][slot & (PageSize - 1)];
        }
    }

    /// <summary>Appends an entry, given the sum before it and its own size.</summary>
    public void Append(long before, int bytes)
    {
        long slot = Count + _skip;
        int page = _firstPage + (int)(slot >> PageBits);
        if (page == _firstPage + _pageCount)
        {
            page = AddPage();
            _before[page] = before;
        }
        else if ((slot & (PageSize - 1)) == 0)
            _before[page] = before; // the page of entries that were cut
        int at = (int)(slot & (PageSize - 1));
        if (at >= _pages[page].Length)
            Array.Resize(ref _pages[page], Math.Min(PageSize, Math.Max(16, 2 * at))); // a copy's last page is as long as what it held
        _pages[page][at] = checked((uint)(before + bytes - _before[page]));
        Count++;
    }

    /// <summary>Changes the size of an entry, and adjusts all later sums.</summary>
    public void Change(long at, long more)
    {
        if (more == 0)
            return;
        long slot = at + _skip;
        long end = Count + _skip;
        int page = _firstPage + (int)(slot >> PageBits);
        int last = _firstPage + (int)((end - 1) >> PageBits);
        int used = page == last ? (int)((end - 1) & (PageSize - 1)) + 1 : PageSize;
        for (int i = (int)(slot & (PageSize - 1)); i < used; i++)
            _pages[page][i] = checked((uint)(_pages[page][i] + more));
        for (int i = page + 1; i <= last; i++)
            _before[i] += more;
    }

    /// <summary>Keeps only the specified number of entries at the front.</summary>
    public void Truncate(long count) => Count = count;

    public void DropFirst(long count)
    {
        Count -= count;
        long skip = _skip + count;
        for (; skip >= PageSize; skip -= PageSize)
            DropPage();
        _skip = (int)skip;
    }

    public void Clear()
    {
        while (_pageCount > 0)
            DropPage();
        Count = 0;
        _skip = 0;
    }

    public LogBytes Copy()
    {
        var copy = new LogBytes
        {
            _pages = new uint[Math.Max(8, _pageCount)][],
            _before = new long[Math.Max(8, _pageCount)],
            _pageCount = _pageCount,
            _skip = _skip,
            Count = Count,
        };
        for (int i = 0; i < _pageCount; i++)
            copy._pages[i] = _pages[_firstPage + i]
                .AsSpan(0, (int)Math.Clamp(Count + _skip - ((long)i << PageBits), 0, _pages[_firstPage + i].Length))
                .ToArray();
        Array.Copy(_before, _firstPage, copy._before, 0, _pageCount);
        return copy;
    }

    private int AddPage()
    {
        if (_firstPage + _pageCount == _pages.Length)
            GrowPageTable();
        _pages[_firstPage + _pageCount] = _free.Count > 0 ? _free.Pop() : new uint[PageSize];
        return _firstPage + _pageCount++;
    }

    private void DropPage()
    {
        // After a truncation, the dropped range may have no pages left.
        if (_pageCount == 0)
            return;
        if (_free.Count < 8)
            _free.Push(_pages[_firstPage]);
        _pages[_firstPage++] = null!;
        if (--_pageCount == 0)
            _firstPage = 0;
    }

    private void GrowPageTable()
    {
        bool fits = _firstPage > _pages.Length / 2;
        var (pages, before) = fits ? (_pages, _before) : (new uint[_pages.Length * 2][], new long[_pages.Length * 2]);
        Array.Copy(_pages, _firstPage, pages, 0, _pageCount);
        Array.Copy(_before, _firstPage, before, 0, _pageCount);
        if (fits)
            Array.Clear(pages, _pageCount, pages.Length - _pageCount);
        _pages = pages;
        _before = before;
        _firstPage = 0;
    }
}
