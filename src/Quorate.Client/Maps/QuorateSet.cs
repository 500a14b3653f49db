using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>Items without order or number, but that those which can be keys of a map are read in their order.</summary>
[Experimental("QUORATE001")]
public abstract class QuorateSet<T> : QuorateData<QuorateSet<T>> where T : notnull
{
    /// <summary>False: it was there already.</summary>
    public virtual Task<bool> AddAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>False: it was not there.</summary>
    public virtual Task<bool> RemoveAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<bool> ContainsAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual IAsyncEnumerable<T> ReadAllAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// All items, each time as they were at one moment: now, and whenever they differ. Steps may be left out, the last never.
    /// </summary>
    public virtual IAsyncEnumerable<IReadOnlySet<T>> FollowAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
