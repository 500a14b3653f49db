using Medallion.Threading;
using Quorate.DistributedLock;

namespace Quorate;

/// <summary>What Quorate knows of a handle beside DistributedLock's own members.</summary>
public static class QuorateDistributedHandles
{
    /// <summary>The token to send along with writes. Only what a single holder can have has one: a lock, or a write lock.</summary>
    public static Fence GetFence(this IDistributedSynchronizationHandle handle)
    {
        ArgumentNullException.ThrowIfNull(handle);
        return handle switch
        {
            AdaptedHandle { Grant: ExclusiveGrant grant } => grant.Fence,
            AdaptedHandle => throw new InvalidOperationException(
                "A read lock or a semaphore has no fence: of its rightful holders it would refuse all but the last. Take the write lock."),
            _ => throw new InvalidOperationException(
                $"A {handle.GetType().Name} has no fence: take each lock by itself, from " +
                $"a {nameof(QuorateDistributedSynchronizationProvider)}."),
        };
    }
}
