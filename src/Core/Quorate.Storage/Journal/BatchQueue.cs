namespace Quorate.Storage;

/// <summary>
/// Numbers the batches, and holds those that have not been submitted: the full ones in order, and then the one that is being gathered
/// (storage.md §1.2).
/// </summary>
internal sealed class BatchQueue(StorageOptions options, BatchTable table, BatchCache cache)
{
    /// <summary>How long deferrable entries may wait in order to share a sync with later ones.</summary>
    private const long LingerMicros = 20_000;

    private readonly int _maxBatchBytes = options.MaxBatchBytes;
    private readonly Queue<Batch> _closed = new();
    private readonly Stack<Batch> _free = new();
    private bool _isDeferrable;
    private long _now;

    /// <summary>Gets the batch that is being gathered, if any.</summary>
    public Batch? Current { get; private set; }

    /// <summary>Gets the number of the newest batch that was begun.</summary>
    public ulong NewestNumber { get; private set; }

    public bool IsEmpty => _closed.Count == 0 && Current is null;

    /// <summary>Gets the next batch to write, if any.</summary>
    public Batch? Oldest => _closed.TryPeek(out var batch) ? batch : Current;

    /// <summary>Gets or sets whether the current batch holds only writes that nothing waits for. The next write resets it.</summary>
    public bool IsDeferrable
    {
        get => Current is null || _isDeferrable;
        set
        {
            if (value && !_isDeferrable)
                LingerUntil = _now + LingerMicros;
            _isDeferrable = value;
        }
    }

    /// <summary>Gets whether the only batch may still wait for more writes.</summary>
    public bool MayLinger => _isDeferrable && _closed.Count == 0 && _now < LingerUntil;

    public long LingerUntil { get; private set; }

    /// <summary>Continues the numbering after a batch that recovery found or wrote.</summary>
    public void ContinueAfter(ulong number) => NewestNumber = number;

    public void SetTime(Instant now) => _now = now.Micros;

    /// <summary>Determines whether any batch is <see cref="Batch.Urgent"/>.</summary>
    public bool HasUrgent()
    {
        foreach (var batch in _closed)
            if (batch.Urgent)
                return true;
        return Current is { Urgent: true };
    }

    /// <summary>Gets the current batch, and starts a new one if there is none or the bytes and records do not fit.</summary>
    public Batch Gathering(int regionBytes, int records, int variableBytes = 0)
    {
        _isDeferrable = false;
        if (Current is { } open)
        {
            if (open.OpCount == 0 || open.LengthWith(regionBytes, Batch.OpBytes * records + variableBytes) <= _maxBatchBytes)
                return open;
            Close(open);
        }
        var batch = _free.Count > 0 ? _free.Pop() : new Batch();
        ulong number = ++NewestNumber;
        batch.Begin(number, table.Trim(number));
        cache.Add(batch);
        return Current = batch;
    }

    /// <summary>Appends space for one entry to the region of the current batch.</summary>
    public Span<byte> TakeRegion(Batch batch, int bytes) => cache.TakeRegion(batch, bytes);

    public void RemoveOldest()
    {
        if (_closed.Count > 0)
            _closed.Dequeue();
        else
            Current = null;
    }

    /// <summary>Takes back a durable batch for reuse.</summary>
    public void Recycle(Batch batch) => _free.Push(batch);

    /// <summary>Queues a full batch for writing, and reserves space after it for its headers.</summary>
    private void Close(Batch batch)
    {
        batch.Limit = Math.Min(batch.Chunk.Bytes.Length, batch.Start + batch.LengthBound);
        batch.Chunk.Used = batch.Limit;
        _closed.Enqueue(batch);
        Current = null;
    }
}
