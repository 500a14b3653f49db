namespace Quorate;

/// <summary>Represents a replicated set. Two items are equal if their serialized bytes are equal.</summary>
/// <remarks>An item can have at most 4,096 bytes.</remarks>
public abstract class QuorateSet<T> : QuorateData<QuorateSet<T>>
    where T : notnull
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

    /// <summary>Counts the items. A large set is counted in pages, so the result is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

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

    /// <summary>Returns each existing item, and then every addition and removal in order.</summary>
    /// <remarks>It resumes after an outage as <see cref="QuorateMap{TKey, TValue}.WatchAsync"/> does, and skips unreadable items.</remarks>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of changes. The additions and removals of one item alternate.</returns>
    public virtual IAsyncEnumerable<SetChange<T>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns each existing item and every addition and removal, with positions and gaps.</summary>
    /// <remarks>It works like <see cref="QuorateMap{TKey, TValue}.WatchEventsAsync"/>.</remarks>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<SetChange<T>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}

/// <summary>Describes a change to a set.</summary>
/// <param name="Item">The item.</param>
/// <param name="Added"><see langword="true"/> if the item was added, or <see langword="false"/> if it was removed.</param>
/// <param name="Existing">Whether this reports an item that existed when the watch started, rather than a later change.</param>
public sealed record SetChange<T>(T Item, bool Added, bool Existing);
