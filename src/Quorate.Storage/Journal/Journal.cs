namespace Quorate.Storage;

/// <summary>
/// The write-ahead log that all partitions of a member share (storage.md §1): batches in a ring of segments. One batch is written and
/// synced while the next is gathered, so the number of syncs does not grow with the number of partitions. It is polled, and never blocks.
/// </summary>
internal sealed partial class Journal
{
    /// <summary>The delay between the last batch and the empty one that follows it (§1.6).</summary>
    private const long EmptyBatchMicros = 100_000;
    private const int FrontHeaderBytes = 512;
    private const int ChunkBytes = 1024 * 1024 + 64 * 1024,
        MinChunkBytes = 20 * 1024;

    private readonly IDisk _disk;
    private readonly StorageOptions _options;
    private readonly IEventLog _eventLog;
    private readonly string _folder;
    private readonly byte[] _key;
    private readonly JournalWrite _write;
    private readonly RecentBytes _recent;
    private readonly LogLimit _limit;
    private readonly List<PartitionLog> _partitions = []; // by number
    private readonly Queue<Batch> _closed = new();
    private readonly Stack<Batch> _freeBatches = new();
    private readonly ByteWriter _header = new(4096);
    private readonly List<Segment> _ring = []; // oldest first; the last one is being written
    private readonly List<Segment> _spares = [];
    private readonly int _batchLimit;
    private Batch? _gathering,
        _writing;
    private ulong _nextNumber = 1,
        _lastNumber,
        _durableNumber,
        _durableNeeded = 1,
        _durableOpening;
    private uint _lastChecksum;
    private long _emptyAt = Instant.Never;
    private bool _lastIsEmpty,
        _closing;
    private long _now;
    private bool _held; // the next batch waits for disk space
    private long _written; // bytes of journal in this run

    internal Journal(IDisk disk, StorageOptions options, IEventLog eventLog, string folder, ReadOnlySpan<byte> key)
    {
        _disk = disk;
        _options = options;
        _eventLog = eventLog;
        _folder = folder;
        _key = key.ToArray();
        _write = new JournalWrite(options.Level == StorageLevel.Disk);
        _batchLimit = options.SegmentBytes / 4;
        _limit = new LogLimit(this);
        Mover = new LogMover(this);
        _recent = new RecentBytes(
            options,
            (int)Math.Min(Math.Min(ChunkBytes, options.SegmentBytes / 4 + 64 * 1024), Math.Max(options.RecentBytes / 2, MinChunkBytes))
        );
    }

    /// <summary>Gets the damaged entries that recovery found and that are still needed. The marks are derived from them (§2.4).</summary>
    public IReadOnlyList<StorageDamage> Damage { get; internal set; } = [];

    /// <summary>Gets the failure of a write or sync. It is never retried, and the member must stop (§2.5).</summary>
    public DiskException? Failed { get; private set; }

    /// <summary>
    /// Gets whether a core's write is only partly in the current batch. If the core fails at that point, the batch, which also holds the
    /// writes of other partitions, must not reach the disk.
    /// </summary>
    public bool IsHalfGathered { get; internal set; }

    /// <summary>Gets the partition numbers in ascending order.</summary>
    public IEnumerable<int> PartitionNumbers => _partitions.Where(p => !p.HoldsRecords).Select(p => p.Number);

    /// <summary>Gets the number of batches made durable in this run.</summary>
    public long BatchesWritten { get; private set; }

    /// <summary>Gets the bytes submitted to the disk in this run.</summary>
    public long BytesWritten => _written;

    /// <summary>Gets whether no batch is being gathered, queued or written.</summary>
    public bool IsQuiet => _writing is null && _closed.Count == 0 && _gathering is null;

    /// <summary>Gets the heap bytes that the logs take beyond twice their limit, which count against the memory budget (§3.4).</summary>
    public long ExcessBytes => IsInMemory ? Math.Max(0, _recent.Bytes - 2 * _limit.Bytes) : 0;

