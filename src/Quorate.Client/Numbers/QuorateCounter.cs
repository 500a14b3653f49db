namespace Quorate;

/// <summary>
/// Represents a replicated 64-bit counter that starts at 0. Each addition counts exactly once, even if the client has to resend it.
/// </summary>
public abstract class QuorateCounter : QuorateData<QuorateCounter>
{
    /// <summary>Gets the counter's value.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> GetAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Sets the counter's value.</summary>
    /// <param name="value">The new value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task SetAsync(long value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Sets the counter's value, unless the counter has been written since it was last deleted.</summary>
    /// <param name="value">The initial value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the counter was already set or added to, even if its value is 0.</returns>
    public virtual Task<bool> SetIfAbsentAsync(long value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Atomically sets the counter's value if it equals an expected value.</summary>
    /// <param name="expected">The value that the counter must have. A counter that was never written has the value 0.</param>
    /// <param name="value">The new value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the counter has another value.</returns>
    public virtual Task<bool> CompareAndSetAsync(long expected, long value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Atomically adds 1 to the counter.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value after the addition.</returns>
    public virtual Task<long> IncrementAsync(CancellationToken cancellationToken = default) => AddAsync(1, cancellationToken);

    /// <summary>Atomically subtracts 1 from the counter, which can become negative.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value after the subtraction.</returns>
    public virtual Task<long> DecrementAsync(CancellationToken cancellationToken = default) => AddAsync(-1, cancellationToken);

    /// <summary>Atomically adds to the counter.</summary>
    /// <param name="amount">The amount to add, which may be negative.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value after the addition.</returns>
    /// <exception cref="InvalidOperationException">The sum would not fit in 64 bits. The counter is unchanged.</exception>
    public virtual Task<long> AddAsync(long amount, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>
/// Generates 64-bit ids that are unique across the cluster. The client reserves ids in blocks, so most calls need no round trip.
/// </summary>
public abstract class QuorateIdGenerator
{
    /// <summary>Gets the name of the generator.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Gets the next id. The ids that one client receives increase, but may have gaps. Ids from different clients are not ordered.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>A positive id.</returns>
    public virtual Task<long> NextAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
