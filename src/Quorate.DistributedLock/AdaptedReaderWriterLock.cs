using Medallion.Threading;

namespace Quorate.DistributedLock;

/// <summary>Adapts a <see cref="QuorateReaderWriterLock"/> to <see cref="IDistributedReaderWriterLock"/>.</summary>
internal sealed class AdaptedReaderWriterLock(QuorateReaderWriterLock inner) : IDistributedReaderWriterLock
{
    private readonly LockAcquirer<Grant> _readers = new(inner.Name, inner.AcquireReadLockAsync, inner.TryAcquireReadLockAsync);
    private readonly LockAcquirer<ExclusiveGrant> _writers = new(inner.Name, inner.AcquireWriteLockAsync, inner.TryAcquireWriteLockAsync);

    public string Name => inner.Name;

    public IDistributedSynchronizationHandle? TryAcquireReadLock(TimeSpan timeout, CancellationToken cancellationToken) =>
        _readers.TryAcquire(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireReadLock(TimeSpan? timeout, CancellationToken cancellationToken) =>
        _readers.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireReadLockAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        _readers.TryAcquireAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireReadLockAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        _readers.AcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquireWriteLock(TimeSpan timeout, CancellationToken cancellationToken) =>
        _writers.TryAcquire(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireWriteLock(TimeSpan? timeout, CancellationToken cancellationToken) =>
        _writers.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireWriteLockAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        _writers.TryAcquireAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireWriteLockAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        _writers.AcquireAsync(timeout, cancellationToken);
}
