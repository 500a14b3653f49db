using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>A set of small values under each key: the two together may have 4,096 bytes.</summary>
[Experimental("QUORATE001")]
public abstract class QuorateMultimap<TKey, TValue> : QuorateData<QuorateMultimap<TKey, TValue>> where TKey : notnull
{
    /// <summary>False: it was there already.</summary>
    public virtual Task<bool> AddAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>False: it was not there.</summary>
    public virtual Task<bool> RemoveAsync(TKey key, TValue value, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>False: there was none.</summary>
    public virtual Task<bool> RemoveAllAsync(TKey key, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<IReadOnlyList<TValue>> GetAsync(TKey key, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>In the order of keys.</summary>
    public virtual IAsyncEnumerable<KeyValuePair<TKey, TValue>> ReadAllAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
