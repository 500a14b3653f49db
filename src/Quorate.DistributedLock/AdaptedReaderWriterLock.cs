using Medallion.Threading;

namespace Quorate.DistributedLock;

/// <summary>Adapts a <see cref="QuorateReaderWriterLock"/> to <see cref="IDistributedReaderWriterLock"/>.</summary>
internal sealed class AdaptedReaderWriterLock(QuorateReaderWriterLock inner) : IDistributedReaderWriterLock
{
    private readonly LockAcquirer _readers = new(inner.Name, async (timeout, cancellationToken) => timeout is { } time
        ? await inner.TryAcquireReadLockAsync(time, cancellationToken).ConfigureAwait(false)
        : await inner.AcquireReadLockAsync(cancellationToken).ConfigureAwait(false));

    private readonly LockAcquirer _writers = new(inner.Name, async (timeout, cancellationToken) => timeout is { } time
        ? await inner.TryAcquireWriteLockAsync(time, cancellationToken).ConfigureAwait(false)
        : await inner.AcquireWriteLockAsync(cancellationToken).ConfigureAwait(false));

    public string Name => inner.Name;

    public IDistributedSynchronizationHandle? TryAcquireReadLock(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) => _readers.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireReadLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _readers.Enter(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireReadLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) => _readers.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireReadLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) => _readers.EnterAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquireWriteLock(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) => _writers.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireWriteLock(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _writers.Enter(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireWriteLockAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) => _writers.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireWriteLockAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) => _writers.EnterAsync(timeout, cancellationToken);
}
