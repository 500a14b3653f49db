namespace Quorate.Storage;

/// <summary>
/// Manages the journal's files (storage.md §1.1, §3.1): creates spare segments, decides which batch may use them, and frees the oldest
/// segments. Running out of space is not a write failure.
/// </summary>
internal sealed class SegmentRing(IDisk disk, StorageOptions options, IEventLog eventLog, string folder)
{
    public const int MinSpares = 2;
    private const long RetryMicros = 1_000_000;

    private readonly List<Segment> _used = []; // oldest first; the last one is being written
    private readonly List<Segment> _spares = [];
    private readonly List<Segment> _leaving = []; // freed segments to delete once their reads finish
    private CreateSegmentWork? _creating;
    private ulong _nextNumber = 1;
    private long _retryAt;
    private bool _cannotCreate;

    public int UsedCount => _used.Count;
    public int SpareCount => _spares.Count;

    /// <summary>Gets the number of spares to keep. New writes are refused while one of them cannot be created.</summary>
    public int WantedSpares { get; private set; } = MinSpares;

    /// <summary>Gets the segment that is being written.</summary>
    public Segment Head => _used[^1];

    /// <summary>Gets the bytes of the batches that recovery kept, and of all later ones.</summary>
    public long BytesWritten { get; private set; }

    /// <summary>
    /// Gets whether new writes must be refused, because a segment cannot be created or the reserve cannot grow (§3.1, §3.3).
    /// </summary>
    public bool LowSpace => (_cannotCreate && _spares.Count < WantedSpares) || ReserveShort;

    /// <summary>
    /// Gets whether no segment can be created and the first spare is used up. A leader then prepares nothing (sessions.md §2.4).
    /// </summary>
    public bool FirstSpareUsedUp =>
        _cannotCreate && (_spares.Count == 0 || (_spares.Count == 1 && Head.Used + options.MaxBatchBytes > Head.Length));

    /// <summary>Gets or sets whether the snapshot reserve is too small. It must grow before new writes are admitted (§3.3).</summary>
    public bool ReserveShort { get; set; }

    /// <summary>Gets or sets whether surplus segments are freed because the load has ended. The next segment resets it (§3.2).</summary>
    public bool ReleasesSurplus { get; set; }

    /// <summary>Gets the time of the next attempt to create a segment, after one has failed.</summary>
    public long RetryAt => _creating is null && _spares.Count < WantedSpares && _cannotCreate ? _retryAt : Instant.Never;

    /// <summary>Gets the last batch in the oldest segment.</summary>
    public ulong EndOfOldest => _used[0].LastBatch;

    /// <summary>Gets the bytes that were written after the oldest segment.</summary>
    public long BytesAfterOldest => _used.Count > 1 ? BytesWritten - _used[1].Before : 0;

    /// <summary>
    /// Keeps enough spares for the bytes that can still arrive once the disk is full. Any spare may leave the space of one batch unused,
    /// and the last spare is reserved (§3.1).
    /// </summary>
    public void KeepSparesFor(long bytes) => WantedSpares = MinSpares + (int)(bytes / (options.SegmentBytes - options.MaxBatchBytes));

    public bool IsInOldest(ulong batch) => _used.Count > 1 && batch <= _used[0].LastBatch;

    /// <summary>Determines whether a log that needs this batch has kept the oldest segment for too long (§3.2).</summary>
    public bool PinsOldest(ulong oldestBatch) => IsInOldest(oldestBatch) && BytesAfterOldest > 4 * options.SnapshotDueBytes;

    /// <summary>Takes over the segments that recovery found, and deletes the surplus ones.</summary>
    /// <param name="liveBytes">The bytes of the batches that recovery kept.</param>
    public void Load(JournalRecovery recovery, long liveBytes)
    {
        BytesWritten = liveBytes;
        foreach (var segment in recovery.Segments)
            AddRecovered(segment, recovery.Needed);
        long before = BytesWritten - (long)Math.Max(0, _used.Count - 1) * options.SegmentBytes;
        foreach (var segment in _used)
        {
            segment.Before = before;
            before += segment.Length;
            segment.Used = segment.Length;
        }
        if (recovery.Top is not { } top)
            return;
        long end = Math.Min(top.Segment.Length, top.Header.Offset + top.Header.Length);
        Mutants.Swap(Mutant.OpeningOverTheCut, ref end, top.Header.Offset, when: recovery.TopIsTorn);
        top.Segment.Used = (int)end;
    }

    /// <summary>
    /// Extends the head and the spares with blocking calls if the segment size was raised, so that no write needs new space (§3.5).
    /// </summary>
    /// <exception cref="DiskException">The disk is full. All files then have their former lengths.</exception>
    public void ReserveSpace()
    {
        for (int i = 0; i < _used.Count - 1; i++)
            _used[i].Length = (int)Math.Min(_used[i].Length, _used[i].File.Length); // a short one is deleted when it is freed
        for (int i = _spares.Count - 1; i >= 0 && _spares.Count > WantedSpares; i--)
        {
            if (_spares[i].File.Length >= _spares[i].Length)
                continue;
            DeleteNow(_spares[i]);
            _spares.RemoveAt(i);
        }
        Extend(_used.Count > 0 ? [Head, .. _spares] : [.. _spares]);
    }

    /// <summary>Returns the segment for the opening of recovery. If there is no spare, it creates one with blocking calls.</summary>
    public Segment PlaceOpening(int length)
    {
        if (_used.Count > 0 && Head.Used + length <= Head.Length)
            return Head;
        if (_spares.Count == 0)
        {
            var create = NextCreation();
            create.Run(disk);
            _spares.Add(create.Created!);
        }
        Enter(_spares[0]);
        return Head;
    }

