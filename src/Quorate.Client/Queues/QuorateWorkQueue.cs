namespace Quorate;

/// <summary>
/// Represents a work queue with at-least-once delivery. Each item goes to one worker at a time, and is delivered again after a failure or
/// crash until a worker completes it.
/// </summary>
public abstract class QuorateWorkQueue<T> : QuorateData<QuorateWorkQueue<T>>
{
    /// <summary>Adds an item to the queue.</summary>
    /// <param name="value">The item's value.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task AddAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Adds an item that becomes available to workers after a delay.</summary>
    /// <param name="value">The item's value.</param>
    /// <param name="delay">The delay. It must not be negative.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task AddAsync(T value, TimeSpan delay, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Processes items until the caller cancels. An item is completed when its work returns. If the work throws, the exception is logged
    /// and the item is retried later.
    /// </summary>
    /// <remarks>
    /// Work that ends after its token was canceled is not completed, whether it returns or throws, unless it has called
    /// <see cref="WorkItem{T}.CompleteAsync"/>. If the caller canceled it, the attempt does not count. Outages do not end this call.
    /// </remarks>
    /// <param name="parallelism">The maximum number of items to process concurrently.</param>
    /// <param name="work">The function that processes an item. Its token is canceled when the item is lost or the caller cancels.</param>
    /// <param name="cancellationToken">A token that stops all workers.</param>
    public virtual Task RunAsync(
        int parallelism, Func<WorkItem<T>, CancellationToken, Task> work, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Waits for the next item. Waiting workers are served in order.</summary>
    /// <param name="cancellationToken">A token that cancels the wait. A canceled call takes nothing.</param>
    /// <returns>The item. Call <see cref="WorkItem{T}.CompleteAsync"/> when the work is done, and always dispose it.</returns>
    public virtual Task<WorkItem<T>> TakeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Counts the items that are not completed, including those that are delayed or being processed, but not dead letters.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Gets the queue of items that have used up their attempts. They can be counted, taken and completed like other items.
    /// <see cref="WorkItem{T}.RetryAsync"/> moves one back to the main queue and resets its attempts.
    /// </summary>
    public virtual QuorateWorkQueue<T> DeadLetters => throw new NotSupportedException();
}

/// <summary>
/// Represents an item that this client has taken from a work queue. Disposing it without completing it counts as a failed attempt.
/// </summary>
public abstract class WorkItem<T> : Grant
{
    /// <summary>Gets the item's id. It is the same in every attempt, so it can serve as an idempotency key.</summary>
    public virtual long Id => throw new NotSupportedException();

    /// <summary>Gets the item's value.</summary>
    /// <exception cref="QuorateUnreadableException">The value cannot be deserialized.</exception>
    public virtual T Value => throw new NotSupportedException();

    /// <summary>Gets the number of this attempt, starting at 1.</summary>
    public virtual int Attempt => throw new NotSupportedException();

    /// <summary>
    /// Completes the item, which removes it from the queue. This also succeeds after the item was lost, unless another worker has taken it.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateLostException">Another worker has taken the item, or it was removed.</exception>
    /// <exception cref="QuorateOutcomeUnknownException">
    /// An earlier request to complete the item was not answered, and may have succeeded.
    /// </exception>
    public virtual Task CompleteAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Returns the item to the queue. If this was its last attempt, it becomes a dead letter.</summary>
    /// <param name="delay">The time before the next attempt.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <exception cref="QuorateLostException">The item is no longer held.</exception>
    public virtual Task RetryAsync(TimeSpan delay, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>
/// Configures how items that are taken from a work queue are retried. <see cref="QuorateGroup.GetWorkQueue"/> copies the options.
/// </summary>
public sealed class WorkQueueOptions
{
    /// <summary>Gets or sets the number of failed attempts after which an item becomes a dead letter. The default is 5.</summary>
    public int MaxAttempts { get; set; } = 5;

    /// <summary>
    /// Gets or sets the delay before the second attempt. It doubles for each further attempt, up to one day. The default is 5 seconds.
    /// </summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Gets or sets how long a worker may hold an item before it loses it, or <see cref="Timeout.InfiniteTimeSpan"/> for no limit. The
    /// default is one hour.
    /// </summary>
    public TimeSpan MaxDuration { get; set; } = TimeSpan.FromHours(1);
}
