namespace Quorate;

/// <summary>Represents a participant in two-phase commit, such as a database, a queue or a file store.</summary>
/// <remarks>
/// A transaction has the same name at every resource, even if two resources share a server. Calls for one transaction are sequential; calls
/// for different transactions may be concurrent. If <see cref="PrepareAsync"/> throws, the transaction is aborted. If any other method
/// throws, Quorate retries the call indefinitely.
/// </remarks>
public interface ICommitResource
{
    /// <summary>
    /// Prepares the transaction, and returns this resource's vote on whether to commit. A repeated call must return the same vote.
    /// </summary>
    /// <param name="transaction">The transaction's name.</param>
    /// <param name="cancellationToken">
    /// Canceled when <see cref="TwoPhaseCommitOptions.PrepareTimeout"/> passes or the process stops. The resource is rolled back only after
    /// this call has ended.
    /// </param>
    /// <returns>
    /// The vote. If you return <see cref="CommitVote.Yes"/>, the transaction must stay prepared, even across a crash, until
    /// <see cref="CommitAsync"/> or <see cref="AbortAsync"/> is called.
    /// </returns>
    Task<CommitVote> PrepareAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>Commits a prepared transaction.</summary>
    /// <remarks>The call may be repeated. If the resource has no prepared transaction with this name, the method must do nothing.</remarks>
    Task CommitAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>Rolls back the transaction, whether or not it is prepared.</summary>
    /// <returns><see langword="false"/> if there was nothing to roll back.</returns>
    Task<bool> AbortAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>Lists the names of all prepared transactions. Quorate ignores names that it did not create.</summary>
    Task<IReadOnlyCollection<string>> FindPreparedAsync(CancellationToken cancellationToken);
}

/// <summary>A resource's response to <see cref="ICommitResource.PrepareAsync"/>.</summary>
public enum CommitVote
{
    /// <summary>The resource has no record of the transaction. The transaction aborts.</summary>
    Nothing,

    /// <summary>The resource is prepared: it can commit or abort, even after a crash.</summary>
    Yes,

    /// <summary>The resource made no changes and has released the transaction, so it does not need the outcome.</summary>
    ReadOnly,

    /// <summary>The resource cannot commit and has rolled back its changes.</summary>
    No,
}
