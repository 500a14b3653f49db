namespace Quorate;

/// <summary>Represents a distributed lock that has one holder at a time. The lock is not reentrant, even within one client.</summary>
/// <remarks>Requests are granted in order. The lock is held until it is released or the client's session is lost.</remarks>
public abstract class QuorateLock
{
    /// <summary>Gets the name of the lock.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Waits until the lock is acquired.</summary>
    /// <param name="cancellationToken">
    /// A token that cancels the wait. A canceled call acquires nothing. If you pass a token, the call waits through outages of any length.
    /// </param>
    /// <returns>The grant. Dispose it to release the lock.</returns>
    /// <exception cref="QuorateUnavailableException">
    /// The members are out of disk space or memory. A call without a cancellation token also throws this exception if no member responds
    /// within the session timeout.
    /// </exception>
    public virtual Task<ExclusiveGrant> AcquireAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Tries to acquire the lock within a timeout.</summary>
    /// <param name="timeout">
    /// How long to wait for the lock to become free. Pass <see cref="TimeSpan.Zero"/> to try without waiting. If the cluster is
    /// unreachable, the call can take longer.
    /// </param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The grant, or <see langword="null"/> if another caller still holds the lock.</returns>
    /// <exception cref="QuorateUnavailableException">
    /// No member responded within the session timeout. If <see cref="QuorateClientOptions.OperationTimeout"/> is set and
    /// <paramref name="timeout"/> is finite, the limit is the sum of those two values instead.
    /// </exception>
    public virtual Task<ExclusiveGrant?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Acquires the lock, runs the work, and releases the lock.</summary>
    /// <param name="work">The work to run. The token that it receives is canceled when the lock is lost or you cancel the call.</param>
    /// <param name="cancellationToken">A token that cancels the wait and the work.</param>
    /// <exception cref="QuorateLostException">The lock was lost while the work ran. Another client may hold the lock now.</exception>
    public virtual async Task RunAsync(Func<ExclusiveGrant, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        var grant = await AcquireAsync(cancellationToken).ConfigureAwait(false);
        await using var given = grant.ConfigureAwait(false);
        var waiter = (grant as Client.HeldGrant)?.Waiter; // a fake lock has none
        using var run = new Client.GrantWork(grant, waiter, cancellationToken);
        if (waiter is { IsLost: true })
            throw new QuorateLostException(
                $"The lock \"{Name}\" was lost before the callback could start. The thread pool may be starved."
            );
        try
        {
            var outcome = await run.WaitAsync(work(grant, run.Token)).ConfigureAwait(false);
            await outcome.ConfigureAwait(false);
        }
        catch (OperationCanceledException canceled) when (grant.Lost.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new QuorateLostException(LostText, canceled);
        }
        if (!grant.IsHeld)
            throw new QuorateLostException(LostText);
    }

    /// <summary>Acquires the lock, runs the work, releases the lock, and returns the work's result.</summary>
    /// <param name="work">The work to run. The token that it receives is canceled when the lock is lost or you cancel the call.</param>
    /// <param name="cancellationToken">A token that cancels the wait and the work.</param>
    /// <exception cref="QuorateLostException">The lock was lost while the work ran. The work's result is discarded.</exception>
    public async Task<T> RunAsync<T>(Func<ExclusiveGrant, CancellationToken, Task<T>> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        T result = default!;
        await RunAsync(KeepResultAsync, cancellationToken).ConfigureAwait(false);
        return result;

        async Task KeepResultAsync(ExclusiveGrant grant, CancellationToken token) =>
            result = await work(grant, token).ConfigureAwait(false);
    }

    /// <summary>Gets the current holder. Use the result only for diagnostics, because the holder may change at any time.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The holder, or <see langword="null"/> if the lock is free.</returns>
    public virtual Task<Holder?> GetHolderAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    private string LostText =>
        $"The lock \"{Name}\" was lost while the callback was running, because the session ended. Another client may hold it now.";
}
