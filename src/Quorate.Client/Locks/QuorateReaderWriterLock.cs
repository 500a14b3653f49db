namespace Quorate;

/// <summary>Many readers or one writer, in the order of asking.</summary>
public abstract class QuorateReaderWriterLock
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Waits as <see cref="QuorateLock.AcquireAsync"/> does, together with other readers.</summary>
    public virtual Task<Grant> AcquireReadLockAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Null: a writer still has it, or waits in front.</summary>
    public virtual Task<Grant?> TryAcquireReadLockAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    public virtual Task<ExclusiveGrant> AcquireWriteLockAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Null: others still have it.</summary>
    public virtual Task<ExclusiveGrant?> TryAcquireWriteLockAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// From writer to reader with no other writer in between. The write lock is not held any more from this call on, and need not be
    /// disposed; when it is cancelled or fails, nothing is held. To ask for the read lock while writing would wait for ever.
    /// </summary>
    public virtual Task<Grant> DowngradeAsync(ExclusiveGrant writeLock, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}
