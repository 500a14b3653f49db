namespace Quorate.Storage;

/// <summary>An in-memory buffer that holds recent batches. It is reused once its last batch has been evicted.</summary>
internal sealed class Chunk(int size)
{
    public byte[] Bytes { get; set; } = new byte[size];
    public int Used { get; set; }
    public ulong FirstBatch { get; set; }
    public ulong LastBatch { get; set; }
}

/// <summary>The location of a live batch, on disk and in memory.</summary>
internal struct BatchLocation
{
    public Segment? Segment; // null until it is sealed
    public long RegionAt; // of its region in the segment's file
    public int RegionLength;
    public int Live; // the number of entries that a log still refers to
    public Chunk? Chunk; // its region in memory, while it is recent
    public int ChunkAt;
    public long Upto; // bytes of journal up to its end, counted from the start of this run
}

/// <summary>
/// Maps batch numbers to their locations. The first batch with a live entry is the oldest one that entries still need (storage.md §1.5).
/// Numbers that were never written have empty slots.
/// </summary>
internal sealed class BatchTable
{
    private BatchLocation[] _locations = new BatchLocation[256];
    private int _head,
        _count;

    public ulong First { get; private set; } = 1;

    /// <summary>Gets the number after the highest batch.</summary>
    public ulong End => First + (ulong)_count;

    /// <summary>Gets or sets the number of entries that logs have scanned to find their oldest batch.</summary>
    public long ScannedEntries { get; set; }

    /// <summary>Fills a new table with the batches that recovery kept, and returns their total size.</summary>
    public long Load(JournalRecovery recovery)
    {
        First = recovery.Needed;
        long bytes = 0;
        foreach (var batch in recovery.Live)
        {
            ref var place = ref Add(batch.Header.Number);
            place.Segment = batch.Segment;
            place.RegionAt = batch.Header.Offset + batch.Header.RegionOffset;
            place.RegionLength = batch.Header.RegionLength;
            bytes += batch.Header.Length;
            place.Upto = bytes;
        }
        return bytes;
    }

    public bool Has(ulong number) => number >= First && number < End;

    public ref BatchLocation this[ulong number] => ref _locations[(_head + (int)(number - First)) & (_locations.Length - 1)];

    /// <summary>Expands the low 32 bits of a batch number, given that fewer than 2^32 batches are live.</summary>
    public ulong NumberOf(uint low) => First + (uint)(low - (uint)First);

    public ref BatchLocation LocationOf(Position position) => ref this[NumberOf(position.Batch)];

    /// <summary>Counts a log's reference to an entry, which keeps its batch needed. A damaged entry needs no batch.</summary>
    public void Retain(Position position)
    {
        if (!position.IsDamaged)
            LocationOf(position).Live++;
    }

    /// <summary>Ends a reference that <see cref="Retain"/> counted.</summary>
    public void Release(Position position)
    {
        if (!position.IsDamaged)
            LocationOf(position).Live--;
    }

    /// <summary>Adds numbers up to and including this one.</summary>
    public ref BatchLocation Add(ulong number)
    {
        while (End <= number)
        {
            if (_count == _locations.Length)
                Grow();
            _locations[(_head + _count) & (_locations.Length - 1)] = default;
            _count++;
        }
        return ref this[number];
    }

    /// <summary>Drops leading batches without live entries below <paramref name="limit"/>. Returns the first kept, or the limit.</summary>
    public ulong Trim(ulong limit)
    {
        while (_count > 0 && First < limit && _locations[_head].Live == 0)
        {
            _locations[_head] = default;
            _head = (_head + 1) & (_locations.Length - 1);
            _count--;
            First++;
        }
        if (_count == 0 && First < limit)
            First = limit;
        return Math.Min(First, limit);
    }

    private void Grow()
    {
        var grown = new BatchLocation[_locations.Length * 2];
        for (int i = 0; i < _count; i++)
            grown[i] = _locations[(_head + i) & (_locations.Length - 1)];
        _locations = grown;
        _head = 0;
    }
}
