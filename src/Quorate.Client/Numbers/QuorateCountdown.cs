namespace Quorate;

/// <summary>Represents a distributed countdown that releases all waiting callers when its count reaches zero.</summary>
/// <remarks>
/// Once the count reaches zero, it stays at zero until the countdown is reset. While the count is zero, a wait returns immediately.
/// </remarks>
public abstract class QuorateCountdown : QuorateData<QuorateCountdown>
{
    /// <summary>
    /// Decrements the count, unless it is already zero. Each signal counts exactly once, even if the client has to resend it.
    /// </summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The remaining count.</returns>
    public virtual Task<long> SignalAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Waits until the count reaches zero.</summary>
    /// <remarks>
    /// The call returns even if the countdown is reset immediately after it reaches zero. The wait does not use polling, and it continues
    /// even if the session is lost.
    /// </remarks>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task WaitAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Sets the remaining count. Current waiters keep waiting, unless the new count is zero.</summary>
    /// <param name="count">The new count. It must not be negative.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    public virtual Task ResetAsync(long count, CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
