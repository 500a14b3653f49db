namespace Quorate;

/// <summary>Represents a distributed lock that admits many readers or one writer. The lock is not reentrant.</summary>
/// <remarks>
/// Requests are granted in order, so a new reader waits if a writer is already waiting. During an outage, this lock behaves like
/// <see cref="QuorateLock"/>.
/// </remarks>
public abstract class QuorateReaderWriterLock
{
    /// <summary>Gets the name of the lock.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Waits until a read lock is acquired.</summary>
    /// <param name="cancellationToken">A token that cancels the wait. A canceled call acquires nothing.</param>
    /// <returns>The grant, which has no fencing token. Dispose it to release the lock.</returns>
    public virtual Task<Grant> AcquireReadLockAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Tries to acquire a read lock within a timeout.</summary>
    /// <param name="timeout">How long to wait for the lock. Pass <see cref="TimeSpan.Zero"/> to try without waiting.</param>
    /// <param name="cancellationToken">A token that cancels the wait. A canceled call acquires nothing.</param>
    /// <returns>The grant, or <see langword="null"/> if a writer still holds the lock or waits ahead of this request.</returns>
    public virtual Task<Grant?> TryAcquireReadLockAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Waits until the write lock is acquired.</summary>
    /// <param name="cancellationToken">A token that cancels the wait. A canceled call acquires nothing.</param>
    /// <returns>The grant. Dispose it to release the lock.</returns>
    public virtual Task<ExclusiveGrant> AcquireWriteLockAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Tries to acquire the write lock within a timeout.</summary>
    /// <param name="timeout">How long to wait for the lock. Pass <see cref="TimeSpan.Zero"/> to try without waiting.</param>
    /// <param name="cancellationToken">A token that cancels the wait. A canceled call acquires nothing.</param>
    /// <returns>The grant, or <see langword="null"/> if other callers still hold the lock.</returns>
    public virtual Task<ExclusiveGrant?> TryAcquireWriteLockAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Converts a write lock that this client holds to a read lock. No other writer can acquire the lock in between.</summary>
    /// <remarks>
    /// Do not request a read lock while you hold the write lock, because that request waits forever. Use this method instead.
    /// </remarks>
    /// <param name="writeLock">The write lock. It is no longer held after this call, and need not be disposed.</param>
    /// <param name="cancellationToken">
    /// A token that cancels the call. If the call is canceled or fails after it has started, the client holds neither the write lock nor
    /// the read lock.
    /// </param>
    /// <returns>The read lock.</returns>
    /// <exception cref="ArgumentException"><paramref name="writeLock"/> belongs to another lock or another client.</exception>
    /// <exception cref="QuorateLostException">The write lock was lost.</exception>
    public virtual Task<Grant> DowngradeAsync(ExclusiveGrant writeLock, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
