namespace Quorate.Storage;

/// <summary>
/// Disk space (storage.md §3): creates spare segments, decides which batch may use them, and frees segments. Running out of space
/// is not a write failure.
/// </summary>
internal sealed partial class Journal
{
    internal const int MinSpares = 2,
        MaxSpares = 4;
    private const long RetryMicros = 1_000_000;
    private CreateSegmentWork? _creating;
    private ulong _nextSegment = 1;
    private long _retryAt;
    private bool _cannotCreate;

    /// <summary>
    /// Gets whether new writes must be refused, because a segment cannot be created or the reserve cannot grow (§3.1, §3.3).
    /// </summary>
    public bool LowSpace => (_cannotCreate && _spares.Count < MinSpares) || ReserveShort;

    /// <summary>
    /// Gets whether no segment can be created and the first spare is used up. A leader then prepares nothing (sessions.md §2.4).
    /// </summary>
    public bool FirstSpareUsedUp =>
        _cannotCreate && (_spares.Count == 0 || (_spares.Count == 1 && _ring[^1].Used + (_options.SegmentBytes / 4) > _ring[^1].Length));

    /// <summary>Gets or sets whether the snapshot reserve is too small. It must grow before new writes are admitted (§3.3).</summary>
    internal bool ReserveShort { get; set; }

    /// <summary>Gets or sets whether surplus segments are freed because the load has ended. The next segment resets it (§3.2).</summary>
    internal bool ReleasesSurplus { get; set; }

    /// <summary>Gets the numbers of used and spare segments.</summary>
    public (int Ring, int Spare) Segments => (_ring.Count, _spares.Count);

    private long SpareRetryAt => _creating is null && _spares.Count < MinSpares && _cannotCreate ? _retryAt : Instant.Never;

    private void PollSpares(Instant now)
    {
        if ((ReserveShort || ReleasesSurplus) && _spares.Count > MinSpares && _spares[^1].Reads == 0)
            ReleaseSpare();
        if (_creating is not null || _spares.Count >= MinSpares)
            return;
        if (_cannotCreate && _retryAt == 0)
            _retryAt = now.Micros + RetryMicros;
        if (_cannotCreate && now.Micros < _retryAt)
            return;
        _retryAt = 0;
        _creating = new CreateSegmentWork(_folder, _nextSegment++, _options.SegmentBytes, _options.Level);
        _disk.Submit(DiskQueue.Background, _creating);
    }

    /// <summary>Deletes a surplus spare segment.</summary>
    private void ReleaseSpare()
    {
        _disk.Submit(DiskQueue.Background, new RemoveFileWork(_spares[^1].Path, _spares[^1].File));
        _spares.RemoveAt(_spares.Count - 1);
    }

    /// <summary>Completes segment work, or returns false if the work is of another kind.</summary>
    private bool CompleteSegmentWork(DiskWork work)
    {
        if (work is RemoveFileWork)
            return true; // a file that could not be removed is removed at the next start
        if (work != _creating)
            return false;
        if (_creating.Created is { } segment)
        {
            _spares.Add(segment);
            _cannotCreate = false;
        }
        else
        {
            Rules.Reached(Rule.NoRoomForASegment);
            if (!_cannotCreate)
                _eventLog.Log(LogEvent.NoRoom, 2, $"the next journal segment cannot be created: {work.Failure?.Message}");
            _cannotCreate = true;
#if MUTANTS
            if (Mutants.On(Mutant.FullDiskStops))
                Failed = work.Failure;
#endif
        }
        _creating = null;
        return true;
    }

    /// <summary>
    /// Chooses the segment for a batch. While no segment can be created, the first spare takes writes that must not be refused. The last
    /// spare takes only promises, moved entries and records that shrink the log, along with the batches queued before them, because tickets
    /// are ordered. Its last quarter is reserved for recovery (§3.1).
    /// </summary>
    private bool TryPlace(Batch batch, out Segment segment)
    {
        segment = _ring[^1];
        int length = batch.LengthBound;
        bool urgent = !batch.Ordinary || UrgentWaits();
#if MUTANTS
        if (Mutants.On(Mutant.LastSpareForAll))
        {
            if (segment.Used + length > segment.Length && _spares.Count > 0)
                segment = _spares[0];
            return segment.Used + length <= segment.Length || _spares.Contains(segment);
        }
#endif
        if (segment.Used + length <= segment.Length)
        {
            if (_spares.Count > 0)
                return true;
            // There is no spare, and creating the next segment may still fail.
            return (urgent || !_cannotCreate) && segment.Used + length <= LastSegmentLimit(batch, segment);
        }
        if (_spares.Count == 0 || (_spares.Count == 1 && !urgent))
            return false;
        if (_spares.Count == 1 && length > LastSegmentLimit(batch, _spares[0]))
            return false;
        segment = _spares[0];
        return true;
    }

    /// <summary>
    /// Limits ordinary batches to half of the last spare, so that a record that shrinks the log still fits after a restart.
    /// </summary>
    private static int LastSegmentLimit(Batch batch, Segment last) => batch.Ordinary ? last.Length / 2 : last.Length / 4 * 3;

    private bool UrgentWaits()
    {
        foreach (var b in _closed)
            if (b.Urgent)
                return true;
        return _gathering is { Urgent: true };
    }

    /// <summary>Frees the oldest segments that the newest durable header no longer needs (§1.5).</summary>
    private void FreeSegments()
    {
        ulong needed = _durableNeeded;
        int at = _spares.Count;
#if MUTANTS
        if (Mutants.On(Mutant.SegmentFreedEarly))
            (needed, at) = (Table.Trim(_nextNumber), 0);
#endif
        while (_ring.Count > 1 && _ring[0].LastBatch < needed)
        {
            var freed = _ring[0];
            Rules.Reached(Rule.SegmentFreed);
            _ring.RemoveAt(0);
            if (
                freed.Length == _options.SegmentBytes
                && _options.Level != StorageLevel.Memory
                && _spares.Count < (ReserveShort ? MinSpares : MaxSpares)
            )
            {
                freed.LastBatch = 0;
                _spares.Insert(at, freed);
            }
            else if (freed.Reads > 0)
                _leaving.Add(freed);
            else
                _disk.Submit(DiskQueue.Background, new RemoveFileWork(freed.Path, freed.File));
        }
    }

    /// <summary>Gets the last batch in the oldest segment.</summary>
    internal ulong EndOfOldest => _ring[0].LastBatch;

    /// <summary>Gets the bytes written after the oldest segment.</summary>
    internal long BytesBehindOldest => _written - (_ring.Count > 1 ? _ring[1].Before : _written);

    internal bool IsInOldest(ulong batch) => _ring.Count > 1 && batch <= _ring[0].LastBatch;

    internal bool PinsOldest(ulong oldestBatch) => IsInOldest(oldestBatch) && BytesBehindOldest > 4 * _options.SnapshotDueBytes;
}
