using Medallion.Threading;

namespace Quorate.DistributedLock;

/// <summary>Adapts a <see cref="QuorateLock"/> to <see cref="IDistributedLock"/>.</summary>
internal sealed class AdaptedLock(QuorateLock inner)
    : LockAcquirer<ExclusiveGrant>(inner.Name, inner.AcquireAsync, inner.TryAcquireAsync),
        IDistributedLock;

/// <summary>Adapts a <see cref="QuorateSemaphore"/> to <see cref="IDistributedSemaphore"/>.</summary>
internal sealed class AdaptedSemaphore(QuorateSemaphore inner, int maxCount)
    : LockAcquirer<Grant>(inner.Name, inner.AcquireAsync, inner.TryAcquireAsync),
        IDistributedSemaphore
{
    public int MaxCount => maxCount;
}
