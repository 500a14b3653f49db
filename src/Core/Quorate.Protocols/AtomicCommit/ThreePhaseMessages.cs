namespace Quorate.Protocols.AtomicCommit;

/// <summary>Sent by the leader of an attempt when all participants have voted Yes and none has committed.</summary>
internal sealed class PreCommit(TransactionId id, int attempt) : CommitMessage(id)
{
    public int Attempt { get; } = attempt;
}

/// <summary>Acknowledges a <see cref="PreCommit"/>.</summary>
internal sealed class PreAcknowledged(TransactionId id, int attempt) : CommitMessage(id)
{
    public int Attempt { get; } = attempt;
}

/// <summary>Requests a participant's state after a takeover. The receiver ignores earlier attempts from then on (§4.2).</summary>
internal sealed class StateRequest(TransactionId id, int attempt, ReplicaId[] participants, bool ofAll) : CommitMessage(id)
{
    public int Attempt { get; } = attempt;
    public ReplicaId[] Participants { get; } = participants;

    /// <summary>Whether all participants failed and have restarted, so that restarted ones must also reply.</summary>
    public bool OfAll { get; } = ofAll;
}

/// <summary>Reports a participant's state in reply to a <see cref="StateRequest"/>.</summary>
internal sealed class StateReport(TransactionId id, int attempt, SiteState state) : CommitMessage(id)
{
    public int Attempt { get; } = attempt;
    public SiteState State { get; } = state;
}

/// <summary>Replies to an <see cref="Inquiry"/> of the given run: the sender has also restarted and is also in doubt.</summary>
internal sealed class AlsoRestarted(TransactionId id, ulong run) : CommitMessage(id)
{
    public ulong Run { get; } = run;
}
