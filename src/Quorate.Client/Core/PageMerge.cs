using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client.Core;

/// <summary>
/// Merges the pages of several partitions in key order (keys.md §5). A row is returned only while the next key of every other partition is
/// known. The pages share a byte budget, and a row that exceeds its partition's share is read only when it is the next to be returned.
/// </summary>
internal sealed class PageMerge
{
    public const int DefaultBytes = 4 * 1024 * 1024;

    private readonly PageCursor[] _cursors;
    private readonly PriorityQueue<PageCursor, PageCursor> _byKey;
    private readonly List<(int Partition, PageRequest Page)> _requests = [];
    private readonly bool _withValues;
    private readonly int _pageBytes;
    private int _missing;

    public PageMerge(int partitions, KeyRange range, bool withValues, int bytes = DefaultBytes)
    {
        _withValues = withValues;
        _pageBytes = bytes / partitions;
        int sign = range.IsBackwards ? -1 : 1;
        _byKey = new(Comparer<PageCursor>.Create((a, b) => sign * a.Key.SequenceCompareTo(b.Key)));
        _cursors = [.. Enumerable.Range(0, partitions).Select(index => new PageCursor(index, _pageBytes) { Rest = range })];
        foreach (var cursor in _cursors)
            RequestPage(cursor);
    }

    /// <summary>Gets the size of the pages that are held: at most the budget plus one row, if a key fits in a partition's share.</summary>
    public long HeldBytes => _cursors.Sum(static cursor => (long)cursor.Capacity);

    /// <summary>Gets the pages to read next. The listing is complete if there are none after <see cref="TryNext"/> has failed.</summary>
    public (int Partition, PageRequest Page)[] TakeRequests()
    {
        var requests = _requests.ToArray();
        _requests.Clear();
        return requests;
    }

    /// <summary>Accepts a requested page. Returns false if it is malformed.</summary>
    public bool TryReceive(int partition, ReadOnlySpan<byte> page)
    {
        var cursor = _cursors[partition];
        bool isQueued = cursor.HasRow;
        if (!cursor.TryLoad(page))
            return false;
        _missing--;
        if (!isQueued && (cursor.HasRow || cursor.HasMore))
            _byKey.Enqueue(cursor, cursor);
        return true;
    }

    /// <summary>Returns the next row, or false if a page is missing or the listing is complete.</summary>
    public bool TryNext<T>(RowReader<T> read, [MaybeNullWhen(false)] out T item)
    {
        item = default;
        bool mustWait = _missing > 0;
        Mutants.Swap(Mutant.MergeSkipsMissingPage, ref mustWait, false);
        if (mustWait || !_byKey.TryDequeue(out var cursor, out _))
            return false;
        if (!cursor.HasRow)
        {
            cursor.Rest = cursor.Rest.StartingAt(cursor.Key);
            cursor.AwaitsRow = true;
            Request(cursor, new PageRequest(cursor.Rest, _withValues, MaxRows: 1));
            return false;
        }
        item = read(cursor.Key, cursor.Version, cursor.Value);
        if (cursor.TryAdvance())
            _byKey.Enqueue(cursor, cursor);
        else if (cursor.HasMore)
            Refill(cursor);
        return true;
    }

    /// <summary>Requests a page for an exhausted partition, and for those that are nearly so, which saves them a round trip each.</summary>
    private void Refill(PageCursor exhausted)
    {
        foreach (var cursor in _cursors)
            if (cursor == exhausted || cursor.IsLow)
                RequestPage(cursor);
    }

    private void RequestPage(PageCursor cursor)
    {
        Request(cursor, new PageRequest(cursor.Rest, _withValues, cursor.Rows, _pageBytes - cursor.UnreadBytes));
        cursor.Rows = PageRequest.NextRows(cursor.Rows);
    }

    private void Request(PageCursor cursor, PageRequest page)
    {
        _missing++;
        _requests.Add((cursor.Partition, page));
    }
}
