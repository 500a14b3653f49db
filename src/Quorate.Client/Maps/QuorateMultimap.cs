namespace Quorate;

/// <summary>Represents a replicated map that holds a set of values under each key.</summary>
/// <remarks>Two values are equal if their serialized bytes are equal. A key and a value together can have at most 4,096 bytes.</remarks>
public abstract class QuorateMultimap<TKey, TValue> : QuorateData<QuorateMultimap<TKey, TValue>>
    where TKey : notnull
{
    /// <summary>Adds a value under a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the value was added, or <see langword="false"/> if the key already has this value.</returns>
    public virtual Task<bool> AddAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes a value from a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the value was removed, or <see langword="false"/> if the key does not have this value.</returns>
    public virtual Task<bool> RemoveAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Removes all values of a key. If the key has many values, they are removed in several steps, which other clients can observe.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if any value was removed; otherwise, <see langword="false"/>.</returns>
    public virtual Task<bool> RemoveAllAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets the values of a key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The values, or an empty list if the key has none.</returns>
    public virtual Task<IReadOnlyList<TValue>> GetAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Determines whether a key has a value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<bool> ContainsAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Determines whether a key has at least one value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<bool> ContainsKeyAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Counts all key-value pairs. A large multimap is counted in pages, so the result is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Counts the values of a key. Many values are counted in pages, so the result is not a snapshot.</summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Reads all key-value pairs in key order. The result is read in pages and is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns each existing key-value pair, and then every addition and removal in order.</summary>
    /// <remarks>It resumes after an outage as <see cref="QuorateMap{TKey, TValue}.WatchAsync"/> does, and skips unreadable pairs.</remarks>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of changes. The additions and removals of one pair alternate.</returns>
    public virtual IAsyncEnumerable<MultimapChange<TKey, TValue>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns each existing value of a key, and then every addition and removal under that key in order.</summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of changes. The additions and removals of one value alternate.</returns>
    public virtual IAsyncEnumerable<MultimapChange<TKey, TValue>> WatchAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns each existing pair and every addition and removal, with positions and gaps.</summary>
    /// <remarks>It works like <see cref="QuorateMap{TKey, TValue}.WatchEventsAsync"/>.</remarks>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<MultimapChange<TKey, TValue>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Returns each existing value of a key and every addition and removal under it, with positions and gaps.</summary>
    /// <remarks>It works like <see cref="QuorateMap{TKey, TValue}.WatchEventsAsync"/>.</remarks>
    /// <param name="key">The key.</param>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<MultimapChange<TKey, TValue>>> WatchKeyEventsAsync(
        TKey key,
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}

/// <summary>Describes a change to a multimap.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Added"><see langword="true"/> if the value was added to the key, or <see langword="false"/> if it was removed.</param>
/// <param name="Existing">Whether this reports a pair that existed when the watch started, rather than a later change.</param>
public sealed record MultimapChange<TKey, TValue>(TKey Key, TValue Value, bool Added, bool Existing);
