namespace Quorate;

/// <summary>
/// Represents a replicated map of 64-bit counters, sorted by key. A key that does not exist has the value 0. Each addition counts exactly
/// once, even if the client has to resend it.
/// </summary>
/// <remarks>Every write creates its key. The key exists until it is removed, even if its value is 0.</remarks>
/// <typeparam name="TKey">The key type.</typeparam>
public abstract class QuorateCounterMap<TKey> : QuorateData<QuorateCounterMap<TKey>>
    where TKey : notnull
{
    /// <summary>Gets the value of a counter.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value, or 0 if the key does not exist.</returns>
    public virtual Task<long> GetAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Atomically adds 1 to a counter.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value after the addition.</returns>
    public virtual Task<long> IncrementAsync(TKey key, CancellationToken cancellationToken = default) =>
        AddAsync(key, 1, cancellationToken);

    /// <summary>Atomically subtracts 1 from a counter, which can become negative.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value after the subtraction.</returns>
    public virtual Task<long> DecrementAsync(TKey key, CancellationToken cancellationToken = default) =>
        AddAsync(key, -1, cancellationToken);

    /// <summary>Atomically adds to a counter.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="amount">The amount to add, which may be negative.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value after the addition.</returns>
    /// <exception cref="InvalidOperationException">The sum would not fit in 64 bits. The counter is unchanged.</exception>
    public virtual Task<long> AddAsync(TKey key, long amount, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Sets the value of a counter.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="value">The new value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task SetAsync(TKey key, long value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Sets the value of a counter if its key does not exist.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="value">The initial value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the value was set, or <see langword="false"/> if the key already exists.</returns>
    public virtual Task<bool> SetIfAbsentAsync(TKey key, long value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Atomically sets the value of a counter if it equals an expected value.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="expected">The value that the counter must have. A key that does not exist has the value 0.</param>
    /// <param name="value">The new value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the value was set, or <see langword="false"/> if the counter has another value.</returns>
    public virtual Task<bool> CompareAndSetAsync(TKey key, long expected, long value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes a counter.</summary>
    /// <param name="key">The key of the counter.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the counter was removed, or <see langword="false"/> if the key does not exist.</returns>
    public virtual Task<bool> RemoveAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Reads all counters in key order. The result is read in pages and is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="FormatException">
    /// A stored key was written with a different key type. The exception is thrown after all readable counters have been returned.
    /// </exception>
    public virtual IAsyncEnumerable<KeyValuePair<TKey, long>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Counts the keys. A large map is counted in pages, so the result is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
