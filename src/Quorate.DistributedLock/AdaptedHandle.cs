using Medallion.Threading;

namespace Quorate.DistributedLock;

/// <summary>Adapts a grant to DistributedLock's handle interface.</summary>
internal sealed class AdaptedHandle(Grant grant) : IDistributedSynchronizationHandle
{
    private volatile bool _isDisposed;

    public Grant Grant => grant;

    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return grant.Lost;
        }
    }

    /// <summary>Releases the grant without using the thread pool, because the client's thread completes the task.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        return grant.DisposeAsync();
    }
}
