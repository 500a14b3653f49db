namespace Quorate.Storage;

/// <summary>
/// The write-ahead log that all partitions of a member share (storage.md §1): batches in a ring of segments. One batch is written and
/// synced while the next is gathered, so the number of syncs does not grow with the number of partitions. It is polled, and never blocks.
/// This class keeps the list of partitions, and passes polls and finished disk work to the parts that README.md describes.
/// </summary>
internal sealed class Journal
{
    private readonly IEventLog _eventLog;
    private readonly BatchCache _cache;
    private readonly BatchWriter _writer;
    private readonly LogLimit _limit;
    private readonly List<PartitionLog> _partitions = []; // by number
    private DiskException? _failed;
    private ulong _droppedUpTo; // the last batch whose opening may name a log that was dropped

    internal Journal(IDisk disk, StorageOptions options, IEventLog eventLog, string folder, ReadOnlySpan<byte> key)
    {
        _eventLog = eventLog;
        Options = options;
        _cache = new BatchCache(options, Table);
        Batches = new BatchQueue(options, Table, _cache);
        Ring = new SegmentRing(disk, options, eventLog, folder);
        Reads = new JournalReads(disk, eventLog, Ring, _cache);
        _writer = new BatchWriter(disk, options, Table, Batches, _cache, Ring, new BatchSealer(options, key.ToArray(), _cache));
        _limit = new LogLimit(this);
        Mover = new LogMover(this);
    }

    /// <summary>Gets the damaged entries that recovery found and that are still needed. The marks are derived from them (§2.4).</summary>
    public IReadOnlyList<StorageDamage> Damage { get; private set; } = [];

    /// <summary>Gets the failure of a write or sync. It is never retried, and the member must stop (§2.5).</summary>
    public DiskException? Failed => _failed;

    /// <summary>
    /// Gets whether a core's write is only partly in the current batch. If the core fails at that point, the batch, which also holds the
    /// writes of other partitions, must not reach the disk.
    /// </summary>
    public bool IsHalfGathered { get; internal set; }

    /// <summary>Gets the partition numbers in ascending order.</summary>
    public IEnumerable<int> PartitionNumbers => _partitions.Where(p => !p.HoldsRecords).Select(p => p.Number);

    /// <summary>Gets the number of batches made durable in this run.</summary>
    public long BatchesWritten => _writer.BatchesWritten;

    /// <summary>Gets the bytes submitted to the disk in this run.</summary>
    public long BytesWritten => Ring.BytesWritten;

    /// <summary>Gets whether no batch is being gathered, queued or written.</summary>
    public bool IsQuiet => _writer.IsQuiet;

    /// <summary>Gets whether new writes must be refused for lack of disk space (§3.1, §3.3).</summary>
    public bool LowSpace => Ring.LowSpace;

    /// <summary>Gets the numbers of used and spare segments.</summary>
    public (int Ring, int Spare) Segments => (Ring.UsedCount, Ring.SpareCount);

    /// <summary>Gets the heap bytes that the logs take beyond twice their limit, which count against the memory budget (§3.4).</summary>
    public long ExcessBytes => IsInMemory ? Math.Max(0, _cache.Bytes - 2 * _limit.Bytes) : 0;

    internal LogLimit Limit => _limit;

    /// <summary>Gets whether the cache is the only copy of the log (level memory). Nothing is then written or recovered.</summary>
    internal bool IsInMemory => Options.Level == StorageLevel.Memory;

    internal StorageOptions Options { get; }
    internal BatchTable Table { get; } = new();
    internal BatchQueue Batches { get; }
    internal SegmentRing Ring { get; }
    internal JournalReads Reads { get; }
    internal LogMover Mover { get; }
    internal IReadOnlyList<PartitionLog> Partitions => _partitions;

    internal ulong Directory { get; init; }
    internal ulong Run { get; init; }
    internal ReplicaAssignments Assignments { get; init; } = new();

    /// <summary>Gets or sets the snapshot store. It is set before anything is gathered.</summary>
    internal SnapshotStore? Snapshots { get; set; }

    /// <summary>Gets the number of the highest synced batch.</summary>
    internal ulong DurableNumber => _writer.DurableNumber;

    /// <summary>Gets the number of the highest batch that recovery found.</summary>
    internal ulong RecoveredNumber { get; private set; }

    /// <summary>Gets the time at which the journal must next be polled.</summary>
    internal long NextWake => _failed is null ? _writer.NextWake : Instant.Never;

    internal bool IsClosed => (_failed is not null || _writer.IsClosed) && Reads.IsIdle;