    /// <summary>
    /// Chooses the segment for a batch. While no segment can be created, the first spare takes writes that must not be refused. The last
    /// spare takes only urgent batches: promises, moved entries, records that shrink the log, and the batches queued before them. Its last
    /// quarter is reserved for recovery (§3.1).
    /// </summary>
    public bool TryPlace(Batch batch, bool isUrgent, out Segment segment)
    {
        segment = Head;
        int length = batch.LengthBound;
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
            return (isUrgent || !_cannotCreate) && segment.Used + length <= LastSegmentLimit(batch, segment);
        }
        if (_spares.Count == 0 || (_spares.Count == 1 && !isUrgent))
            return false;
        if (_spares.Count == 1 && length > LastSegmentLimit(batch, _spares[0]))
            return false;
        segment = _spares[0];
        return true;
    }

    /// <summary>Makes a spare segment the head. Its first batch must be an opening (§1.5).</summary>
    public void Enter(Segment spare)
    {
        _spares.Remove(spare);
        spare.Used = 0;
        spare.Before = BytesWritten;
        ReleasesSurplus = false;
        _used.Add(spare);
    }

    /// <summary>Accounts for a batch at the end of the head.</summary>
    public void Append(ulong batch, int length)
    {
        var head = Head;
        head.Used += length;
        head.LastBatch = batch;
        BytesWritten += length;
    }

    /// <summary>Frees the oldest segments that hold no needed batch (§1.5).</summary>
    /// <param name="needed">The oldest needed batch according to the newest durable header.</param>
    public void FreeBelow(ulong needed)
    {
        int at = _spares.Count;
        Mutants.Swap(Mutant.SegmentFreedEarly, ref at, 0);
        while (_used.Count > 1 && _used[0].LastBatch < needed)
        {
            var freed = _used[0];
            Rules.Reached(Rule.SegmentFreed);
            _used.RemoveAt(0);
            bool isReusable = freed.Length == options.SegmentBytes && options.Level != StorageLevel.Memory;
            if (isReusable && _spares.Count < (ReserveShort ? WantedSpares : Math.Max(WantedSpares, options.MaxSpares)))
            {
                freed.LastBatch = 0;
                _spares.Insert(at, freed);
            }
            else if (freed.Reads > 0)
                _leaving.Add(freed);
            else
                Delete(freed);
        }
    }

    /// <summary>Ends one read of a segment. The last read of a segment that was freed and not kept as a spare deletes it.</summary>
    public void EndRead(Segment segment)
    {
        if (--segment.Reads <= 0 && _leaving.Remove(segment))
            Delete(segment);
    }

    /// <summary>Deletes a surplus spare segment, or starts creating a missing one.</summary>
    public void Poll(Instant now)
    {
        if ((ReserveShort || ReleasesSurplus) && _spares.Count > WantedSpares && _spares[^1].Reads == 0)
        {
            Delete(_spares[^1]);
            _spares.RemoveAt(_spares.Count - 1);
        }
        if (_creating is not null || _spares.Count >= WantedSpares)
            return;
        if (_cannotCreate && _retryAt == 0)
            _retryAt = now.Micros + RetryMicros;
        if (_cannotCreate && now.Micros < _retryAt)
            return;
        _retryAt = 0;
        _creating = NextCreation();
        disk.Submit(DiskQueue.Background, _creating);
    }

    /// <summary>Completes segment work, or returns false if the work is of another kind.</summary>
    public bool Complete(DiskWork work)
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
                eventLog.Log(LogEvent.NoRoom, Severity.Warning, $"the next journal segment cannot be created: {work.Failure?.Message}");
            _cannotCreate = true;
        }
        _creating = null;
        return true;
    }

    public void CloseFiles()
    {
        foreach (var segment in _used)
            segment.File.Dispose();
        foreach (var segment in _spares)
            segment.File.Dispose();
    }

    /// <summary>
    /// Limits ordinary batches to half of the last spare, so that a record that shrinks the log still fits after a restart.
    /// </summary>
    private static int LastSegmentLimit(Batch batch, Segment last) => batch.Ordinary ? last.Length / 2 : last.Length / 4 * 3;

    private void AddRecovered(Segment segment, ulong needed)
    {
        _nextNumber = Math.Max(_nextNumber, segment.Number + 1);
        if (segment.LastBatch >= needed && segment.LastBatch > 0)
        {
            int at = _used.Count;
            while (at > 0 && _used[at - 1].LastBatch > segment.LastBatch)
                at--;
            _used.Insert(at, segment);
        }
        else if (segment.Length == options.SegmentBytes && _spares.Count < options.MaxSpares)
        {
            segment.LastBatch = 0;
            _spares.Add(segment);
        }
        else
            DeleteNow(segment);
    }

    private static void Extend(Segment[] segments)
    {
        var lengths = new long[segments.Length];
        for (int i = 0; i < segments.Length; i++)
        {
            try
            {
                lengths[i] = segments[i].File.Length;
                if (lengths[i] < segments[i].Length)
                    segments[i].File.Allocate(segments[i].Length);
            }
            catch (DiskException e) when (e.Failure == DiskFailure.Full)
            {
                for (int extended = 0; extended <= i; extended++)
                    segments[extended].File.Truncate(lengths[extended]);
                throw;
            }
        }
    }

    private void DeleteNow(Segment segment)
    {
        segment.File.Dispose();
        disk.Delete(segment.Path);
    }

    private CreateSegmentWork NextCreation() => new(folder, _nextNumber++, options.SegmentBytes, options.Level);

    private void Delete(Segment segment) => disk.Submit(DiskQueue.Background, new RemoveFileWork(segment.Path, segment.File));
}
