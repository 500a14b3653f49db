namespace Quorate;

/// <summary>Shows who changed the entries of a map, and restores earlier values. A map has no history until it is enabled.</summary>
/// <remarks>
/// Reading needs the permission to read the map, undoing needs the permissions to read and write it, and the other methods need the
/// permission to write it. See <see cref="QuorateClient"/> for the exceptions that any call can throw.
/// </remarks>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public abstract class QuorateMapHistory<TKey, TValue>
    where TKey : notnull
{
    /// <summary>Starts recording the changes of all clients, or replaces the limits, also for changes that are already recorded.</summary>
    /// <param name="limits">The limits, or <see langword="null"/> for ten changes per key and 30 days.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentOutOfRangeException">A limit is out of range.</exception>
    /// <exception cref="InvalidOperationException">A member runs an older release, or this is a view of a key range.</exception>
    public virtual Task EnableAsync(MapHistoryLimits? limits = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Stops recording, and removes all recorded changes.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="InvalidOperationException">This is a view of a key range.</exception>
    public virtual Task DisableAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets the limits of the history, or <see langword="null"/> if it is not enabled.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<MapHistoryStatus?> GetStatusAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Reads the recorded changes of one key, the newest first.</summary>
    /// <param name="key">The key, which need not exist anymore.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual IAsyncEnumerable<RecordedChange<TKey, TValue>> ReadAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Reads the recorded changes of all keys, the newest first. The result is read in pages and is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="FormatException">
    /// A key was written with a different key type. The exception is thrown after all readable changes have been returned.
    /// </exception>
    public virtual IAsyncEnumerable<RecordedChange<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Undoes the last change of a key: restores the value that it replaced or removed, or removes the key that it added.</summary>
    /// <remarks>The undo is recorded like any other change, so a second call reverts the first.</remarks>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The change that was undone, or <see langword="null"/> if the key has no recorded change.</returns>
    /// <exception cref="InvalidOperationException">
    /// The previous value was not kept, or the entry has changed since its last recorded change. Nothing was written.
    /// </exception>
    public virtual Task<RecordedChange<TKey, TValue>?> UndoAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns a key to its state before the specified change, which also undoes all later changes of that key.</summary>
    /// <param name="key">The key.</param>
    /// <param name="version">The <see cref="RecordedChange{TKey, TValue}.Version"/> of the change.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The change, or <see langword="null"/> if the history of the key does not contain it.</returns>
    /// <exception cref="InvalidOperationException">The previous value was not kept. Nothing was written.</exception>
    public virtual Task<RecordedChange<TKey, TValue>?> UndoAsync(TKey key, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes the recorded changes of one key, and returns their number. The entry is not affected.</summary>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> PurgeAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes all recorded changes, and returns their number. Later changes are still recorded.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="InvalidOperationException">This is a view of a key range.</exception>
    public virtual Task<long> PurgeAllAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>Specifies how many changes the history of a map keeps. A change is removed when it exceeds either limit.</summary>
public sealed record MapHistoryLimits
{
    /// <summary>Gets the number of changes that are kept for each key, from 1 to 1,000. The default is 10.</summary>
    public int ChangesPerKey { get; init; } = 10;

    /// <summary>Gets the time for which a change is kept, from one second to 3,650 days. The default is 30 days.</summary>
    public TimeSpan MaxAge { get; init; } = TimeSpan.FromDays(30);
}

/// <summary>Describes an enabled history.</summary>
/// <param name="Limits">The limits.</param>
/// <param name="LastUnrecorded">
/// The time of the last change that could not be recorded, because the cluster was nearly full or a batch was too large. It is
/// <see langword="null"/> if there was none.
/// </param>
public sealed record MapHistoryStatus(MapHistoryLimits Limits, DateTimeOffset? LastUnrecorded);

/// <summary>Specifies what a change did to an entry.</summary>
public enum RecordedChangeKind
{
    /// <summary>The key did not exist before.</summary>
    Added,

    /// <summary>The value was replaced.</summary>
    Updated,

    /// <summary>The key was removed.</summary>
    Removed,

    /// <summary>The time to live was set, replaced or removed. The entry kept its value and its version.</summary>
    Ttl,
}

/// <summary>Describes a change in the history of a map.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">What the change did.</param>
/// <param name="Version">The version of the change, which a written entry received.</param>
/// <param name="Time">The time of the change by the cluster's clock.</param>
public sealed record RecordedChange<TKey, TValue>(TKey Key, RecordedChangeKind Kind, long Version, DateTimeOffset Time)
{
    /// <summary>Gets the value before the change. It is <see langword="null"/> if the key was added, or the value was not kept.</summary>
    public Versioned<TValue>? Before { get; init; }

    /// <summary>Gets the value after the change. It is <see langword="null"/> if the key was removed, or the value was not kept.</summary>
    public Versioned<TValue>? After { get; init; }

    /// <summary>Gets the user that made the change, as the audit log names it. It is empty if the client has not logged in.</summary>
    public string User { get; init; } = "";

    /// <summary>Gets the <see cref="QuorateClientOptions.ClientName"/> of the client that made the change.</summary>
    public string ClientName { get; init; } = "";

    /// <summary>Gets the name of that client's program, or an empty string if it is not known.</summary>
    public string Application { get; init; } = "";

    /// <summary>Gets the id of that client's process, or 0 if it is not known.</summary>
    public int ProcessId { get; init; }
}
