namespace Quorate.Storage;

/// <summary>
/// Caches the newest batches in reused chunks. A batch is gathered in its chunk, and written to disk from there. A chunk is evicted only
/// when all its batches are durable and the cache exceeds its limit.
/// </summary>
internal sealed class RecentBytes(long limit, int chunkBytes)
{
    public long Limit => limit;

    /// <summary>Gets the bytes of the chunks that hold batches.</summary>
    public long Bytes => _total;

    private readonly Queue<Chunk> _inOrder = new();
    private readonly Stack<Chunk> _free = new();
    private long _total;
    private Chunk? _current;

    /// <summary>Returns a chunk with at least <paramref name="min"/> free bytes for a new batch.</summary>
    public Chunk Begin(ulong batch, int min)
    {
        if (_current is null || _current.Bytes.Length - _current.Used < min) _current = Next(batch, min);
        _current.LastBatch = batch;
        return _current;
    }

    /// <summary>A fresh chunk for a batch that outgrew its place. A chunk that held only this batch is released at once.</summary>
    public Chunk Larger(ulong batch, int bytes)
    {
        if (_current is { } outgrown && outgrown.FirstBatch == batch && outgrown.LastBatch == batch && outgrown.Bytes.Length > chunkBytes)
        {
            _total += bytes - outgrown.Bytes.Length;
            outgrown.Bytes = new byte[bytes];
            return outgrown;
        }
        _current = Next(batch, bytes);
        _current.LastBatch = batch;
        return _current;
    }

    /// <summary>The oldest chunk, when more than <paramref name="max"/> bytes are kept and all of its batches are durable; null for none.</summary>
    public Chunk? TakeOld(ulong durable, long max)
    {
        if (_total <= max || !_inOrder.TryPeek(out var oldest) || oldest == _current || oldest.LastBatch > durable) return null;
        _inOrder.Dequeue();
        _total -= oldest.Bytes.Length;
        return oldest;
    }

    /// <summary>Takes a chunk back that nothing refers to any more.</summary>
    public void Reuse(Chunk chunk)
    {
        if (chunk.Bytes.Length == chunkBytes && _free.Count < 4) _free.Push(chunk);
    }

    /// <summary>Clears a chunk and keeps it regardless of the pool's limit, because it will be needed again soon.</summary>
    public void ReuseEmptied(Chunk chunk)
    {
        if (chunk.Bytes.Length != chunkBytes) return;
        chunk.Bytes.AsSpan().Clear();
        _free.Push(chunk);
    }

    private Chunk Next(ulong batch, int min)
    {
        var chunk = min <= chunkBytes && _free.Count > 0 ? _free.Pop() : new Chunk(Math.Max(chunkBytes, min));
        chunk.Used = 0;
        chunk.FirstBatch = chunk.LastBatch = batch;
        _inOrder.Enqueue(chunk);
        _total += chunk.Bytes.Length;
        return chunk;
    }
}
