using Medallion.Threading;

namespace Quorate.DistributedLock;

/// <summary>Adapts a <see cref="QuorateLock"/> to <see cref="IDistributedLock"/>.</summary>
internal sealed class AdaptedLock(QuorateLock inner) : IDistributedLock
{
    private readonly LockAcquirer _acquirer = new(inner.Name, async (timeout, cancellationToken) => timeout is { } time
        ? await inner.TryAcquireAsync(time, cancellationToken).ConfigureAwait(false)
        : await inner.AcquireAsync(cancellationToken).ConfigureAwait(false));

    public string Name => inner.Name;

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _acquirer.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _acquirer.Enter(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) => _acquirer.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) => _acquirer.EnterAsync(timeout, cancellationToken);
}

/// <summary>Adapts a <see cref="QuorateSemaphore"/> to <see cref="IDistributedSemaphore"/>.</summary>
internal sealed class AdaptedSemaphore(QuorateSemaphore inner, int maxCount) : IDistributedSemaphore
{
    private readonly LockAcquirer _acquirer = new(inner.Name, async (timeout, cancellationToken) => timeout is { } time
        ? await inner.TryAcquireAsync(time, cancellationToken).ConfigureAwait(false)
        : await inner.AcquireAsync(cancellationToken).ConfigureAwait(false));

    public string Name => inner.Name;

    public int MaxCount => maxCount;

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout = default, CancellationToken cancellationToken = default) =>
        _acquirer.Try(timeout, cancellationToken);

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout = null, CancellationToken cancellationToken = default) =>
        _acquirer.Enter(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(
        TimeSpan timeout = default, CancellationToken cancellationToken = default) => _acquirer.TryAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(
        TimeSpan? timeout = null, CancellationToken cancellationToken = default) => _acquirer.EnterAsync(timeout, cancellationToken);
}
