using System.Diagnostics.CodeAnalysis;

namespace Quorate;

/// <summary>
/// What holds a part of your transactions: a database, a queue, a file store. Write one over whatever can promise to commit.
/// A transaction has one name, also where two resources are in one server.
/// Calls for one transaction come one after the other, those for others meanwhile. What throws is tried again, for as long as it takes.
/// </summary>
[Experimental("QUORATE001")]
public interface ICommitResource
{
    /// <summary>
    /// Can you do either from now on, whatever happens to you? <see cref="CommitVote.Yes"/> is a promise: it survives a crash, and only
    /// <see cref="CommitAsync"/> or <see cref="AbortAsync"/> ends it. Asked again, it says the same.
    /// </summary>
    Task<CommitVote> PrepareAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>Lets it count. When nothing is prepared it was done before: nothing is to be done.</summary>
    Task CommitAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>Undoes it, prepared or not. False: there was nothing to undo.</summary>
    Task<bool> AbortAsync(string transaction, CancellationToken cancellationToken);

    /// <summary>What is prepared. Names that are none of these transactions may be among them.</summary>
    Task<IReadOnlyCollection<string>> FindPreparedAsync(CancellationToken cancellationToken);
}

/// <summary>What a resource says when it is asked to prepare.</summary>
[Experimental("QUORATE001")]
public enum CommitVote
{
    /// <summary>It holds nothing of this transaction, and does not know why. Nobody commits then.</summary>
    Nothing,

    /// <summary>It can commit and can abort, also after a crash.</summary>
    Yes,

    /// <summary>It changed nothing and holds nothing any more: the outcome is none of its business.</summary>
    ReadOnly,

    /// <summary>It cannot commit, and has undone its part.</summary>
    No,
}
