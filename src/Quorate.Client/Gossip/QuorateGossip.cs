using System.ComponentModel;

namespace Quorate;

/// <summary>Provides the eventually consistent data of a gossip group, which stays available without a quorum.</summary>
/// <remarks>
/// The connected member answers each call from its own copy, and the members synchronize their copies in the background. Reads may be
/// stale, and concurrent writes are all accepted, so this data cannot provide mutual exclusion. The data is kept only in the members'
/// memory, and is lost if all members stop. A write whose response is lost throws <see cref="QuorateOutcomeUnknownException"/>; it was
/// applied once or not at all.
/// </remarks>
public abstract class QuorateGossip
{
    /// <summary>Gets the name of the group.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Gets an eventually consistent map. If clients write to one key concurrently, the map keeps all of their values. The map supports the
    /// same types as <see cref="QuorateGroup.GetMap"/>.
    /// </summary>
    /// <param name="name">The name of the map.</param>
    public virtual GossipMap<TKey, TValue> GetMap<TKey, TValue>(string name)
        where TKey : notnull => throw new NotSupportedException();

    /// <summary>Gets an eventually consistent set. If clients add and remove an item concurrently, the item stays in the set.</summary>
    /// <param name="name">The name of the set.</param>
    public virtual GossipSet<T> GetSet<T>(string name)
        where T : notnull => throw new NotSupportedException();

    /// <summary>Gets a counter that sums the additions made at all members.</summary>
    /// <param name="name">The name of the counter.</param>
    public virtual GossipCounter GetCounter(string name) => throw new NotSupportedException();

    /// <summary>Gets a register that holds a single value.</summary>
    /// <param name="name">The name of the register.</param>
    public virtual GossipRegister<T> GetRegister<T>(string name) => throw new NotSupportedException();

    /// <summary>Gets a Boolean flag. If clients enable and disable the flag concurrently, it ends up enabled.</summary>
    /// <param name="name">The name of the flag.</param>
    public virtual GossipFlag GetFlag(string name) => throw new NotSupportedException();

    /// <summary>Lists the primitives that store data at the connected member and that the user may read, by kind and name.</summary>
    /// <param name="prefix">The prefix of the names to list.</param>
    /// <param name="kind">The kind to list, or <see langword="null"/> for all kinds.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual IAsyncEnumerable<PrimitiveInfo> ListPrimitivesAsync(
        string prefix = "",
        QuoratePrimitiveKind? kind = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();

