namespace Quorate;

/// <summary>Represents a reusable distributed barrier at which a number of participants wait for each other.</summary>
public abstract class QuorateBarrier
{
    /// <summary>Gets the name of the barrier.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Signals that this participant has reached the barrier, and waits until all participants are waiting there.</summary>
    /// <param name="cancellationToken">
    /// A token that cancels the wait. A call that throws <see cref="OperationCanceledException"/> was not counted. If the barrier opens
    /// before the cancellation reaches the members, the call returns normally.
    /// </param>
    /// <returns>
    /// The phase number. It is the same for all participants that are released together, and greater than any earlier phase number.
    /// </returns>
    /// <exception cref="QuorateLostException">The session was lost during the wait.</exception>
    /// <exception cref="QuorateOutcomeUnknownException">No member confirmed a cancellation, so the caller may have counted.</exception>
    public virtual Task<long> SignalAndWaitAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}
