using Medallion.Threading;
using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>Implements the four forms in which DistributedLock's interfaces acquire. Their timeouts hold in an outage too.</summary>
/// <param name="name">The name, for messages.</param>
/// <param name="enter">Acquires within a time, or without a limit if it is given null. It returns null if others hold the lock.</param>
internal sealed class LockAcquirer(string name, Func<TimeSpan?, CancellationToken, Task<Grant?>> enter)
{
    /// <summary>The time that the members get to answer, however short the caller's timeout is.</summary>
    private static readonly TimeSpan s_roundTrip = BlockingMap.DefaultTimeout;

    public IDistributedSynchronizationHandle? Try(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        var limit = Checked(timeout);
        return Blocking.Run(() => AcquireAsync(limit, cancellationToken));
    }

    public IDistributedSynchronizationHandle Enter(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Try(timeout, cancellationToken) ?? throw TimedOut(timeout);

    public ValueTask<IDistributedSynchronizationHandle?> TryAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        new(AcquireAsync(Checked(timeout), cancellationToken));

    public ValueTask<IDistributedSynchronizationHandle> EnterAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        RequireAsync(AcquireAsync(Checked(timeout), cancellationToken), timeout);

    /// <returns>The timeout, or <see langword="null"/> if it is infinite.</returns>
    private static TimeSpan? Checked(TimeSpan? timeout) => timeout == Timeout.InfiniteTimeSpan ? null
        : timeout < TimeSpan.Zero || timeout?.TotalMilliseconds > int.MaxValue
            ? throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be infinite, or 0 to Int32.MaxValue ms.")
            : timeout;

    private async Task<IDistributedSynchronizationHandle?> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        // The client waits through an outage only for a call whose token can be canceled.
        using var cancelable = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bool isShort = timeout < s_roundTrip;
        try
        {
            var grant = await Deadline.RunAsync(
                isShort ? s_roundTrip : timeout, token => enter(isShort ? timeout : null, token), static () => null, cancelable.Token)
                .ConfigureAwait(false);
            return grant is null ? null : new AdaptedHandle(grant);
        }
        catch (QuorateUnavailableException unavailable) when (isShort && unavailable.IsOutage)
        {
            return null; // a short timeout of the client has come before the round trip's
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellationToken);
        }
    }

    private async ValueTask<IDistributedSynchronizationHandle> RequireAsync(
        Task<IDistributedSynchronizationHandle?> acquiring, TimeSpan? timeout) =>
        await acquiring.ConfigureAwait(false) ?? throw TimedOut(timeout);

    private TimeoutException TimedOut(TimeSpan? timeout) =>
        new($"Could not acquire \"{name}\" within {timeout}: it was held by another caller, or the cluster was unavailable.");
}
