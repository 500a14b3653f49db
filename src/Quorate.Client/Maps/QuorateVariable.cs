namespace Quorate;

/// <summary>Represents a single replicated value with a version.</summary>
public abstract partial class QuorateVariable<T> : QuorateData<QuorateVariable<T>>
{
    /// <summary>Gets the value.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value and its version, or <see langword="null"/> if the variable was never set or was deleted.</returns>
    public virtual Task<Versioned<T>?> GetAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Sets the value.</summary>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The new version.</returns>
    public virtual Task<long> SetAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Sets the value if the variable has none.</summary>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The new version, or <see langword="null"/> if the variable already has a value.</returns>
    public virtual Task<long?> SetIfAbsentAsync(T value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Atomically replaces the value if it equals an expected value.</summary>
    /// <remarks>
    /// The stored value matches if it has the same serialized bytes as the expected value, or if the type's default equality comparer finds
    /// the two equal. To detect every change since a read, use <see cref="TryUpdateAsync"/> instead.
    /// </remarks>
    /// <param name="expected">The value that the variable must have.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if the variable has another value or no value.</returns>
    public virtual Task<bool> CompareAndSetAsync(T expected, T value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Replaces the value if the variable has the specified version (compare-and-set).</summary>
    /// <param name="value">The value to store.</param>
    /// <param name="version">The version that the variable must have.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The new version, or <see langword="null"/> if the variable has another version or no value.</returns>
    public virtual Task<long?> TryUpdateAsync(T value, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Atomically updates the value, and retries if another writer changes the value concurrently.</summary>
    /// <param name="change">
    /// The function that computes the new value from the current one. It receives <see langword="null"/> if the variable has no value. The
    /// function may run several times.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value that was written, and its version.</returns>
    public virtual Task<Versioned<T>> UpdateAsync(Func<Versioned<T>?, T> change, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
