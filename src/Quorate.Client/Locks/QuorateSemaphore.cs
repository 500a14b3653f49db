namespace Quorate;

/// <summary>Represents a distributed semaphore, which admits a limited number of holders at a time.</summary>
/// <remarks>
/// Requests are granted in order. The permits of a crashed process are released when its session expires. During an outage, the semaphore
/// behaves like <see cref="QuorateLock"/>.
/// </remarks>
public abstract class QuorateSemaphore
{
    /// <summary>Gets the name of the semaphore.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Waits until a permit is acquired.</summary>
    /// <param name="cancellationToken">A token that cancels the wait. A canceled call acquires nothing.</param>
    /// <returns>The grant, which has no fencing token. Dispose it to release the permit.</returns>
    public virtual Task<Grant> AcquireAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Tries to acquire a permit within a timeout.</summary>
    /// <param name="timeout">How long to wait for a free permit. Pass <see cref="TimeSpan.Zero"/> to try without waiting.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The grant, or <see langword="null"/> if other callers still hold all permits.</returns>
    public virtual Task<Grant?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Gets the number of free permits. Use the result only as a hint, because the number may change at any time.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task<int> GetAvailableAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
