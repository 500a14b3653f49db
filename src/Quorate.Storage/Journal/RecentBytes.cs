namespace Quorate.Storage;

/// <summary>
/// Caches the newest batches in reused chunks. A batch is gathered in its chunk, and written to disk from there. A chunk is evicted only
/// when all its batches are durable and the cache exceeds its limit.
/// </summary>
internal sealed class RecentBytes(StorageOptions options, int chunkBytes)
{
    public long Limit { get; private set; } = Math.Min(options.InitialRecentBytes, options.RecentBytes);

    /// <summary>Gets the bytes of the chunks that hold batches.</summary>
    public long Bytes { get; private set; }

    private readonly Queue<Chunk> _inOrder = new();
    private readonly Stack<Chunk> _free = new();
    private Chunk? _current;

    /// <summary>Raises the limit of a full cache by the bytes that had to be read from the disk (storage.md §3.4).</summary>
    public void OnMiss(int bytes)
    {
        // Evicting one large chunk can leave a full cache well below its limit. A replay at startup finds it empty.
        if (Bytes > Limit / 2)
            Limit = Math.Min(Limit + bytes, options.RecentBytes);
    }

    /// <summary>Returns a chunk with at least <paramref name="min"/> free bytes for a new batch.</summary>
    public Chunk Begin(ulong batch, int min)
    {
        if (_current is null || _current.Bytes.Length - _current.Used < min)
            _current = Next(batch, min);
        _current.LastBatch = batch;
        return _current;
    }

    /// <summary>Returns a larger chunk for a batch that outgrew its own. A chunk that held only this batch is released.</summary>
    public Chunk Larger(ulong batch, int bytes)
    {
        if (_current is { } outgrown && outgrown.FirstBatch == batch && outgrown.LastBatch == batch && outgrown.Bytes.Length > chunkBytes)
        {
            Bytes += bytes - outgrown.Bytes.Length;
            outgrown.Bytes = new byte[bytes];
            return outgrown;
        }
        _current = Next(batch, bytes);
        _current.LastBatch = batch;
        return _current;
    }

    /// <summary>Removes the oldest chunk if more than <paramref name="max"/> bytes are cached and its batches are durable.</summary>
    public Chunk? TakeOld(ulong durable, long max)
    {
        if (Bytes <= max || !_inOrder.TryPeek(out var oldest) || oldest == _current || oldest.LastBatch > durable)
            return null;
        _inOrder.Dequeue();
        Bytes -= oldest.Bytes.Length;
        return oldest;
    }

    /// <summary>Returns an unreferenced chunk to the pool.</summary>
    public void Reuse(Chunk chunk)
    {
        if (chunk.Bytes.Length == chunkBytes && _free.Count < 4)
            _free.Push(chunk);
    }

    /// <summary>Clears a chunk and keeps it regardless of the pool's limit, because it will be needed again soon.</summary>
    public void ReuseEmptied(Chunk chunk)
    {
        if (chunk.Bytes.Length != chunkBytes)
            return;
        chunk.Bytes.AsSpan().Clear();
        _free.Push(chunk);
    }

    private Chunk Next(ulong batch, int min)
    {
        var chunk = min <= chunkBytes && _free.Count > 0 ? _free.Pop() : new Chunk(Math.Max(chunkBytes, min));
        if (min > chunkBytes)
            Limit = options.RecentBytes; // a small cache would evict large entries before they are applied
        chunk.Used = 0;
        chunk.FirstBatch = chunk.LastBatch = batch;
        _inOrder.Enqueue(chunk);
        Bytes += chunk.Bytes.Length;
        return chunk;
    }
}
