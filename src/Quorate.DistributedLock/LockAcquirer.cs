using Medallion.Threading;
using Quorate.Client;

namespace Quorate.DistributedLock;

/// <summary>Implements the four acquire methods of DistributedLock's interfaces. Their timeouts also apply during an outage.</summary>
internal class LockAcquirer<TGrant>(
    string name,
    Func<CancellationToken, Task<TGrant>> acquire,
    Func<TimeSpan, CancellationToken, Task<TGrant?>> tryAcquire
)
    where TGrant : Grant
{
    /// <summary>The time that the members get to answer, however short the caller's timeout is.</summary>
    private static readonly TimeSpan s_roundTrip = BlockingMap.DefaultTimeout;

    public string Name => name;

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        Enter(Checked(timeout), cancellationToken);

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Enter(Checked(timeout), cancellationToken) ?? throw TimedOut(timeout);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        new(EnterAsync(Checked(timeout), cancellationToken));

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken) =>
        RequireAsync(EnterAsync(Checked(timeout), cancellationToken), timeout);

    /// <returns>The timeout, or <see langword="null"/> if it is infinite.</returns>
    private static TimeSpan? Checked(TimeSpan? timeout) =>
        timeout == Timeout.InfiniteTimeSpan ? null
        : timeout < TimeSpan.Zero || timeout?.TotalMilliseconds > int.MaxValue
            ? throw new ArgumentOutOfRangeException(nameof(timeout), timeout, "The timeout must be 0 to Int32.MaxValue ms, or infinite.")
        : timeout;

    private IDistributedSynchronizationHandle? Enter(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Blocking.Run(() => EnterAsync(timeout, cancellationToken));

    private async Task<IDistributedSynchronizationHandle?> EnterAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        // The client waits through an outage only for a call whose token can be canceled.
        using var cancelable = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        bool isShort = timeout < s_roundTrip;
        try
        {
            var grant = await Deadline
                .RunAsync(isShort ? s_roundTrip : timeout, AttemptAsync, static () => null, cancelable.Token)
                .ConfigureAwait(false);
            return grant is null ? null : new AdaptedHandle(grant);
        }
        catch (QuorateUnavailableException unavailable) when (isShort && unavailable.IsOutage)
        {
            return null; // the client's own timeout is shorter than the round trip
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw new OperationCanceledException(cancellationToken);
        }

        async Task<TGrant?> AttemptAsync(CancellationToken token) =>
            isShort ? await tryAcquire(timeout!.Value, token).ConfigureAwait(false) : await acquire(token).ConfigureAwait(false);
    }

    private async ValueTask<IDistributedSynchronizationHandle> RequireAsync(
        Task<IDistributedSynchronizationHandle?> acquiring,
        TimeSpan? timeout
    ) => await acquiring.ConfigureAwait(false) ?? throw TimedOut(timeout);

    private TimeoutException TimedOut(TimeSpan? timeout) =>
        new($"Could not acquire \"{name}\" within {timeout}: it was held by another caller, or the cluster was unavailable.");
}