    /// <summary>Gets the minimum segment size: four batches of the largest entry, plus an opening with both headers (§1.1).</summary>
    internal static long MinSegmentBytes(int maxEntryBytes, int partitions)
    {
        long opening = 2L * BatchHeader.RoundUp(BatchHeader.FixedBytes + 1024 * partitions);
        long entry = BatchHeader.RoundUp(BatchCache.FrontHeaderBytes + EntryRecord.BytesOf(maxEntryBytes)) + Limits.BlockBytes;
        return 4 * entry + opening;
    }

    /// <summary>Gets a partition's log, and creates an empty one if necessary.</summary>
    /// <exception cref="StorageRefusal">The opening would no longer fit in a segment (§1.1).</exception>
    public PartitionLog Partition(int number)
    {
        int at = 0;
        while (at < _partitions.Count && _partitions[at].Number < number)
            at++;
        if (at < _partitions.Count && _partitions[at].Number == number)
            return _partitions[at];
        if (MinSegmentBytes(Options.MaxEntryBytes, _partitions.Count + 1) > Options.SegmentBytes)
            throw new StorageRefusal(
                $"partition {number} cannot be added: "
                    + $"segmentBytes ({Options.SegmentBytes}) is too small for more partitions; "
                    + "increase it by 1 MiB, and restart the member"
            );
        var log = new PartitionLog(this, number);
        _partitions.Insert(at, log);
        return log;
    }

    internal PartitionLog? Find(int number) => _partitions.Find(p => p.Number == number);

    internal ulong DirectoryOf(int partition) => Directory + (Assignments.Find(partition)?.Incarnation ?? 0);

    /// <summary>Removes the log of a forgotten partition.</summary>
    /// <returns><see langword="true"/> when no batch above <see cref="DurableNumber"/> can hold a record of it.</returns>
    internal bool TryDrop(int partition)
    {
        if (Find(partition) is { } log)
        {
            if (log.ForgottenIn > DurableNumber)
                return false;
            _partitions.Remove(log);
            Mover.Cancel(log);
            _droppedUpTo = _writer.SubmittedNumber;
        }
        return DurableNumber >= _droppedUpTo;
    }

    /// <summary>Returns the bytes of journal that were written after a batch; 0 if the batch itself has not been written.</summary>
    internal long BytesSince(ulong batch) => Table.Has(batch) && Table[batch].Segment is not null ? BytesWritten - Table[batch].Upto : 0;

    /// <summary>Loads the recovered batches, partitions and segments.</summary>
    /// <returns>The opening that <see cref="WriteOpening"/> must write before any core starts (§2.3).</returns>
    internal RecoveryOpening Load(JournalRecovery recovery)
    {
        var opening = new RecoveryOpening(recovery);
        long liveBytes = Table.Load(recovery);
        foreach (var p in recovery.Partitions.Values)
            Partition(p.Facts.Partition).Load(p, opening);
        Ring.Load(recovery, liveBytes);
        Damage = recovery.Damage;
        _writer.Load(recovery);
        RecoveredNumber = recovery.Highest;
        return opening;
    }

    /// <summary>Ends recovery by writing and syncing its opening, with blocking calls.</summary>
    internal void WriteOpening(RecoveryOpening opening)
    {
        Ring.ReserveSpace();
        opening.Encode(_partitions);
        _writer.WriteOpening(opening);
        foreach (var p in _partitions)
            p.Written.CopyFrom(p.Facts);
    }

    internal void Poll(Instant now)
    {
        if (_failed is not null)
            return;
        Mover.Poll(now);
        _limit.Poll(now);
        if (_writer.Poll(now, _partitions) is { } submitted)
        {
            Mover.CountWritten(submitted.Length);
            if (submitted.Opening)
                Mover.VacateOldest();
        }
        Ring.Poll(now);
    }

    /// <summary>Completes finished disk work, or returns false if it is not the journal's.</summary>
    internal bool Complete(DiskWork work)
    {
        if (Ring.Complete(work))
        {
            Mutants.Swap(Mutant.FullDiskStops, ref _failed, work.Failure, when: work is CreateSegmentWork { Created: null });
            return true;
        }
        if (work is ReadEntriesWork read)
        {
            Reads.Complete(read);
            return true;
        }
        if (!_writer.Complete(work))
            return false;
        if (work.Failure is { } failure)
        {
            _failed = failure;
            _eventLog.Log(LogEvent.DiskFailed, Severity.Error, $"the journal could not be written: {failure.Message}; this member stops");
        }
        return true;
    }

    /// <summary>
    /// Evicts durable batches until at most <paramref name="max"/> bytes stay cached, for a caller that is about to copy the member's
    /// memory.
    /// </summary>
    public void TrimCache(long max) => _cache.Trim(DurableNumber, max);

    /// <summary>Starts a clean shutdown: all batches are written without delay, followed by the empty batch (§1.6).</summary>
    internal void BeginClose() => _writer.BeginClose();

    internal void Dispose() => Ring.CloseFiles();
}
