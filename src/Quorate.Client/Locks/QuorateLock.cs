namespace Quorate;

/// <summary>
/// One holder at a time, in the order of asking. Not re-entrant, also not through one client. Held as long as the session lives, which
/// needs nothing from you.
/// </summary>
public abstract class QuorateLock
{
    public virtual string Name => throw new NotSupportedException();

    /// <summary>
    /// Waits until it is yours. With a token it goes on through outages of any length, until you cancel; cancelled means that nothing was
    /// taken. Without one it throws <see cref="QuorateUnavailableException"/> when no member answers for the session's time-out.
    /// </summary>
    public virtual Task<ExclusiveGrant> AcquireAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>
    /// Null: somebody else still has it. With TimeSpan.Zero nobody waits. The time is for waiting behind others; while no member answers,
    /// the session's time-out counts as in every call.
    /// </summary>
    public virtual Task<ExclusiveGrant?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>
    /// Acquires, works, gives back. The work's token is cancelled by yours and by the loss of the lock; a loss is thrown as
    /// <see cref="QuorateLostException"/>, so it never looks like a cancellation.
    /// </summary>
    public virtual async Task RunAsync(Func<ExclusiveGrant, CancellationToken, Task> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        var grant = await AcquireAsync(cancellationToken).ConfigureAwait(false);
        await using var given = grant.ConfigureAwait(false);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, grant.Lost);
        try
        {
            await work(grant, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException cancelled) when (grant.Lost.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw new QuorateLostException(LostText, cancelled);
        }
        if (!grant.IsHeld) throw new QuorateLostException(LostText);
    }

    /// <summary>Runs work under the lock like the overload without a result, and returns the work's result.</summary>
    /// <exception cref="QuorateLostException">The lock was lost while the work ran. Its result is discarded.</exception>
    public async Task<T> RunAsync<T>(Func<ExclusiveGrant, CancellationToken, Task<T>> work, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(work);
        T result = default!;
        await RunAsync(KeepResultAsync, cancellationToken).ConfigureAwait(false);
        return result;

        async Task KeepResultAsync(ExclusiveGrant grant, CancellationToken token) =>
            result = await work(grant, token).ConfigureAwait(false);
    }

    /// <summary>For people and logs: when you read it, it may be somebody else.</summary>
    public virtual Task<Holder?> GetHolderAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    private string LostText =>
        $"the lock \"{Name}\" was lost while its work ran: no member answered for the session's time-out. Another holder may be at work";
}
