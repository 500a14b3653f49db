namespace Quorate;

/// <summary>Represents a replicated list whose items are addressed by their zero-based index. Each operation is atomic.</summary>
/// <remarks>
/// Another client can shift the indexes between two of your calls. To read an item and then change it by its index, hold a lock and use a
/// fenced view. <see cref="QuorateData{TSelf}.DeleteAsync"/> empties a list of any length in one step.
/// </remarks>
/// <typeparam name="T">The item type. A byte array is stored as it is, and other values are serialized.</typeparam>
public abstract class QuorateList<T> : QuorateData<QuorateList<T>>
{
    /// <summary>Adds an item to the end of the list.</summary>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task AddAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Inserts an item, and shifts the items at and after the index up by one.</summary>
    /// <param name="index">The index of the new item, from 0 to the number of items.</param>
    /// <param name="item">The item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentOutOfRangeException">The index is negative, or greater than the number of items.</exception>
    public virtual Task InsertAsync(long index, T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets the item at an index.</summary>
    /// <param name="index">The index.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentOutOfRangeException">The list has no item at this index.</exception>
    public virtual Task<T> GetAsync(long index, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Replaces the item at an index.</summary>
    /// <param name="index">The index.</param>
    /// <param name="item">The new item.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentOutOfRangeException">The list has no item at this index.</exception>
    public virtual Task SetAsync(long index, T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes the item at an index, and shifts the later items down by one.</summary>
    /// <param name="index">The index.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="ArgumentOutOfRangeException">The list has no item at this index.</exception>
    public virtual Task RemoveAtAsync(long index, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Counts the items.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets a snapshot of all items. See <see cref="GetRangeAsync"/> for the behavior with a long list.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateException">The list changed during each of ten attempts to read it.</exception>
    public virtual Task<IReadOnlyList<T>> GetAllAsync(CancellationToken cancellationToken = default) =>
        GetRangeAsync(0, int.MaxValue, cancellationToken);

    /// <summary>Gets a snapshot of consecutive items.</summary>
    /// <remarks>
    /// More than 1,024 items or 256 KiB are read in several requests. The read starts again if the list changes in between, unless items
    /// were only added to its end.
    /// </remarks>
    /// <param name="index">The index of the first item.</param>
    /// <param name="count">The maximum number of items.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The items. There are fewer than <paramref name="count"/> if the list ends earlier.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="index"/> or <paramref name="count"/> is negative.</exception>
    /// <exception cref="QuorateException">The list changed during each of ten attempts to read it.</exception>
    public virtual Task<IReadOnlyList<T>> GetRangeAsync(long index, int count, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