    /// <summary>Removes the entries of a primitive that the connected member has. Concurrent writes at other members survive.</summary>
    /// <param name="kind">The kind of the primitive.</param>
    /// <param name="name">The name of the primitive.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if there was nothing to delete.</returns>
    public virtual Task<bool> DeletePrimitiveAsync(QuoratePrimitiveKind kind, string name, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>Represents the values that a read returned for a gossip map entry or a gossip register.</summary>
/// <remarks>To replace exactly these values, pass this object as the <c>over</c> argument of a write.</remarks>
public sealed class Seen<T>
{
    internal Seen(IReadOnlyList<T> values, byte[] dots)
    {
        Values = values;
        Dots = dots;
    }

    /// <summary>Gets the entry's values, newest first. An entry has several values only after concurrent writes.</summary>
    /// <remarks>The order is based on timestamps from clocks that may disagree.</remarks>
    public IReadOnlyList<T> Values { get; }

    /// <summary>Gets the value with the latest timestamp (last writer wins).</summary>
    public T Newest => Values[0];

    internal byte[] Dots { get; }
}

/// <summary>Represents an eventually consistent map. Concurrent writes to one key are all kept until a later write replaces them.</summary>
public abstract class GossipMap<TKey, TValue>
    where TKey : notnull
{
    /// <summary>Gets an entry from the connected member. The result may be stale.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's values, or <see langword="null"/> if the connected member does not have the key.</returns>
    /// <remarks>This method is not virtual. It calls <see cref="SeeAsync"/>, which a mock can override.</remarks>
    public Task<Seen<TValue>?> GetAsync(TKey key, CancellationToken cancellationToken = default) => SeeAsync(key, cancellationToken);

    /// <summary>
    /// Gets an entry from the connected member. This method exists so that mocks can override it. In application code, call
    /// <see cref="GetAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual Task<Seen<TValue>?> SeeAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Reads all entries from the connected member in key order. The result is read in pages and is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <remarks>This method is not virtual. It calls <see cref="SeeAllAsync"/>, which a mock can override.</remarks>
    public IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        SeeAllAsync(cancellationToken);

    /// <summary>
    /// Reads all entries in key order. This method exists so that mocks can override it. In application code, call
    /// <see cref="ReadAllAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>>> SeeAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Returns each existing entry, and then each entry that changes. A slow reader may skip intermediate states, but always receives the
    /// latest one.
    /// </summary>
    /// <remarks>
    /// After a failover, the newly connected member may briefly have older data. The watch reports that data like any other change.
    /// </remarks>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>An endless stream of keys and their values. The value is <see langword="null"/> for an entry that was removed.</returns>
    public virtual IAsyncEnumerable<KeyValuePair<TKey, Seen<TValue>?>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Writes an entry. Values that other clients write concurrently are kept alongside this one.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="over">
    /// The values to replace, as returned by an earlier read. Pass <see langword="null"/> to replace all values that the answering member
    /// has.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task PutAsync(TKey key, TValue value, Seen<TValue>? over = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes an entry. Values that other clients write concurrently are kept.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="over">
    /// The values to remove, as returned by an earlier read. Pass <see langword="null"/> to remove all values that the answering member
    /// has.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task RemoveAsync(TKey key, Seen<TValue>? over = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Reads an entry. If concurrent writes have left several values, this method replaces them with one merged value.</summary>
    /// <param name="key">The key of the entry.</param>
    /// <param name="merge">The function that combines the values. It is not called if the entry has only one value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The entry's value after any merge, or the type's default value if the key does not exist.</returns>
    public virtual Task<TValue?> MergeAsync(
        TKey key,
        Func<IReadOnlyList<TValue>, TValue> merge,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}

/// <summary>Represents an eventually consistent set. If clients add and remove an item concurrently, the item stays in the set.</summary>
public abstract class GossipSet<T>
    where T : notnull
{
    /// <summary>Adds an item to the set.</summary>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task AddAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes an item from the set. The item stays in the set if another client adds it concurrently.</summary>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task RemoveAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Determines whether the connected member has an item. The result may be stale.</summary>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <remarks>This method is not virtual. It calls <see cref="SeesAsync"/>, which a mock can override.</remarks>
    public Task<bool> ContainsAsync(T item, CancellationToken cancellationToken = default) => SeesAsync(item, cancellationToken);

    /// <summary>
    /// Checks whether the set has an item. This method exists so that mocks can override it. In application code, call
    /// <see cref="ContainsAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual Task<bool> SeesAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Reads all items from the connected member. The result is read in pages and is not a snapshot.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <remarks>This method is not virtual. It calls <see cref="SeeAllAsync"/>, which a mock can override.</remarks>
    public IAsyncEnumerable<T> ReadAllAsync(CancellationToken cancellationToken = default) => SeeAllAsync(cancellationToken);

    /// <summary>
    /// Reads all items. This method exists so that mocks can override it. In application code, call <see cref="ReadAllAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual IAsyncEnumerable<T> SeeAllAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Returns each existing item, and then each item that is added or removed. A slow reader may skip intermediate states, but always
    /// receives the latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>
    /// An endless stream of items, each with <see langword="true"/> if it is in the set or <see langword="false"/> if it was removed.
    /// </returns>
    public virtual IAsyncEnumerable<KeyValuePair<T, bool>> WatchAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>Represents an eventually consistent counter that sums the additions made at all members.</summary>
public abstract class GossipCounter
{
    /// <summary>
    /// Adds to the counter. Every addition is counted at most once, and concurrent additions do not overwrite each other.
    /// </summary>
    /// <param name="amount">The amount to add, which may be negative.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The counter's new value, as the connected member sees it.</returns>
    /// <exception cref="QuorateOutcomeUnknownException">No response arrived. The addition was applied once or not at all.</exception>
    /// <exception cref="InvalidOperationException">The sum would not fit in 64 bits.</exception>
    public virtual Task<long> AddAsync(long amount, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets the counter's value from the connected member. The result may be stale.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <remarks>This method is not virtual. It calls <see cref="SeeAsync"/>, which a mock can override.</remarks>
    public Task<long> GetAsync(CancellationToken cancellationToken = default) => SeeAsync(cancellationToken);

    /// <summary>
    /// Gets the counter's value from the connected member. This method exists so that mocks can override it. In application code, call
    /// <see cref="GetAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual Task<long> SeeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Returns the counter's current value, and then its value after each change. A slow reader may skip intermediate values, but always
    /// receives the latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual IAsyncEnumerable<long> FollowAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>Represents a single eventually consistent value. Concurrent writes are all kept until a later write replaces them.</summary>
public abstract class GossipRegister<T>
{
    /// <summary>Gets the register's values from the connected member. The result may be stale.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The register's values, or <see langword="null"/> if the connected member has no value for the register.</returns>
    /// <remarks>This method is not virtual. It calls <see cref="SeeAsync"/>, which a mock can override.</remarks>
    public Task<Seen<T>?> GetAsync(CancellationToken cancellationToken = default) => SeeAsync(cancellationToken);

    /// <summary>
    /// Gets the register's values. This method exists so that mocks can override it. In application code, call <see cref="GetAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual Task<Seen<T>?> SeeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Returns the current values, and then the values after each change. A slow reader may skip intermediate states, but always receives
    /// the latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>An endless stream of states. A state is <see langword="null"/> if the register has no value.</returns>
    public virtual IAsyncEnumerable<Seen<T>?> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Writes the register. Values that other clients write concurrently are kept alongside this one.</summary>
    /// <param name="value">The value to store.</param>
    /// <param name="over">
    /// The values to replace, as returned by an earlier read. Pass <see langword="null"/> to replace all values that the answering member
    /// has.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task PutAsync(T value, Seen<T>? over = null, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>
/// Represents an eventually consistent Boolean flag that is initially disabled. If clients enable and disable the flag concurrently, it
/// ends up enabled.
/// </summary>
public abstract class GossipFlag
{
    /// <summary>Enables the flag.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <remarks>This method is not virtual. It calls <see cref="RaiseAsync"/>, which a mock can override.</remarks>
    public Task EnableAsync(CancellationToken cancellationToken = default) => RaiseAsync(cancellationToken);

    /// <summary>
    /// Enables the flag. This method exists so that mocks can override it. In application code, call <see cref="EnableAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual Task RaiseAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Disables the flag. It stays enabled if another client enables it concurrently.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <remarks>This method is not virtual. It calls <see cref="LowerAsync"/>, which a mock can override.</remarks>
    public Task DisableAsync(CancellationToken cancellationToken = default) => LowerAsync(cancellationToken);

    /// <summary>
    /// Disables the flag. This method exists so that mocks can override it. In application code, call <see cref="DisableAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual Task LowerAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Determines whether the flag is enabled at the connected member. The result may be stale.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <remarks>This method is not virtual. It calls <see cref="SeeAsync"/>, which a mock can override.</remarks>
    public Task<bool> GetAsync(CancellationToken cancellationToken = default) => SeeAsync(cancellationToken);

    /// <summary>
    /// Checks whether the flag is enabled. This method exists so that mocks can override it. In application code, call
    /// <see cref="GetAsync"/>.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public virtual Task<bool> SeeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Returns whether the flag is enabled, now and after each change. A slow reader may skip intermediate states, but always receives the
    /// latest one.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual IAsyncEnumerable<bool> FollowAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
