namespace Quorate.Client.Core;

/// <summary>
/// Holds the rows that a <see cref="PageMerge"/> has received from one partition and not returned yet. Without a row, its key is that of
/// the row which did not fit.
/// </summary>
/// <param name="partition">The index of the partition.</param>
/// <param name="share">The partition's part of the byte budget. A larger buffer is not reused.</param>
internal sealed class PageCursor(int partition, int share)
{
    private byte[] _buffer = [];

    // Positions in the buffer: the current row, the row after it, and the end of all rows.
    private int _row;
    private int _next;
    private int _end;

    private int _keyLength;
    private int _valueLength;

    public int Partition => partition;
    public int Capacity => _buffer.Length;
    public int UnreadBytes => _end - _row;

    /// <summary>Gets or sets the row limit of the next page.</summary>
    public int Rows { get; set; } = PageRequest.FirstRows;

    /// <summary>Gets or sets the range that has not been received yet.</summary>
    public required KeyRange Rest { get; set; }

    /// <summary>Gets or sets whether the requested page is for the row of <see cref="Key"/>, and has no byte limit.</summary>
    public bool AwaitsRow { get; set; }

    public bool HasRow => _row < _end;
    public bool HasMore { get; private set; }

    /// <summary>Gets whether it has rows left, but less than a quarter of those that it had after its last page.</summary>
    public bool IsLow => HasRow && HasMore && UnreadBytes < _end / 4;

    public ReadOnlySpan<byte> Key => new(_buffer, _row + sizeof(int), _keyLength);
    public long Version { get; private set; }
    public ReadOnlySpan<byte> Value => new(_buffer, _next - _valueLength, _valueLength);

    /// <summary>Appends a page to the unread rows. Returns false if it is malformed.</summary>
    public bool TryLoad(ReadOnlySpan<byte> page)
    {
        var r = new ByteReader(page);
        ReadOnlySpan<byte> last = default;
        for (int left = r.Count(16); left > 0; left--)
        {
            last = r.Sized();
            r.Int64();
            r.Sized();
        }
        int end = r.Position;
        HasMore = r.Bool();
        var omitted = end == sizeof(int) && HasMore ? r.Sized() : default;
        if (r.Failed)
            return false;
        var rows = page[sizeof(int)..end];
        bool isSuccessor = AwaitsRow && !rows.IsEmpty && !last.SequenceEqual(Key);
        AwaitsRow = false;
        if (isSuccessor)
        {
            // The awaited row was deleted. Its successor may not be the next to be returned, so only the key is kept.
            HasMore = true;
            KeepKey(last);
        }
        else if (rows.IsEmpty && !HasRow)
            KeepKey(omitted);
        else
        {
            if (!rows.IsEmpty)
                Rest = Rest.After(last);
            Append(rows);
        }
        return true;
    }

    public bool TryAdvance()
    {
        _row = _next;
        if (!HasRow)
        {
            if (!HasMore || _buffer.Length > share)
            {
                _buffer = [];
                _row = 0;
                _end = 0;
            }
            return false;
        }
        var r = new ByteReader(_buffer.AsSpan(_row));
        _keyLength = r.Sized().Length;
        Version = r.Int64();
        _valueLength = r.Sized().Length;
        _next = _row + r.Position;
        return true;
    }

    private void KeepKey(ReadOnlySpan<byte> key)
    {
        _buffer = new byte[sizeof(int) + key.Length];
        _keyLength = key.Length;
        _row = 0;
        _end = 0;
        key.CopyTo(_buffer.AsSpan(sizeof(int)));
    }

    private void Append(ReadOnlySpan<byte> rows)
    {
        var unread = _buffer.AsSpan(_row.._end);
        _next = 0;
        _end = unread.Length + rows.Length;
        if (_end > _buffer.Length)
            _buffer = new byte[Math.Max(_end, Math.Min(share, _end + (_end / 2)))];
        unread.CopyTo(_buffer);
        rows.CopyTo(_buffer.AsSpan(unread.Length));
        TryAdvance();
    }
}
