using System.Diagnostics.CodeAnalysis;

namespace Quorate.Client.Core;

/// <summary>
/// Merges the pages of several partitions in key order (keys.md §5). A row is returned only while the next key of every other partition is
/// known. The pages share a byte budget, and a row that exceeds its partition's share is read only when it is the next to be returned.
/// </summary>
internal sealed class PageMerge
{
    public const int DefaultBytes = 4 * 1024 * 1024;

    private readonly Cursor[] _cursors;
    private readonly PriorityQueue<Cursor, Cursor> _byKey;
    private readonly List<(int Partition, PageRequest Page)> _requests = [];
    private readonly bool _withValues;
    private readonly int _pageBytes;
    private int _missing;

    public PageMerge(int partitions, KeyRange range, bool withValues, int bytes = DefaultBytes)
    {
        (_withValues, _pageBytes) = (withValues, bytes / partitions);
        int sign = range.IsBackwards ? -1 : 1;
        _byKey = new(Comparer<Cursor>.Create((a, b) => sign * a.Key.SequenceCompareTo(b.Key)));
        _cursors = [.. Enumerable.Range(0, partitions).Select(index => new Cursor(index) { Rest = range })];
        foreach (var cursor in _cursors) RequestPage(cursor);
    }

    /// <summary>Gets the size of the pages that are held: at most the budget plus one row, if a key fits in a partition's share.</summary>
    public long HeldBytes => _cursors.Sum(static cursor => (long)cursor.Bytes);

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
        if (!cursor.TryLoad(page)) return false;
        _missing--;
        if (cursor.HasRow || cursor.HasMore) _byKey.Enqueue(cursor, cursor);
        return true;
    }

    /// <summary>Returns the next row, or false if a page is missing or the listing is complete.</summary>
    public bool TryNext<T>(RowReader<T> read, [MaybeNullWhen(false)] out T item)
    {
        item = default;
        bool mustWait = _missing > 0;
        Mutants.Swap(Mutant.MergeSkipsMissingPage, ref mustWait, false);
        if (mustWait || !_byKey.TryDequeue(out var cursor, out _)) return false;
        if (!cursor.HasRow)
        {
            (cursor.Rest, cursor.AwaitsRow) = (cursor.Rest.StartingAt(cursor.Key), true);
            Request(cursor, new PageRequest(cursor.Rest, _withValues, MaxRows: 1));
            return false;
        }
        item = read(cursor.Key, cursor.Version, cursor.Value);
        if (cursor.TryAdvance()) _byKey.Enqueue(cursor, cursor);
        else if (cursor.HasMore) RequestPage(cursor);
        else cursor.Release();
        return true;
    }

    private void RequestPage(Cursor cursor)
    {
        Request(cursor, new PageRequest(cursor.Rest, _withValues, cursor.Rows, _pageBytes));
        cursor.Rows = PageRequest.NextRows(cursor.Rows);
    }

    private void Request(Cursor cursor, PageRequest page)
    {
        _missing++;
        _requests.Add((cursor.Partition, page));
    }

    /// <summary>The position in one partition's page. Without a row, its key is that of the row which did not fit.</summary>
    private sealed class Cursor(int partition)
    {
        private byte[] _page = [];
        private Range _key, _value;
        private int _left;

        public int Partition => partition;
        public int Bytes => _page.Length;
        public int Rows { get; set; } = PageRequest.FirstRows;

        /// <summary>Gets or sets the range that has not been received yet.</summary>
        public required KeyRange Rest { get; set; }

        /// <summary>Gets or sets whether the requested page is for the row of <see cref="Key"/>, and has no byte limit.</summary>
        public bool AwaitsRow { get; set; }

        public bool HasRow { get; private set; }
        public bool HasMore { get; private set; }
        public ReadOnlySpan<byte> Key => _page.AsSpan(_key);
        public long Version { get; private set; }
        public ReadOnlySpan<byte> Value => _page.AsSpan(_value);

        public bool TryLoad(ReadOnlySpan<byte> page)
        {
            var r = new ByteReader(page);
            ReadOnlySpan<byte> last = default;
            _left = r.Count(16);
            for (int i = 0; i < _left; i++)
            {
                last = r.Sized();
                r.Int64();
                r.Sized();
            }
            HasMore = r.Bool();
            bool isSuccessor = AwaitsRow && _left > 0 && !last.SequenceEqual(Key);
            AwaitsRow = false;
            if (isSuccessor)
            {
                // The awaited row was deleted. Its successor may not be the next to be returned, so only the key is kept.
                (_page, _key, HasMore) = (last.ToArray(), .., true);
                return r.Ok;
            }
            if (_left > 0) Rest = Rest.After(last);
            else if (HasMore) _key = RangeOf(ref r, 0);
            if (r.Failed) return false;
            (_page, _value) = (page.ToArray(), ..sizeof(int));
            TryAdvance();
            return true;
        }

        public bool TryAdvance()
        {
            HasRow = _left-- > 0;
            if (!HasRow) return false;
            int start = _value.End.Value;
            var r = new ByteReader(_page.AsSpan(start));
            (_key, Version, _value) = (RangeOf(ref r, start), r.Int64(), RangeOf(ref r, start));
            return true;
        }

        public void Release() => _page = [];

        private static Range RangeOf(ref ByteReader r, int offset)
        {
            int length = r.Sized().Length;
            return (offset + r.Position - length)..(offset + r.Position);
        }
    }
}
