namespace Quorate;

public abstract partial class QuorateMap<TKey, TValue>
{
    /// <summary>
    /// Returns a snapshot of the whole map, and then a new snapshot whenever the map changes. A slow reader may skip intermediate
    /// snapshots, but always receives the latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of immutable snapshots. Once the stream has started, it continues through outages.</returns>
    public virtual IAsyncEnumerable<IReadOnlyDictionary<TKey, TValue>> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Returns an entry, and then its new state whenever it changes. A slow reader may skip intermediate states, but always receives the
    /// latest one.
    /// </summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of states. A state is <see langword="null"/> if the key does not exist.</returns>
    public virtual IAsyncEnumerable<Entry<TKey, TValue>?> FollowAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns each existing entry, and then every change in order.</summary>
    /// <remarks>
    /// The watch resumes after an outage. If the members no longer have the missed changes, the watch logs a warning. It reports only
    /// the differences between the entries that it last reported and the current entries, including removals. To be told of such a gap, use
    /// <see cref="WatchEventsAsync"/>.
    /// </remarks>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of changes.</returns>
    public virtual IAsyncEnumerable<MapChange<TKey, TValue>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Returns the same changes as <see cref="WatchAsync"/>, each with the entry that it replaced in
    /// <see cref="MapChange{TKey, TValue}.Previous"/>.
    /// </summary>
    /// <remarks>The client keeps the serialized values of all watched entries in memory. To watch fewer, use a view of a range.</remarks>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of changes.</returns>
    public virtual IAsyncEnumerable<MapChange<TKey, TValue>> WatchWithPreviousAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns every change with a position from which a later watch can resume, and reports a gap if it cannot.</summary>
    /// <remarks>
    /// Without a position, the watch first reports each existing entry, and then <see cref="WatchEventKind.Synchronized"/>. With one, it
    /// continues with the next change. After a <see cref="WatchEventKind.Gap"/>, it starts again with the existing entries.
    /// </remarks>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<MapChange<TKey, TValue>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}

/// <summary>Describes a change to an entry of a map or tree.</summary>
/// <param name="Key">The key of the entry.</param>
/// <param name="Entry">The entry after the change, or <see langword="null"/> if it was removed.</param>
/// <param name="Existing">Whether this item reports an entry that existed when the watch started, rather than a later change.</param>
public sealed record MapChange<TKey, TValue>(TKey Key, Entry<TKey, TValue>? Entry, bool Existing)
{
    /// <summary>
    /// Gets the entry that the same watch last reported for this key, or <see langword="null"/> if the key did not exist. Only
    /// <see cref="QuorateMap{TKey, TValue}.WatchWithPreviousAsync"/> sets it; in other watches it is always <see langword="null"/>.
    /// </summary>
    public Entry<TKey, TValue>? Previous { get; init; }
}

public abstract partial class QuorateVariable<T>
{
    /// <summary>
    /// Returns the current value, and then the new value whenever it changes. A slow reader may skip intermediate values, but always
    /// receives the latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of states. A state is <see langword="null"/> if the variable has no value.</returns>
    public virtual IAsyncEnumerable<Versioned<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns the current value and every change, with positions and gaps. A deletion is a change that is null.</summary>
    /// <remarks>It works like <see cref="QuorateMap{TKey, TValue}.WatchEventsAsync"/>.</remarks>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<Versioned<T>>> WatchEventsAsync(
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}

public abstract partial class QuorateElection
{
    /// <summary>Returns the current leader, and then each new leader.</summary>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of leaders, with <see langword="null"/> whenever the election has no leader.</returns>
    public virtual IAsyncEnumerable<Holder?> FollowLeaderAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
