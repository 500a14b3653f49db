namespace Quorate.Protocols.AtomicCommit;

/// <summary>The base class of atomic commit messages. Every message identifies its transaction.</summary>
internal abstract class CommitMessage(TransactionId id) : ProtocolMessage
{
    public TransactionId Id { get; } = id;
}

/// <summary>Asks a participant to vote. It lists all participants, so that one in doubt can query the others (§2.4).</summary>
internal sealed class Prepare(TransactionId id, ReplicaId[] participants) : CommitMessage(id)
{
    public ReplicaId[] Participants { get; } = participants;
}

/// <summary>A participant's vote.</summary>
internal enum Vote : byte
{
    None,
    Yes,
    ReadOnly,
    No,
}

/// <summary>Carries a participant's vote to the coordinator.</summary>
internal sealed class Voted(TransactionId id, Vote vote) : CommitMessage(id)
{
    public Vote Vote { get; } = vote;
}

/// <summary>Carries the outcome, from the coordinator or from a participant that was queried.</summary>
internal sealed class Decision(TransactionId id, bool commits) : CommitMessage(id)
{
    public bool Commits { get; } = commits;
}

/// <summary>Reports that the sender's commit is durable. Two-phase commit does not acknowledge aborts.</summary>
internal sealed class Acknowledged(TransactionId id) : CommitMessage(id);

/// <summary>
/// Requests the outcome for a participant in doubt and identifies that participant's run. A member that does not know the outcome does not
/// reply, and the inquiry is repeated.
/// </summary>
internal sealed class Inquiry(TransactionId id, ulong run) : CommitMessage(id)
{
    public ulong Run { get; } = run;
}
