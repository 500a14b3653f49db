namespace Quorate;

/// <summary>Each item is worked on until somebody completes it: by one at a time, again after a failure or a crash.</summary>
public abstract class QuorateWorkQueue<T> : QuorateData<QuorateWorkQueue<T>>
{
    public virtual Task AddAsync(T value, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>It can be taken after the delay.</summary>
    public virtual Task AddAsync(T value, TimeSpan delay, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Works until you cancel, on so many items at a time. Work that returns is completed; work that throws is logged, and tried again
    /// later. Work that ends after its token was canceled, by returning or by throwing, is not completed unless it has called
    /// <see cref="WorkItem{T}.CompleteAsync"/>. If the caller canceled it, that counts as no attempt.
    /// </summary>
    public virtual Task RunAsync(
        int parallelism, Func<WorkItem<T>, CancellationToken, Task> work, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Waits for an item, in the order of asking. Cancelled means that nothing was taken.</summary>
    public virtual Task<WorkItem<T>> TakeAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Items that are not completed: those that wait, also for their next attempt, and those that are worked on.</summary>
    public virtual Task<long> CountAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Items that failed too often. They can be looked at, taken and completed as any others;
    /// <see cref="WorkItem{T}.RetryAsync"/> puts one back into its queue, where its attempts begin anew.
    /// </summary>
    public virtual QuorateWorkQueue<T> DeadLetters => throw new NotSupportedException();
}

/// <summary>Disposed without being completed, it is tried again.</summary>
public abstract class WorkItem<T> : Grant
{
    /// <summary>The same at every attempt: a key for whoever must not do it twice.</summary>
    public virtual long Id => throw new NotSupportedException();

    /// <summary>What cannot be read throws here, and so fails as the work does.</summary>
    public virtual T Value => throw new NotSupportedException();

    /// <summary>1 at first.</summary>
    public virtual int Attempt => throw new NotSupportedException();

    /// <summary>
    /// Throws <see cref="QuorateLostException"/> when it is somebody else's by now: one completion counts. Work that was done while the
    /// item was lost still counts if nobody else began it.
    /// </summary>
    public virtual Task CompleteAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>It is tried again after the delay, unless this was its last attempt.</summary>
    public virtual Task RetryAsync(TimeSpan delay, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>
/// What holds for the items that are taken with them. Settable, as the options pattern binds them; copied by GetWorkQueue.
/// </summary>
public sealed class WorkQueueOptions
{
    /// <summary>An item that failed so often goes to the dead letters.</summary>
    public int MaxAttempts { get; set; } = 5;

    /// <summary>Before the second attempt; twice as long before each further one, up to a day.</summary>
    public TimeSpan RetryDelay { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>A worker that is alive but stuck loses its item after so long. Timeout.InfiniteTimeSpan: never.</summary>
    public TimeSpan MaxDuration { get; set; } = TimeSpan.FromHours(1);
}
