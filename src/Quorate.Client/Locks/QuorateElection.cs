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

    /// <summary>Lists the candidates. Use the result only as a hint, because the candidates may change at any time.</summary>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>The leader, if there is one, and then the other candidates in the order in which they will be elected.</returns>
    public virtual Task<IReadOnlyList<ElectionCandidate>> GetCandidatesAsync(CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Makes a candidate the next leader, and asks the current leader to resign.</summary>
    /// <remarks>
    /// The call does not wait for the new leader. The candidate is elected only after the current leader has resigned or lost its session,
    /// so the two never overlap. A leader whose client is older than this method ignores the request. If the candidate withdraws first, the
    /// next candidate in order is elected.
    /// </remarks>
    /// <param name="candidate">The candidate's name. If several candidates have this name, the first one in order is used.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns>
    /// <see langword="true"/> if the candidate leads or will lead next. <see langword="false"/> if no candidate has this name, other than a
    /// leader that was already asked to resign.
    /// </returns>
    public virtual Task<bool> TransferLeadershipAsync(string candidate, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Ends a candidacy. A leader is asked to resign, as by <see cref="TransferLeadershipAsync"/>.</summary>
    /// <remarks>
    /// Eviction does not ban a client. If its call of <see cref="RunAsync"/> or <see cref="CampaignAsync"/> is still running, the client
    /// becomes a candidate again, after all others.
    /// </remarks>
    /// <param name="candidate">The candidate's name. If several candidates have this name, the first one in order is evicted.</param>
    /// <param name="cancellationToken">A token that cancels the call.</param>
    /// <returns><see langword="false"/> if no candidate has this name.</returns>
    public virtual Task<bool> EvictAsync(string candidate, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();
}

/// <summary>Describes a candidate of an election.</summary>
/// <param name="Name">The name that the candidate passed to <see cref="QuorateGroup.GetElection"/>, or otherwise its client name.</param>
/// <param name="IsLeader">Whether the candidate is the leader.</param>
public sealed record ElectionCandidate(string Name, bool IsLeader);

/// <summary>Represents one term as the leader of an election. Dispose it to resign.</summary>
public abstract class Leadership : ExclusiveGrant
{
    /// <summary>
    /// Gets the number of this term, which is also its fencing token. It is greater than the term of every earlier leader.
    /// </summary>
    public long Term => Fence.Token;
}
