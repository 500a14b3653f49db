namespace Quorate;

public abstract partial class QuorateMap<TKey, TValue>
{
    /// <summary>
    /// The whole content, each time as it was at one moment: now, and whenever it differs. For settings, routes, members. Steps may be left
    /// out, the last never. A fence is looked at when it begins.
    /// </summary>
    public virtual IAsyncEnumerable<IReadOnlyDictionary<TKey, TValue>> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>The same of one entry; null: there is none.</summary>
    public virtual IAsyncEnumerable<Entry<TKey, TValue>?> FollowAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// What is there, then every change in order. After an outage longer than the members' memory the client finds the differences itself,
    /// removals too: there is nothing to start over.
    /// </summary>
    public virtual IAsyncEnumerable<MapChange<TKey, TValue>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <param name="Key">Of the entry that changed.</param>
/// <param name="Entry">As it is from then on; null: it was removed.</param>
/// <param name="Existing">It was there when the watch began.</param>
public sealed record MapChange<TKey, TValue>(TKey Key, Entry<TKey, TValue>? Entry, bool Existing);

public abstract partial class QuorateVariable<T>
{
    /// <summary>The value now, and whenever it differs; null: there is none. Steps may be left out, the last never.</summary>
    public virtual IAsyncEnumerable<Versioned<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

public abstract partial class QuorateElection
{
    /// <summary>Who leads now, then each new leader; null while there is none.</summary>
    public virtual IAsyncEnumerable<Holder?> FollowLeaderAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
