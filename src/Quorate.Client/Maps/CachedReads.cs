using System.Collections.Concurrent;

namespace Quorate.Client;

/// <summary>A read of one key that is running or has completed.</summary>
/// <param name="Key">The encoded key.</param>
/// <param name="Mark">The key's <see cref="ChangeMarks"/> before the read began.</param>
/// <param name="ExpiresAt">The time of the client's clock from which the result may be too old.</param>
internal sealed record CachedRead<T>(byte[] Key, long Mark, long ExpiresAt)
{
    public TaskCompletionSource<T> Result { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets or sets the size that was counted for it.</summary>
    public long Bytes { get; set; }

    public bool Answers(ReadOnlySpan<byte> key, long mark, long now) =>
        Mark == mark && now < ExpiresAt && !Result.Task.IsFaulted && key.SequenceEqual(Key);
}

/// <summary>Keeps the reads of a cache by the hashes of their keys, and starts over when they exceed a size. Lookups take no lock.</summary>
internal sealed class CachedReads<T>(long maxBytes)
{
    /// <summary>An estimate of the objects that belong to each read.</summary>
    public const int EntryBytes = 256;

    private readonly Lock _gate = new();
    private volatile ConcurrentDictionary<int, CachedRead<T>> _reads = new();

    public long Bytes { get; private set; }

    public CachedRead<T>? Find(int hash) => _reads.TryGetValue(hash, out var read) ? read : null;

    /// <summary>Keeps a read that is about to begin, unless a concurrent caller has added one that can take its place.</summary>
    /// <returns>The read to wait for.</returns>
    public CachedRead<T> Add(int hash, CachedRead<T> read, long now)
    {
        lock (_gate)
        {
            if (Find(hash) is { } other && other.Answers(read.Key, read.Mark, now))
                return other;
            Keep(hash, read, EntryBytes + read.Key.Length);
            return read;
        }
    }

    /// <summary>Counts the value of a completed read, unless that read was replaced in the meantime.</summary>
    public void AddValue(int hash, CachedRead<T> read, int bytes)
    {
        lock (_gate)
            if (ReferenceEquals(Find(hash), read))
                Keep(hash, read, read.Bytes + bytes);
    }

    public void Clear()
    {
        lock (_gate)
            (_reads, Bytes) = (new(), 0);
    }

    private void Keep(int hash, CachedRead<T> read, long bytes)
    {
        Bytes -= Find(hash)?.Bytes ?? 0;
        if (bytes > maxBytes)
        {
            _reads.TryRemove(hash, out _);
            return;
        }
        if (Bytes + bytes > maxBytes)
            Clear();
        Bytes += read.Bytes = bytes;
        _reads[hash] = read;
    }
}
