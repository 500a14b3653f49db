namespace Quorate;

/// <summary>Answers repeated reads of a map from the client's memory. Write through the map itself.</summary>
/// <remarks>
/// A read reflects every write of this client that has completed, and every other write that is older than
/// <see cref="MapCacheOptions.MaxStaleness"/>. A watch usually reports other writes within milliseconds. Dispose the cache to end it.
/// </remarks>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public abstract class QuorateMapCache<TKey, TValue> : IAsyncDisposable
    where TKey : notnull
{
    /// <summary>Gets an entry from the cache, or else from the cluster.</summary>
    /// <remarks>Callers share the returned value, and must not modify it. See <see cref="QuorateClient"/> for the exceptions.</remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the wait.</param>
    /// <returns>The entry and its version, or <see langword="null"/> if the key does not exist.</returns>
    /// <exception cref="QuorateUnreadableException">The stored value cannot be deserialized.</exception>
    /// <exception cref="ObjectDisposedException">The cache was disposed.</exception>
    public abstract Task<Entry<TKey, TValue>?> GetAsync(TKey key, CancellationToken cancellationToken = default);

    /// <summary>Ends the watch, and releases the cached entries.</summary>
    public abstract ValueTask DisposeAsync();
}

/// <summary>Specifies the bounds of a <see cref="QuorateMapCache{TKey, TValue}"/>.</summary>
public sealed record MapCacheOptions
{
    /// <summary>Gets the time after which an entry is read from the cluster again, from 1 ms to 1 day. The default is 10 s.</summary>
    public TimeSpan MaxStaleness { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets the size at which the cache starts over empty. An entry counts its serialized key and value, and 256 more bytes. The default is
    /// 16 MiB.
    /// </summary>
    public long MaxBytes { get; init; } = 16 * 1024 * 1024;
}