    /// <summary>At level memory the recent bytes are the only copy of the log. Nothing is written, and nothing is ever recovered.</summary>
    internal bool IsInMemory => _options.Level == StorageLevel.Memory;

    internal BatchTable Table { get; } = new();
    internal LogMover Mover { get; }

    /// <summary>Returns the bytes of journal that were written after a batch; 0 if the batch itself has not been written.</summary>
    internal long BytesSince(ulong batch) => Table.Has(batch) && Table[batch].Segment is not null ? _written - Table[batch].Upto : 0;

    /// <summary>Gets the batch that is being gathered, if any.</summary>
    internal Batch? Current => _gathering;
    internal ulong Directory { get; init; }
    internal ulong Run { get; init; }
    internal ReplicaAssignments Assignments { get; init; } = new();

    /// <summary>Gets or sets the snapshot store. It is set before anything is gathered.</summary>
    internal SnapshotStore? Snapshots { get; set; }

    internal ConfigurationAt? InstalledConfiguration(int partition, in BodyHandle body) => Snapshots?.ConfigurationOf(partition, body);

    internal void Switched(int partition, in BodyHandle body) => Snapshots?.Switched(partition, body);

    internal StorageOptions Options => _options;
    internal IReadOnlyList<PartitionLog> Partitions => _partitions;

    /// <summary>Gets a partition's log, and creates an empty one if necessary.</summary>
    /// <exception cref="StorageRefusal">The opening would no longer fit in a segment (§1.1).</exception>
    public PartitionLog Partition(int number)
    {
        int at = 0;
        while (at < _partitions.Count && _partitions[at].Number < number)
            at++;
        if (at < _partitions.Count && _partitions[at].Number == number)
            return _partitions[at];
        if (MinSegmentBytes(_options.MaxEntryBytes, _partitions.Count + 1) > _options.SegmentBytes)
            throw new StorageRefusal(
                $"partition {number} cannot be added: "
                    + $"segmentBytes ({_options.SegmentBytes}) is too small for more partitions; "
                    + "increase it by 1 MiB, and restart the member"
            );
        var log = new PartitionLog(this, number);
        _partitions.Insert(at, log);
        return log;
    }

    internal PartitionLog? Find(int number) => _partitions.Find(p => p.Number == number);

    internal ulong DirectoryOf(int partition) => Directory + (Assignments.Find(partition)?.Incarnation ?? 0);

    /// <summary>Gets the number of the newest batch that was begun.</summary>
    internal ulong NewestNumber => _nextNumber - 1;

    private ulong _droppedUpTo; // the last batch whose opening may name a log that was dropped

    /// <summary>Removes the log of a forgotten partition.</summary>
    /// <returns><see langword="true"/> when no batch above <see cref="DurableNumber"/> can hold a record of it.</returns>
    internal bool TryDrop(int partition)
    {
        if (Find(partition) is { } log)
        {
            if (log.ForgottenIn > _durableNumber)
                return false;
            _partitions.Remove(log);
            Mover.Cancel(log);
            _droppedUpTo = _lastNumber;
        }
        return _durableNumber >= _droppedUpTo;
    }

    /// <summary>Gets the minimum segment size: four batches of the largest entry, plus an opening with both headers (§1.1).</summary>
    internal static long MinSegmentBytes(int maxEntryBytes, int partitions)
    {
        long opening = 2L * BatchHeader.RoundUp(BatchHeader.FixedBytes + 1024 * partitions);
        long entry = BatchHeader.RoundUp(FrontHeaderBytes + EntryRecord.BytesOf(maxEntryBytes)) + Limits.BlockBytes;
        return 4 * entry + opening;
    }

    /// <summary>How long deferrable entries may wait in order to share a sync with later ones.</summary>
    private const long LingerMicros = 20_000;

    private bool _isDeferrable;
    private long _lingerUntil;

