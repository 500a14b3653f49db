namespace Quorate.Storage;

/// <summary>
/// Fetches one range of entries from the segments in the background, into a reused buffer. A fetched entry is returned only if the log
/// still has it at the same position; otherwise the read goes to the log. Batch numbers are never reused, so an equal position means the
/// same record.
/// </summary>
internal sealed class EntryFetch : IEntrySource
{
    private readonly EntryReader _reader;
    private ReadEntriesWork _work;
    private readonly bool _staged;
    private (Position Position, int At)[] _entries = [];
    private long _first;
    private int _count;

    public EntryFetch(PartitionLog log, bool staged = false)
        : this(log.Reader, staged) { }

    public EntryFetch(EntryReader reader, bool staged)
    {
        _reader = reader;
        _staged = staged;
        _work = new ReadEntriesWork(this, reader.ReadAheadBytes);
    }

    /// <summary>Gets whether a read is in progress. No other range can be started until it completes.</summary>
    public bool IsReading { get; private set; }

    /// <summary>Determines whether an entry was fetched or is being fetched.</summary>
    public bool Covers(long index) => index >= _first && index < _first + _count;

    /// <summary>
    /// Starts fetching a range, which replaces the previous one. Cached entries are copied now, because they may be evicted before the rest
    /// arrives.
    /// </summary>
    public void Begin(long first, long last)
    {
        Invariant.That(!IsReading, "OneRangeAtATime");
        _work.Clear();
        _first = first;
        _count = 0;
        for (long i = first; i <= last; i++)
        {
            if (_count == _entries.Length)
                Array.Resize(ref _entries, Math.Max(64, _entries.Length * 2));
            _entries[_count++] = Locate(i);
        }
        if (_work.Pieces.Length == 0)
            return;
        IsReading = true;
        _reader.Submit(_work);
    }

    public EntryRead Read(long index, out EntryView entry)
    {
        entry = default;
        if (
            Covers(index)
            && _reader.TryLocate(index, _staged, out var position, out ulong term)
            && _entries[index - _first] is var held
            && held.At >= 0
            && held.Position == position
        )
        {
            if (IsReading)
                return EntryRead.Later;
            if (_reader.TryView(_work.Bytes.AsSpan(held.At, _reader.RecordBytesOf(index, _staged)), index, term, out entry))
                return EntryRead.Here;
            _reader.LogDamagedEntry(index, position);
            return EntryRead.Gone;
        }
        return _reader.Read(index, _staged, out entry);
    }

    /// <summary>Forgets the range if its buffer has grown beyond the specified size and is not being read into.</summary>
    public void Trim(int max)
    {
        if (IsReading || _work.Bytes.Length <= max)
            return;
        _work = new ReadEntriesWork(this, _reader.ReadAheadBytes);
        _entries = [];
        _count = 0;
    }

    /// <summary>Completes the read. Each record's checksum later shows whether it succeeded.</summary>
    internal void Arrived()
    {
        IsReading = false;
        if (_work.Failure is not null)
            _work.Bytes.AsSpan(0, _work.Length).Clear();
    }

    private (Position Position, int At) Locate(long index)
    {
        if (!_reader.TryLocate(index, _staged, out var position, out _) || position.IsDamaged)
            return (Position.Damaged, -1);
        int bytes = _reader.RecordBytesOf(index, _staged);
        ref var place = ref _reader.LocationOf(position);
        if (place.Chunk is { } chunk)
        {
            int at = _work.Take(bytes);
            chunk.Bytes.AsSpan(place.ChunkAt + (int)position.Offset, bytes).CopyTo(_work.Bytes.AsSpan(at));
            return (position, at);
        }
        if (place.Segment is null || position.Offset + bytes > place.RegionLength)
            return (Position.Damaged, -1);
        return (position, _work.Add(place.Segment, place.RegionAt + position.Offset, bytes));
    }
}
