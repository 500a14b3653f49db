using System.Text;

namespace Quorate;

/// <summary>Represents a replicated map whose entries are versioned and sorted by key.</summary>
/// <remarks>
/// String keys are sorted by code point. This differs from ordinal order only for characters outside the Basic Multilingual Plane. Other
/// keys are sorted by value. Keys that are times are read back as UTC, and a <see cref="DateTime"/> of unspecified kind is treated as UTC.
/// The size limit is 4,096 bytes for a key and 4 MB for an entry. See <see cref="QuorateClient"/> for the exceptions that any call can
/// throw.
/// </remarks>
/// <typeparam name="TKey">The key type.</typeparam>
/// <typeparam name="TValue">The value type.</typeparam>
public abstract partial class QuorateMap<TKey, TValue> : QuorateData<QuorateMap<TKey, TValue>>
    where TKey : notnull
{
    /// <summary>Gets the history of the map, which shows and undoes its changes once it is enabled.</summary>
    public virtual QuorateMapHistory<TKey, TValue> History => throw new NotSupportedException();

    /// <summary>Creates a cache that answers repeated reads of this map from the client's memory. Keep it, and dispose it at the end.</summary>
    /// <param name="options">The bounds of the cache, or <see langword="null"/> for the defaults.</param>
    /// <exception cref="ArgumentOutOfRangeException">A bound is out of range.</exception>
    /// <exception cref="InvalidOperationException">This is a fenced view.</exception>
    public virtual QuorateMapCache<TKey, TValue> CreateCache(MapCacheOptions? options = null) => throw new NotSupportedException();

    /// <summary>Gets the entry with the specified key.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry and its version, or <see langword="null"/> if the key does not exist.</returns>
    /// <exception cref="QuorateUnreadableException">The stored value cannot be deserialized.</exception>
    public virtual Task<Entry<TKey, TValue>?> GetAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Gets the value with the specified key.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value, or the type's default value if the key does not exist.</returns>
    /// <exception cref="QuorateUnreadableException">The stored value cannot be deserialized.</exception>
    public virtual async Task<TValue?> GetValueOrDefaultAsync(TKey key, CancellationToken cancellationToken = default) =>
        await GetAsync(key, cancellationToken).ConfigureAwait(false) is { } entry ? entry.Value : default;

    /// <summary>Determines whether the map contains a key. The value is not deserialized.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<bool> ContainsKeyAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Gets the entry with the specified key, and adds it if the key does not exist.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store if the key does not exist.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The existing entry, or the added one. Of several concurrent callers, only one adds the entry.</returns>
    /// <exception cref="QuorateUnreadableException">The stored value cannot be deserialized.</exception>
    public virtual Task<Entry<TKey, TValue>> GetOrAddAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        GetOrAddAsync(key, _ => value, cancellationToken);

    /// <summary>Gets the entry with the specified key, and adds it with a computed value if the key does not exist.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="valueFactory">
    /// The function that computes the value from the key. It runs at most once, and only if the key was not found. Its result is discarded
    /// if another caller adds the entry first.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The existing entry, or the added one. Of several concurrent callers, only one adds the entry.</returns>
    /// <exception cref="QuorateUnreadableException">The stored value cannot be deserialized.</exception>
    public virtual Task<Entry<TKey, TValue>> GetOrAddAsync(
        TKey key,
        Func<TKey, TValue> valueFactory,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Adds or replaces an entry. An entry that has a time to live keeps it.</summary>
    /// <remarks>
    /// If the entry has a time to live, the write restarts it, so the new value expires too, and the client logs a warning. Use
    /// <see cref="SetPermanentAsync"/> for a value that must stay, or <see cref="KeepingTimeToLive"/> if it should expire.
    /// </remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's new version.</returns>
    public virtual Task<long> SetAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Adds or replaces an entry, and sets its time to live.</summary>
    /// <remarks>
    /// The entry never expires early, but may expire late after a leader change. Later writes keep the time to live, unless they are
    /// permanent, such as <see cref="SetPermanentAsync"/>.
    /// </remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="timeToLive">The time after which the entry is removed. It must be positive.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's new version.</returns>
    public virtual Task<long> SetAsync(TKey key, TValue value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Adds or replaces an entry, and atomically removes any time to live, so that the value stays.</summary>
    /// <remarks>
    /// To confirm a temporary hold, use <see cref="TryUpdatePermanentAsync"/> instead. The hold may have expired, and this method would
    /// then overwrite another caller's entry.
    /// </remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's new version.</returns>
    public virtual Task<long> SetPermanentAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Adds an entry if the key does not exist.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's version, or <see langword="null"/> if the key already exists.</returns>
    public virtual Task<long?> TryAddAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Adds an entry if the key does not exist, and sets the new entry's time to live.</summary>
    /// <remarks>To confirm such a temporary hold, pass the returned version to <see cref="TryUpdatePermanentAsync"/>.</remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="timeToLive">The time after which the entry is removed. It must be positive.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's version, or <see langword="null"/> if the key already exists.</returns>
    public virtual Task<long?> TryAddAsync(TKey key, TValue value, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Replaces an entry if it has the specified version (compare-and-set). An entry that has a time to live keeps it.
    /// </summary>
    /// <remarks>
    /// If the entry has a time to live, the write restarts it, so the new value expires too, and the client logs a warning. Use
    /// <see cref="TryUpdatePermanentAsync"/> for a value that must stay, or <see cref="KeepingTimeToLive"/> if it should expire.
    /// </remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="version">The version that the entry must have.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's new version, or <see langword="null"/> if the entry has a different version or does not exist.</returns>
    public virtual Task<long?> TryUpdateAsync(TKey key, TValue value, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Replaces an entry if it has the specified version, and atomically removes any time to live. Use it to confirm a temporary hold.
    /// </summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="version">The version that the entry must have.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>
    /// The entry's new version, or <see langword="null"/> if the entry has expired, was removed or has a different version. Nothing is
    /// written in that case.
    /// </returns>
    public virtual Task<long?> TryUpdatePermanentAsync(
        TKey key,
        TValue value,
        long version,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Atomically adds or updates an entry, and retries if another writer changes it concurrently.</summary>
    /// <remarks>
    /// If the entry has a time to live, the write restarts it, so the new value expires too, and the client logs a warning. Use
    /// <see cref="UpdatePermanentAsync"/> for a value that must stay, or <see cref="KeepingTimeToLive"/> if it should expire.
    /// </remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="change">
    /// The function that computes the new value from the current entry. It receives <see langword="null"/> if the key does not exist. The
    /// function may run several times.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry that was written.</returns>
    public virtual Task<Entry<TKey, TValue>> UpdateAsync(
        TKey key,
        Func<Entry<TKey, TValue>?, TValue> change,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Adds or updates an entry like <see cref="UpdateAsync"/>, and atomically removes any time to live.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="change">
    /// The function that computes the new value from the current entry. It receives <see langword="null"/> if the key does not exist or has
    /// expired. The function may run several times.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry that was written.</returns>
    public virtual Task<Entry<TKey, TValue>> UpdatePermanentAsync(
        TKey key,
        Func<Entry<TKey, TValue>?, TValue> change,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Gets an entry's time to live, and how much of it remains.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's expiry, or <see langword="null"/> if the key does not exist. That of a permanent entry has no times.</returns>
    public virtual Task<EntryExpiry?> GetTimeToLiveAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes an entry's time to live, if it has one. The entry keeps its value and its version.</summary>
    /// <remarks>
    /// To confirm a temporary hold, use <see cref="TryUpdatePermanentAsync"/> instead, because the key may have another caller's entry by
    /// now. A registered entry still ends with its registration.
    /// </remarks>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the entry exists, or <see langword="false"/> if it does not or has expired.</returns>
    public virtual Task<bool> RemoveTimeToLiveAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Gets a view whose writes keep and restart an entry's time to live without a warning, as a sliding expiry needs.</summary>
    /// <remarks>
    /// The view also works in transactions. If the entry has already expired, a write without a time to live creates a permanent one.
    /// </remarks>
    public virtual QuorateMap<TKey, TValue> KeepingTimeToLive() => throw new NotSupportedException();

    /// <summary>Sets or restarts an entry's time to live without sending the entry's value again.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="timeToLive">The time after which the entry is removed. It must be positive.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the time to live was set, or <see langword="false"/> if the key does not exist.</returns>
    public virtual Task<bool> ExpireAfterAsync(TKey key, TimeSpan timeToLive, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes the entry with the specified key.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if the entry was removed, or <see langword="false"/> if the key does not exist.</returns>
    public virtual Task<bool> RemoveAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes an entry if it has the specified version.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="version">The version that the entry must have.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>
    /// <see langword="true"/> if the entry was removed, or <see langword="false"/> if it has a different version or does not exist.
    /// </returns>
    public virtual Task<bool> TryRemoveAsync(TKey key, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Gets the entries with the specified keys. The keys are read concurrently, so the result is not a snapshot.</summary>
    /// <param name="keys">The keys of the entries.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>
    /// One element for each key, in the order of the keys: the entry, or <see langword="null"/> if the key does not exist. If a value
    /// cannot be deserialized, only the <see cref="Versioned{T}.Value"/> of that entry throws.
    /// </returns>
    public virtual Task<IReadOnlyList<Entry<TKey, TValue>?>> GetManyAsync(
        IEnumerable<TKey> keys,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Adds or replaces several entries in one transaction: all of them are written, or none.</summary>
    /// <remarks>
    /// If a key occurs several times, its last value is stored. If an entry has a time to live, the write restarts it, and the client logs
    /// a warning. See <see cref="QuorateTransaction.SetPermanent"/> and <see cref="KeepingTimeToLive"/>.
    /// </remarks>
    /// <param name="entries">The keys and values to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentException">There are more than 5,000 entries, or they exceed 4 MB. Nothing was written.</exception>
    /// <exception cref="InvalidOperationException">
    /// The entries are in several partitions, and exceed 1 MiB in one of them. Nothing was written.
    /// </exception>
    public virtual Task SetManyAsync(IEnumerable<KeyValuePair<TKey, TValue>> entries, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes several entries in one transaction: all of them are removed, or none. Missing keys are ignored.</summary>
    /// <param name="keys">The keys of the entries.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentException">There are more than 5,000 keys, or they exceed 4 MB. Nothing was removed.</exception>
    /// <exception cref="InvalidOperationException">
    /// The keys are in several partitions, and exceed 1 MiB in one of them. Nothing was removed.
    /// </exception>
    public virtual Task RemoveManyAsync(IEnumerable<TKey> keys, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Adds an ephemeral entry, which is removed when this client's session ends.</summary>
    /// <remarks>
    /// If the session is lost, the client adds the entry again after it reconnects. For a value that changes, use
    /// <see cref="RegisterUpdatableAsync"/>: an ordinary write to the key would make the entry outlast this client.
    /// </remarks>
    /// <param name="key">
    /// The key of the entry. Use a different key in each process, because a later write to the same key replaces the entry, and this client
    /// is not notified.
    /// </param>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The registration. Dispose it to remove the entry.</returns>
    public virtual Task<IAsyncDisposable> RegisterAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Adds an ephemeral entry like <see cref="RegisterAsync"/>, and returns a registration that can update its value.</summary>
    /// <param name="key">The key of the entry. Use a different key in each process.</param>
    /// <param name="value">The first value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The registration. Dispose it to remove the entry.</returns>
    public virtual Task<QuorateRegistration<TValue>> RegisterUpdatableAsync(
        TKey key,
        TValue value,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Gets a view of the entries at or after the specified key. The view cannot read, write or remove other entries.</summary>
    /// <param name="first">The inclusive lower bound.</param>
    public virtual QuorateMap<TKey, TValue> From(TKey first) => throw new NotSupportedException();

    /// <summary>Gets a view of the entries before the specified key. The view cannot read, write or remove other entries.</summary>
    /// <param name="last">The exclusive upper bound.</param>
    public virtual QuorateMap<TKey, TValue> Until(TKey last) => throw new NotSupportedException();

    /// <summary>Gets a view that lists the entries in the opposite order.</summary>
    public virtual QuorateMap<TKey, TValue> Descending() => throw new NotSupportedException();

    /// <summary>Reads all entries in key order. The result is read in pages and is not a snapshot.</summary>
    /// <remarks>An entry that exists for the whole duration of the read is returned exactly once.</remarks>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="FormatException">
    /// A stored key was written with a different key type. The exception is thrown after all readable entries have been returned.
    /// </exception>
    public virtual IAsyncEnumerable<Entry<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Counts the entries. A large map is counted in pages, so the result is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>Provides extension methods for maps.</summary>
public static class QuorateMapExtensions
{
    /// <summary>Gets the value with the specified key, or a default value if the key does not exist.</summary>
    /// <param name="map">The map.</param>
    /// <param name="key">The key of the entry.</param>
    /// <param name="defaultValue">The value to return if the key does not exist. It is not stored.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateUnreadableException">The stored value cannot be deserialized.</exception>
    public static async Task<TValue> GetValueOrDefaultAsync<TKey, TValue>(
        this QuorateMap<TKey, TValue> map,
        TKey key,
        TValue defaultValue,
        CancellationToken cancellationToken = default
    )
        where TKey : notnull
    {
        ArgumentNullException.ThrowIfNull(map);
        return await map.GetAsync(key, cancellationToken).ConfigureAwait(false) is { } entry ? entry.Value : defaultValue;
    }

    /// <summary>Gets a view of the entries whose keys start with a prefix.</summary>
    /// <param name="map">The map.</param>
    /// <param name="prefix">The case-sensitive prefix.</param>
    public static QuorateMap<string, TValue> StartingWith<TValue>(this QuorateMap<string, TValue> map, string prefix)
    {
        ArgumentNullException.ThrowIfNull(map);
        ArgumentNullException.ThrowIfNull(prefix);
        if (prefix.Length == 0)
            return map;
        var from = map.From(prefix);
        return PrefixEnd(prefix) is { } next ? from.Until(next) : from;
    }

    /// <summary>Gets the first string after all strings with this prefix, or null if there is none.</summary>
    private static string? PrefixEnd(string prefix)
    {
        while (prefix.Length > 0 && Rune.DecodeLastFromUtf16(prefix, out var last, out int length) == System.Buffers.OperationStatus.Done)
        {
            prefix = prefix[..^length];
            if (last.Value == 0x10ffff)
                continue; // the last code point has no successor
            return prefix + new Rune(last.Value == 0xd7ff ? 0xe000 : last.Value + 1); // skip the surrogates
        }
        return null;
    }
}
