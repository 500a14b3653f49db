using Quorate.Wire;

namespace Quorate.Client.Core;

/// <summary>A command that a <see cref="CommitAttempt"/> needs to have sent.</summary>
/// <param name="Index">The position of its partition among those that prepare, or <see cref="Root"/>.</param>
/// <param name="Waits">Whether a prepare request waits for locks.</param>
internal readonly record struct CommitRequest(TransactionOperation Operation, int Index = CommitRequest.Root, bool Waits = false)
{
    public const int Root = -1;

    /// <summary>Gets whether the sender must append the partition's parts to the arguments.</summary>
    public bool HasParts => Operation is TransactionOperation.Prepare or TransactionOperation.Decide;

    /// <summary>Gets whether the next round waits for the reply.</summary>
    public bool IsAwaited => Operation != TransactionOperation.Renew;
}

internal enum CommitReplyKind
{
    Done,
    No,

    /// <summary>The request was refused or given up. A decision may be reported this way only if it certainly had no effect.</summary>
    Failed,

    /// <summary>The answer was lost, so the request may have taken effect.</summary>
    Lost,
}

/// <summary>Describes how a <see cref="CommitRequest"/> has ended.</summary>
/// <param name="Rest">The bytes that follow the answer's code.</param>
/// <param name="Version">The partition's version at the answer, or 0.</param>
/// <param name="Failure">The error for the caller, if there is no answer.</param>
internal readonly record struct CommitReply(CommitReplyKind Kind, byte[] Rest, long Version = 0, Exception? Failure = null)
{
    /// <summary>Gets whether the root has refused a decision because the transaction was already aborted.</summary>
    public bool IsAborted => Kind == CommitReplyKind.No && new ByteReader(Rest).Int32() < 0;

    /// <summary>Gets whether the transaction committed according to the reply to Ask, or null if the reply does not tell.</summary>
    public bool? Outcome =>
        Kind switch
        {
            CommitReplyKind.Done => true,
            CommitReplyKind.No when !new ByteReader(Rest).Bool() => false,
            _ => null,
        };
}
