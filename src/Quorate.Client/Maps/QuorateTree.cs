namespace Quorate;

/// <summary>Represents a replicated tree of values at paths such as <c>/eu/berlin</c>.</summary>
/// <remarks>The root is <c>/</c>. You do not need to create parent paths. A path exists as long as it has a value or a child.</remarks>
public abstract class QuorateTree<T> : QuorateData<QuorateTree<T>>
{
    /// <summary>Gets the value at a path.</summary>
    /// <param name="path">An absolute path, such as <c>/eu/berlin</c>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value and its version, or <see langword="null"/> if the path has no value.</returns>
    public virtual Task<Versioned<T>?> GetAsync(string path, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Sets the value at a path.</summary>
    /// <param name="path">An absolute path, such as <c>/eu/berlin</c>.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value's new version.</returns>
    public virtual Task<long> SetAsync(string path, T value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Replaces the value at a path if the stored value has the specified version (compare-and-set).</summary>
    /// <param name="path">An absolute path, such as <c>/eu/berlin</c>.</param>
    /// <param name="value">The value to store.</param>
    /// <param name="version">The version that the entry must have.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The value's new version, or <see langword="null"/> if the path has a different version or no value.</returns>
    public virtual Task<long?> TryUpdateAsync(string path, T value, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Removes a path and its descendants. A large subtree is removed in several steps, which other clients can observe.</summary>
    /// <param name="path">An absolute path, such as <c>/eu/berlin</c>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="true"/> if any value was removed; otherwise, <see langword="false"/>.</returns>
    public virtual Task<bool> RemoveAsync(string path, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Reads the direct children of a path.</summary>
    /// <param name="path">An absolute path, such as <c>/eu/berlin</c>.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>
    /// The children, keyed by their full paths. A child that has descendants but no value is returned with the type's default value and
    /// version 0.
    /// </returns>
    public virtual IAsyncEnumerable<Entry<string, T?>> ReadChildrenAsync(string path, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns each existing value at or below a path, and then every change in order.</summary>
    /// <param name="path">An absolute path, such as <c>/eu/berlin</c>.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    public virtual IAsyncEnumerable<MapChange<string, T>> WatchAsync(string path, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Returns each existing value at or below a path and every change, with positions and gaps.</summary>
    /// <remarks>It works like <see cref="QuorateMap{TKey, TValue}.WatchEventsAsync"/>.</remarks>
    /// <param name="path">An absolute path, such as <c>/eu/berlin</c>.</param>
    /// <param name="after">The position of the last event that was processed, or <see langword="null"/> to start without one.</param>
    /// <param name="cancellationToken">A token that ends the stream.</param>
    /// <returns>An endless stream of events. Once the stream has started, it continues through outages.</returns>
    /// <exception cref="ArgumentException">The position belongs to a watch of other data.</exception>
    public virtual IAsyncEnumerable<WatchEvent<MapChange<string, T>>> WatchEventsAsync(
        string path,
        WatchPosition? after = null,
        CancellationToken cancellationToken = default
    ) => throw new NotSupportedException();
}