    /// <summary>Gets or sets whether the current batch holds only writes that nothing waits for. The next write resets it.</summary>
    internal bool IsDeferrable
    {
        get => _gathering is null || _isDeferrable;
        set
        {
            if (value && !_isDeferrable)
                _lingerUntil = _now + LingerMicros;
            _isDeferrable = value;
        }
    }

    private bool MayLinger => _isDeferrable && _closed.Count == 0 && !_closing && _now < _lingerUntil;

    internal void Poll(Instant now)
    {
        if (Failed is not null)
            return;
        _now = now.Micros;
        Mover.Poll();
        _limit.Poll(now);
        if (_emptyAt != Instant.Never && (now.Micros >= _emptyAt || _closing) && IsQuiet)
            BeginEmptyBatch();
        SubmitNext();
        PollSpares(now);
    }

    /// <summary>Gets the time at which the journal must next be polled.</summary>
    internal long NextWake
    {
        get
        {
            if (Failed is not null)
                return Instant.Never;
            if (_writing is null && !_held && (_gathering is not null || _closed.Count > 0))
                return MayLinger ? _lingerUntil : _now;
            if (_closing && IsQuiet && !_lastIsEmpty)
                return _now;
            return Math.Min(IsQuiet ? _emptyAt : Instant.Never, SpareRetryAt);
        }
    }

    /// <summary>Starts a clean shutdown: all batches are written without delay, followed by the empty batch (§1.6).</summary>
    internal void BeginClose()
    {
        _closing = true;
        if (IsQuiet && !_lastIsEmpty)
            _emptyAt = 0;
    }

    /// <summary>Gets the number of the highest synced batch.</summary>
    internal ulong DurableNumber => _durableNumber;

    internal bool IsClosed => (Failed is not null || (_closing && IsQuiet && _lastIsEmpty)) && _readsUnderWay == 0;

    /// <summary>Completes finished disk work, or returns false if it is not the journal's.</summary>
    internal bool Complete(DiskWork work)
    {
        if (CompleteSegmentWork(work))
            return true;
        if (work is ReadEntriesWork read)
        {
            CompleteRead(read);
            return true;
        }
        if (work != _write)
            return false;
        var batch = _writing!;
        _writing = null;
        if (work.Failure is { } failure)
        {
            Failed = failure;
            _eventLog.Log(LogEvent.DiskFailed, 3, $"the journal could not be written: {failure.Message}; this member stops");
            return true;
        }
        _durableNumber = batch.Number;
        _durableNeeded = batch.SealedNeeded;
        Rules.Reached(Rule.SegmentOpened, batch.Opening);
        if (batch.Opening)
            _durableOpening = batch.Number;
        _lastIsEmpty = batch.IsEmptyBatch;
        Rules.Reached(Rule.EmptyBatchWritten, _lastIsEmpty);
        _emptyAt = _lastIsEmpty ? Instant.Never : _now + EmptyBatchMicros;
        Mutants.Swap(Mutant.EmptyBatchLeftOut, ref _emptyAt, Instant.Never);
        BatchesWritten++;
#if MUTANTS
        if (!Mutants.On(Mutant.AcknowledgeBeforeSync))
#endif
            Report(batch);
        FreeSegments();
        EvictOldChunks();
        _freeBatches.Push(batch);
        return true;
    }

    internal void Dispose()
    {
        foreach (var s in _ring)
            s.File.Dispose();
        foreach (var s in _spares)
            s.File.Dispose();
    }

    private static void Report(Batch batch)
    {
        foreach (ref readonly var t in batch.Touched)
            if (t.Ticket > t.Log.Durable)
                t.Log.Durable = t.Ticket;
    }

