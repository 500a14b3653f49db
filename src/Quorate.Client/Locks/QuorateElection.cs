namespace Quorate;

/// <summary>Elects one leader among the clients that are candidates. Candidates are elected in the order of their requests.</summary>
public abstract partial class QuorateElection
{
    /// <summary>Gets the name of the election.</summary>
    public virtual string Name => throw new NotSupportedException();

    /// <summary>Makes this client a candidate, and runs a callback whenever the client is the leader.</summary>
    /// <remarks>
    /// If the leadership is lost, the client becomes a candidate again. If the callback throws, the client logs the exception and becomes a
    /// candidate again after a delay.
    /// </remarks>
    /// <param name="lead">
    /// The callback to run as the leader. The token that it receives is canceled when the leadership is lost or you cancel the call.
    /// </param>
    /// <param name="cancellationToken">A token that stops the callback and withdraws the candidacy.</param>
    /// <returns>A task that completes when the callback returns while this client is still the leader.</returns>
    public virtual Task RunAsync(Func<Leadership, CancellationToken, Task> lead, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Makes this client a candidate, and waits until it is elected leader.</summary>
    /// <param name="cancellationToken">A token that withdraws the candidacy.</param>
    /// <returns>The leadership. Dispose it to resign.</returns>
    public virtual Task<Leadership> CampaignAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Gets the current leader. Use the result only as a hint, because the leader may change at any time.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The leader, or <see langword="null"/> if there is none.</returns>
    public virtual Task<Holder?> GetLeaderAsync(CancellationToken cancellationToken = default) => throw new NotSupportedException();
}

/// <summary>Represents one term as the leader of an election. Dispose it to resign.</summary>
public abstract class Leadership : ExclusiveGrant
{
    /// <summary>
    /// Gets the number of this term, which is also its fencing token. It is greater than the term of every earlier leader.
    /// </summary>
    public long Term => Fence.Token;
}
