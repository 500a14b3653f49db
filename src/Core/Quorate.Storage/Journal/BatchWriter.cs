namespace Quorate.Storage;

/// <summary>
/// Writes batches one at a time, and tracks what is durable. Batch N is reported, and batch N+1 is written, only after the sync of N has
/// returned (storage.md §1.2).
/// </summary>
internal sealed class BatchWriter(
    IDisk disk,
    StorageOptions options,
    BatchTable table,
    BatchQueue queue,
    BatchCache cache,
    SegmentRing ring,
    BatchSealer sealer
)
{
    /// <summary>The delay between the last batch and the empty one that follows it (§1.6).</summary>
    private const long EmptyBatchMicros = 100_000;

    private readonly JournalWrite _write = new(options.Level == StorageLevel.Disk);
    private readonly bool _isInMemory = options.Level == StorageLevel.Memory;
    private Batch? _writing;
    private ulong _durableOpening;
    private long _now;
    private long _emptyAt = Instant.Never;
    private bool _lastIsEmpty;
    private bool _waitsForSpace;
    private bool _closing;

    /// <summary>Gets the number of the highest synced batch.</summary>
    public ulong DurableNumber { get; private set; }

    /// <summary>Gets the number of the last batch that was submitted to the disk, or kept by recovery.</summary>
    public ulong SubmittedNumber => sealer.LastNumber;

    /// <summary>Gets the number of batches made durable in this run.</summary>
    public long BatchesWritten { get; private set; }

    /// <summary>Gets whether no batch is being gathered, queued or written.</summary>
    public bool IsQuiet => _writing is null && queue.IsEmpty;

    public bool IsClosed => _closing && IsQuiet && _lastIsEmpty;

    /// <summary>Gets the time at which the next batch is due, or the next attempt to create a segment.</summary>
    public long NextWake
    {
        get
        {
            if (_writing is null && !_waitsForSpace && !queue.IsEmpty)
                return MayLinger ? queue.LingerUntil : _now;
            if (_closing && IsQuiet && !_lastIsEmpty)
                return _now;
            return Math.Min(IsQuiet ? _emptyAt : Instant.Never, ring.RetryAt);
        }
    }

    private bool MayLinger => queue.MayLinger && !_closing;

    /// <summary>Continues after the batches that recovery found.</summary>
    public void Load(JournalRecovery recovery)
    {
        foreach (var batch in recovery.Live)
            if (batch.Header.Is(BatchFlags.Opening))
                _durableOpening = batch.Header.Number;
        queue.ContinueAfter(recovery.Highest);
        sealer.ContinueAfter(recovery.Named, recovery.NamedChecksum);
        DurableNumber = recovery.Highest;
        _lastIsEmpty = true;
    }

    /// <summary>
    /// Writes and syncs the opening of recovery with blocking calls. It is placed after the highest batch found, which preserves discarded
    /// batches as evidence (§2.3).
    /// </summary>
    public void WriteOpening(RecoveryOpening opening)
    {
        if (opening.RepeatsHighestBatch())
        {
            Rules.Reached(Rule.OpeningStood);
            return; // an identical opening was already rewritten (§2.2)
        }
#if MUTANTS
        if (Mutants.On(Mutant.NoOpeningAfterRecovery) && DurableNumber > 0)
        {
            queue.ContinueAfter(sealer.LastNumber);
            return;
        }
#endif
        Rules.Reached(Rule.OpeningWritten);
        ulong number = opening.Number;
        ulong needed = Math.Min(table.Trim(number), _durableOpening == 0 ? number : _durableOpening);
        var segment = ring.PlaceOpening(opening.Length);
        byte[] bytes = sealer.Seal(opening, segment, needed);
        segment.File.Write(segment.Used, bytes);
        segment.File.Sync();
        ring.Append(number, bytes.Length);
        ref var place = ref table.Add(number);
        place.Segment = segment;
        place.Upto = ring.BytesWritten;
        queue.ContinueAfter(number);
        DurableNumber = _durableOpening = number;
    }

    /// <summary>Begins the empty batch if it is due, and submits the next batch if none is being written.</summary>
    /// <param name="partitions">All logs of the journal, by number.</param>
    /// <returns>The batch that was submitted, if any.</returns>
    public Batch? Poll(Instant now, List<PartitionLog> partitions)
    {
        _now = now.Micros;
        queue.SetTime(now);
        if (_emptyAt != Instant.Never && (_now >= _emptyAt || _closing) && IsQuiet)
        {
            _emptyAt = Instant.Never;
            queue.Gathering(0, 0).IsEmptyBatch = true;
        }
        return _writing is null ? SubmitNext(partitions) : null;
    }

    /// <summary>Completes the write of a batch, or returns false for other work. After a failed write, nothing is reported.</summary>
    public bool Complete(DiskWork work)
    {
        if (work != _write)
            return false;
        var batch = _writing!;
        _writing = null;
        if (work.Failure is null)
            OnDurable(batch);
        return true;
    }

    /// <summary>Writes all further batches without delay, followed by the empty batch (§1.6).</summary>
    public void BeginClose()
    {
        _closing = true;
        if (IsQuiet && !_lastIsEmpty)
            _emptyAt = 0;
    }

    private Batch? SubmitNext(List<PartitionLog> partitions)
    {
        if (queue.Oldest is not { } batch || MayLinger)
            return null;
        // Tickets are ordered, so a batch in front of an urgent one is urgent too.
        _waitsForSpace = !ring.TryPlace(batch, isUrgent: !batch.Ordinary || queue.HasUrgent(), out var segment);
        if (_waitsForSpace)
            return null;
        queue.RemoveOldest();
        if (segment != ring.Head)
        {
            ring.Enter(segment);
            batch.Opening = true;
        }
        Seal(batch, segment, partitions);
        Submit(batch, segment);
        return batch;
    }

    private void Seal(Batch batch, Segment segment, List<PartitionLog> partitions)
    {
        batch.SealedNeeded = OldestNeeded(batch);
        long regionAt = sealer.Seal(batch, segment, partitions);
        ring.Append(batch.Number, batch.Length);
        ref var place = ref table[batch.Number];
        place.Segment = segment;
        place.RegionAt = regionAt;
        place.RegionLength = batch.RegionLength;
        place.Upto = ring.BytesWritten;
        foreach (ref readonly var t in batch.Touched)
            t.Log.CountWritten((batch.Length - batch.RegionLength) / batch.TouchedCount);
    }

    /// <summary>
    /// Returns the oldest batch that a header declares as needed. It relies only on earlier batches, and is never above the newest opening
    /// whose sync has returned (§1.5).
    /// </summary>
    private ulong OldestNeeded(Batch batch)
    {
        ulong entries = batch.Needed;
        ulong opening = _durableOpening;
        Mutants.Swap(Mutant.PromiseLeavesWithSegment, ref opening, ulong.MaxValue);
        Mutants.Swap(Mutant.OpeningCountsItself, ref opening, batch.Number, when: batch.Opening);
        Mutants.Swap(Mutant.NeededCountsOwnBatch, ref opening, batch.Number, when: batch.Opening);
        Mutants.Run(Mutant.NeededCountsOwnBatch, () => entries = table.Trim(batch.Number));
        return Math.Min(entries, opening);
    }

    private void Submit(Batch batch, Segment segment)
    {
        _writing = batch;
        _write.Segment = segment;
        _write.Bytes = batch.Chunk.Bytes;
        _write.Start = batch.Start;
        _write.Length = _isInMemory ? 0 : batch.Length;
        _write.Offset = segment.Used - batch.Length;
        _write.Failure = null;
        _emptyAt = Instant.Never;
        _lastIsEmpty = false;
        Mutants.Run(Mutant.AcknowledgeBeforeSync, () => Report(batch));
        disk.Submit(DiskQueue.Journal, _write);
    }

    private void OnDurable(Batch batch)
    {
        DurableNumber = batch.Number;
        Rules.Reached(Rule.SegmentOpened, batch.Opening);
        if (batch.Opening)
            _durableOpening = batch.Number;
        _lastIsEmpty = batch.IsEmptyBatch;
        Rules.Reached(Rule.EmptyBatchWritten, _lastIsEmpty);
        _emptyAt = _lastIsEmpty ? Instant.Never : _now + EmptyBatchMicros;
        Mutants.Swap(Mutant.EmptyBatchLeftOut, ref _emptyAt, Instant.Never);
        BatchesWritten++;
        Report(batch);
        ulong needed = batch.SealedNeeded;
        Mutants.Run(Mutant.SegmentFreedEarly, () => needed = table.Trim(queue.NewestNumber + 1));
        ring.FreeBelow(needed);
        cache.Evict(DurableNumber);
        queue.Recycle(batch);
    }

    private static void Report(Batch batch)
    {
        foreach (ref readonly var t in batch.Touched)
            if (t.Ticket > t.Log.Durable)
                t.Log.Durable = t.Ticket;
    }
}