    /// <summary>Gets the current batch, and starts a new one if there is none or the bytes and records do not fit.</summary>
    internal Batch Gathering(int regionBytes, int records, int variableBytes = 0)
    {
        _isDeferrable = false;
        if (_gathering is { } open)
        {
            if (open.OpCount == 0 || open.LengthWith(regionBytes, Batch.OpBytes * records + variableBytes) <= _batchLimit)
                return open;
            Close(open);
        }
        var batch = _freeBatches.Count > 0 ? _freeBatches.Pop() : new Batch();
        ulong number = _nextNumber++;
        batch.Begin(number, Table.Trim(number));
        batch.Chunk = _recent.Begin(number, 16 * 1024);
        batch.Start = batch.Chunk.Used;
        batch.FrontHeaderBytes = FrontHeaderBytes;
        ref var place = ref Table.Add(number);
        place.Chunk = batch.Chunk;
        place.ChunkAt = batch.RegionStart;
        return _gathering = batch;
    }

    /// <summary>Appends space for one entry to the batch's region.</summary>
    internal Span<byte> TakeRegion(Batch batch, int bytes)
    {
        int at = batch.RegionStart + batch.RegionLength;
        if (at + bytes > batch.Chunk.Bytes.Length)
        {
            MoveToLarger(batch, batch.FrontHeaderBytes, batch.FrontHeaderBytes + batch.RegionLength + bytes);
            at = batch.RegionStart + batch.RegionLength;
        }
        batch.RegionLength += bytes;
        batch.Chunk.Used = batch.RegionStart + batch.RegionLength;
        return batch.Chunk.Bytes.AsSpan(at, bytes);
    }

    /// <summary>Queues a full batch for writing, and reserves space after it for its headers.</summary>
    private void Close(Batch batch)
    {
        batch.Limit = Math.Min(batch.Chunk.Bytes.Length, batch.Start + batch.LengthBound);
        batch.Chunk.Used = batch.Limit;
        _closed.Enqueue(batch);
        _gathering = null;
    }

    /// <summary>Moves a batch to its own chunk of twice its size, so that it rarely has to move again.</summary>
    private void MoveToLarger(Batch batch, int frontRoom, int bytes)
    {
        var region = batch.Chunk.Bytes.AsSpan(batch.RegionStart, batch.RegionLength);
        var chunk = _recent.Larger(batch.Number, Math.Max(bytes, Math.Min(bytes * 2, _batchLimit)) + 4 * Limits.BlockBytes);
        region.CopyTo(chunk.Bytes.AsSpan(frontRoom));
        if (batch.Chunk.LastBatch == batch.Number)
            batch.Chunk.Used = batch.Start;
        batch.Chunk = chunk;
        batch.Start = batch.Limit = 0;
        batch.FrontHeaderBytes = frontRoom;
        chunk.Used = frontRoom + batch.RegionLength;
        ref var place = ref Table[batch.Number];
        place.Chunk = chunk;
        place.ChunkAt = batch.RegionStart;
    }

    private void BeginEmptyBatch()
    {
        _emptyAt = Instant.Never;
        Gathering(0, 0).IsEmptyBatch = true;
    }

    /// <summary>
    /// Evicts durable batches until at most <paramref name="max"/> bytes stay cached, for a caller that is about to copy the member's
    /// memory.
    /// </summary>
    public void TrimCache(long max)
    {
        while (!IsInMemory && _recent.TakeOld(_durableNumber, max) is { } chunk)
        {
            DetachChunk(chunk);
            _recent.ReuseEmptied(chunk);
        }
    }

    private void EvictOldChunks()
    {
        ulong dispensable = IsInMemory ? Table.Trim(_durableNumber + 1) - 1 : _durableNumber;
        while (_recent.TakeOld(dispensable, IsInMemory ? 0 : _recent.Limit) is { } chunk)
        {
            DetachChunk(chunk);
            _recent.Reuse(chunk);
        }
    }

    private void DetachChunk(Chunk chunk)
    {
        for (ulong n = Math.Max(chunk.FirstBatch, Table.First); n <= chunk.LastBatch && n < Table.End; n++)
        {
            ref var place = ref Table[n];
            if (place.Chunk == chunk)
                place.Chunk = null;
        }
    }
}
