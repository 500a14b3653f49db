using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>
/// What one <see cref="QuorateGroup.TransactAsync{T}"/> reads and writes. Writes are buffered and return no task; reads show them,
/// with version 0. The fence of every view that it reads or writes through is checked.
/// </summary>
[Experimental("QUORATE001")]
public abstract class QuorateTransaction
{
    /// <summary>
    /// Names this run of the work: whoever has written that down can ask <see cref="QuorateClient.GetOutcomeAsync"/> what became of
    /// it, also in another process. The next run has another id. It costs a write of its own.
    /// </summary>
    public virtual Task<string> GetIdAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    public virtual Task<Entry<TKey, TValue>?> GetAsync<TKey, TValue>(
        QuorateMap<TKey, TValue> map, TKey key, CancellationToken cancellationToken = default) where TKey : notnull =>
        throw new NotSupportedException();

    public virtual Task<Versioned<T>?> GetAsync<T>(QuorateVariable<T> variable, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task<long> GetAsync(QuorateCounter counter, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task<bool> ContainsAsync<T>(QuorateSet<T> set, T item, CancellationToken cancellationToken = default)
        where T : notnull => throw new NotSupportedException();

    public virtual void Set<TKey, TValue>(QuorateMap<TKey, TValue> map, TKey key, TValue value) where TKey : notnull =>
        throw new NotSupportedException();

    public virtual void Set<T>(QuorateVariable<T> variable, T value) => throw new NotSupportedException();

    public virtual void Remove<TKey, TValue>(QuorateMap<TKey, TValue> map, TKey key) where TKey : notnull =>
        throw new NotSupportedException();

    public virtual void Remove<T>(QuorateSet<T> set, T item) where T : notnull => throw new NotSupportedException();

    public virtual void Add<T>(QuorateSet<T> set, T item) where T : notnull => throw new NotSupportedException();

    /// <summary>Others that add to it meanwhile do not make the work run again, unless the transaction has read it.</summary>
    public virtual void Add(QuorateCounter counter, long amount) => throw new NotSupportedException();

    /// <summary>A job that exists if and only if the rest happened. One for each queue.</summary>
    public virtual void Add<T>(QuorateWorkQueue<T> queue, T value) => throw new NotSupportedException();
}

/// <summary>What became of a transaction.</summary>
[Experimental("QUORATE001")]
public enum TransactionOutcome
{
    /// <summary>It did not happen, and never will.</summary>
    Never,

    /// <summary>All of it.</summary>
    Happened,

    /// <summary>It is over for more than ten minutes, and nobody knows any more. Look at what it would have written.</summary>
    Forgotten,
}
