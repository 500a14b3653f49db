using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>Represents a replicated set. Two items are equal if their serialized bytes are equal.</summary>
/// <remarks>An item can have at most 4,096 bytes.</remarks>
[Experimental("QUORATE001")]
public abstract class QuorateSet<T> : QuorateData<QuorateSet<T>> where T : notnull
{
    /// <summary>Adds an item to the set.</summary>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the item was added, or <see langword="false"/> if the set already contains it.</returns>
    public virtual Task<bool> AddAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes an item from the set.</summary>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the item was removed, or <see langword="false"/> if the set does not contain it.</returns>
    public virtual Task<bool> RemoveAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Determines whether the set contains an item.</summary>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<bool> ContainsAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Reads all items. The result is read in pages and is not a snapshot.</summary>
    /// <remarks>
    /// Strings, integers, and <see cref="Guid"/>, <see cref="DateOnly"/> and <see cref="DateTimeOffset"/> items are sorted by value.
    /// </remarks>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual IAsyncEnumerable<T> ReadAllAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Returns a snapshot of the set, and then a new snapshot whenever the set changes. A slow reader may skip intermediate snapshots, but
    /// always receives the latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    public virtual IAsyncEnumerable<IReadOnlySet<T>> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
