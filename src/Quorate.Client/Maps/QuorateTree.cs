using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>Values at paths such as "/eu/berlin"; "/" is the root. A parent is there as long as it has children.</summary>
[Experimental("QUORATE001")]
public abstract class QuorateTree<T> : QuorateData<QuorateTree<T>>
{
    /// <summary>Null: there is no value at this path.</summary>
    public virtual Task<Versioned<T>?> GetAsync(string path, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Answers with the new version.</summary>
    public virtual Task<long> SetAsync(string path, T value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Null: it has another version, or is gone.</summary>
    public virtual Task<long?> TryUpdateAsync(string path, T value, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>With all that is below. False: there was nothing.</summary>
    public virtual Task<bool> RemoveAsync(string path, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>By their whole paths. One that is there only for its own children has no value, and 0 as its version.</summary>
    public virtual IAsyncEnumerable<Entry<string, T?>> ReadChildrenAsync(string path, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>The value at this path and all below it: what is there, then every change in order.</summary>
    public virtual IAsyncEnumerable<MapChange<string, T>> WatchAsync(string path, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
