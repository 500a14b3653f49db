namespace Quorate;

/// <summary>One value under a name.</summary>
public abstract partial class QuorateVariable<T> : QuorateData<QuorateVariable<T>>
{
    /// <summary>Null: it was never set, or deleted.</summary>
    public virtual Task<Versioned<T>?> GetAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Answers with the new version.</summary>
    public virtual Task<long> SetAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Null: it has another version.</summary>
    public virtual Task<long?> TryUpdateAsync(T value, long version, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Reads, changes, writes, again until nobody came in between. The change may run several times; null: there is no value yet.
    /// </summary>
    public virtual Task<Versioned<T>> UpdateAsync(Func<Versioned<T>?, T> change, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
