using Medallion.Threading;
using Quorate.DistributedLock;

namespace Quorate;

/// <summary>Provides extension methods for the handles of <see cref="QuorateDistributedSynchronizationProvider"/>.</summary>
public static class QuorateDistributedHandles
{
    /// <summary>
    /// Gets the fence of a lock or write lock. Send the fence's token with your writes, so that a data store can reject writes from an
    /// earlier holder.
    /// </summary>
    /// <param name="handle">The handle.</param>
    /// <exception cref="InvalidOperationException">
    /// The handle belongs to a read lock or semaphore, or was not created by the Quorate provider.
    /// </exception>
    public static Fence GetFence(this IDistributedSynchronizationHandle handle)
    {
        ArgumentNullException.ThrowIfNull(handle);
        return handle switch
        {
            AdaptedHandle { Grant: ExclusiveGrant grant } => grant.Fence,
            AdaptedHandle => throw new InvalidOperationException(
                "A read lock or a semaphore has no fence, because it has several holders at once. Use a lock or a write lock."
            ),
            _ => throw new InvalidOperationException(
                $"A handle of type {handle.GetType().Name} has no fence. To get a fence, acquire each lock separately from "
                    + $"a {nameof(QuorateDistributedSynchronizationProvider)}."
            ),
        };
    }
}
