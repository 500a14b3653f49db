namespace Quorate;

/// <summary>
/// Represents a bounded first-in, first-out queue. An item is removed as soon as it is dequeued, and is lost if its consumer then crashes.
/// Use <see cref="QuorateWorkQueue{T}"/> for work that must be completed.
/// </summary>
public abstract class QuorateQueue<T> : QuorateData<QuorateQueue<T>>
{
    /// <summary>Adds an item to the queue. If the queue is full, the call waits until there is space.</summary>
    /// <param name="item">The item to add.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateOutcomeUnknownException">
    /// The session was lost during the wait. The item was added either once or not at all.
    /// </exception>
    public virtual Task EnqueueAsync(T item, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes and returns the oldest item. If the queue is empty, the call waits for an item.</summary>
    /// <param name="cancellationToken">A token that cancels the wait. A canceled call removes nothing.</param>
    /// <returns>The item.</returns>
    /// <exception cref="QuorateUnreadableException">The item cannot be deserialized. It stays in the queue.</exception>
    /// <exception cref="QuorateOutcomeUnknownException">The session ended while an item was being removed. It may be gone.</exception>
    public virtual Task<T> DequeueAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Counts the items in the queue.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
