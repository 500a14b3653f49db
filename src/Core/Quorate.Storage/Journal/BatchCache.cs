namespace Quorate.Storage;

/// <summary>
/// Caches the newest batches in reused chunks. A batch is gathered in its chunk, and written to disk from there. A chunk is evicted only
/// when all its batches are durable and the cache exceeds its limit. The table refers to a chunk exactly as long as it is cached.
/// </summary>
internal sealed class BatchCache(StorageOptions options, BatchTable table)
{
    /// <summary>The space that a new batch keeps free for its front header.</summary>
    public const int FrontHeaderBytes = 512;

    private const int MaxChunkBytes = 1024 * 1024 + 64 * 1024;
    private const int MinChunkBytes = 20 * 1024;

    /// <summary>The fewest free bytes of a chunk in which a new batch begins.</summary>
    private const int MinFreeBytes = 16 * 1024;

    private readonly int _chunkBytes = (int)
        Math.Min(Math.Min(MaxChunkBytes, options.MaxBatchBytes + 64 * 1024), Math.Max(options.RecentBytes / 2, MinChunkBytes));
    private readonly bool _isOnlyCopy = options.Level == StorageLevel.Memory;
    private readonly Queue<Chunk> _inOrder = new();
    private readonly Stack<Chunk> _free = new();
    private Chunk? _current;
    private long _limit = Math.Min(options.InitialRecentBytes, options.RecentBytes);

    /// <summary>Gets the bytes of the chunks that hold batches.</summary>
    public long Bytes { get; private set; }

    /// <summary>Raises the limit of a full cache by the bytes that had to be read from the disk (storage.md §3.4).</summary>
    public void OnMiss(int bytes)
    {
        // Evicting one large chunk can leave a full cache well below its limit. A replay at startup finds it empty.
        if (Bytes > _limit / 2)
            _limit = Math.Min(_limit + bytes, options.RecentBytes);
    }

    /// <summary>Places a new batch in a chunk, and adds it to the table.</summary>
    public void Add(Batch batch)
    {
        if (_current is null || _current.Bytes.Length - _current.Used < MinFreeBytes)
            _current = NextChunk(batch.Number, MinFreeBytes);
        _current.LastBatch = batch.Number;
        batch.Chunk = _current;
        batch.Start = _current.Used;
        batch.FrontHeaderBytes = FrontHeaderBytes;
        ref var place = ref table.Add(batch.Number);
        place.Chunk = batch.Chunk;
        place.ChunkAt = batch.RegionStart;
    }

    /// <summary>Appends space for one entry to the batch's region.</summary>
    public Span<byte> TakeRegion(Batch batch, int bytes)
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

    /// <summary>Moves a batch to its own chunk of twice its size, so that it rarely has to move again.</summary>
    public void MoveToLarger(Batch batch, int frontHeaderBytes, int bytes)
    {
        var region = batch.Chunk.Bytes.AsSpan(batch.RegionStart, batch.RegionLength);
        var chunk = LargerChunk(batch.Number, Math.Max(bytes, Math.Min(bytes * 2, options.MaxBatchBytes)) + 4 * Limits.BlockBytes);
        region.CopyTo(chunk.Bytes.AsSpan(frontHeaderBytes));
        if (batch.Chunk.LastBatch == batch.Number)
            batch.Chunk.Used = batch.Start;
        batch.Chunk = chunk;
        batch.Start = batch.Limit = 0;
        batch.FrontHeaderBytes = frontHeaderBytes;
        chunk.Used = frontHeaderBytes + batch.RegionLength;
        ref var place = ref table[batch.Number];
        place.Chunk = chunk;
        place.ChunkAt = batch.RegionStart;
    }

    /// <summary>Evicts the durable batches beyond the limit. At level memory, evicts only those that no log refers to.</summary>
    public void Evict(ulong durable)
    {
        ulong dispensable = _isOnlyCopy ? table.Trim(durable + 1) - 1 : durable;
        while (EvictOldest(dispensable, _isOnlyCopy ? 0 : _limit) is { } chunk)
            if (chunk.Bytes.Length == _chunkBytes && _free.Count < 4)
                _free.Push(chunk);
    }

    /// <summary>
    /// Evicts durable batches until at most <paramref name="max"/> bytes stay cached. Their chunks are cleared and all kept, because they
    /// will be needed again soon.
    /// </summary>
    public void Trim(ulong durable, long max)
    {
        while (!_isOnlyCopy && EvictOldest(durable, max) is { } chunk)
        {
            if (chunk.Bytes.Length != _chunkBytes)
                continue;
            chunk.Bytes.AsSpan().Clear();
            _free.Push(chunk);
        }
    }

    /// <summary>Removes the oldest chunk if more than <paramref name="max"/> bytes are cached and its batches are dispensable.</summary>
    private Chunk? EvictOldest(ulong dispensable, long max)
    {
        if (Bytes <= max || !_inOrder.TryPeek(out var oldest) || oldest == _current || oldest.LastBatch > dispensable)
            return null;
        _inOrder.Dequeue();
        Bytes -= oldest.Bytes.Length;
        for (ulong n = Math.Max(oldest.FirstBatch, table.First); n <= oldest.LastBatch && n < table.End; n++)
        {
            ref var place = ref table[n];
            if (place.Chunk == oldest)
                place.Chunk = null;
        }
        return oldest;
    }

    /// <summary>Returns a larger chunk for a batch that outgrew its own. A chunk that held only this batch is released.</summary>
    private Chunk LargerChunk(ulong batch, int bytes)
    {
        if (_current is { } outgrown && outgrown.FirstBatch == batch && outgrown.LastBatch == batch && outgrown.Bytes.Length > _chunkBytes)
        {
            Bytes += bytes - outgrown.Bytes.Length;
            outgrown.Bytes = new byte[bytes];
            return outgrown;
        }
        return _current = NextChunk(batch, bytes);
    }

    private Chunk NextChunk(ulong batch, int min)
    {
        var chunk = min <= _chunkBytes && _free.Count > 0 ? _free.Pop() : new Chunk(Math.Max(_chunkBytes, min));
        if (min > _chunkBytes)
            _limit = options.RecentBytes; // a small cache would evict large entries before they are applied
        chunk.Used = 0;
        chunk.FirstBatch = chunk.LastBatch = batch;
        _inOrder.Enqueue(chunk);
        Bytes += chunk.Bytes.Length;
        return chunk;
    }
}
