namespace Quorate.Protocols.AtomicCommit;

/// <summary>The phase of a transaction at its coordinator.</summary>
internal enum CoordinatorPhase : byte
{
    /// <summary>The coordinator is waiting for votes.</summary>
    Collecting,

    /// <summary>All participants voted Yes, but the decision is not durable yet.</summary>
    Deciding,

    /// <summary>The transaction is committed, but not all participants have acknowledged it.</summary>
    Committed,
}

/// <summary>
/// The coordinator's state for a transaction, from the request until all participants acknowledge. An aborted transaction is dropped
/// immediately.
/// </summary>
internal sealed class CoordinatorTransaction
{
    public required TransactionId Id { get; init; }

    /// <summary>The participants. After the decision, only those that have yet to acknowledge it.</summary>
    public required ReplicaId[] Participants { get; set; }
    public Vote[] Votes { get; set; } = [];
    public CoordinatorPhase Phase { get; set; }
    public long Proposal { get; set; }
    public long GiveUpAt { get; set; } = Instant.Never;
    public long Deadline { get; set; } = Instant.Never;
    public Ticket Ticket { get; set; }

    /// <summary>The number of the transaction's newest record, or 0.</summary>
    public long Record { get; set; }

    public CoordinatorTransaction Copy()
    {
        var copy = (CoordinatorTransaction)MemberwiseClone();
        copy.Votes = [.. Votes];
        return copy;
    }
}

/// <summary>The phase of a transaction at a participant.</summary>
internal enum ParticipantPhase : byte
{
    /// <summary>The resource was asked to vote.</summary>
    Asked,

    /// <summary>In doubt: the participant has voted Yes, or is about to, and does not know the outcome.</summary>
    Prepared,

    /// <summary>The participant committed and is waiting for the resource to confirm.</summary>
    Committed,

    /// <summary>The participant learned of an abort and is waiting for the resource to roll back.</summary>
    Undoing,
}

/// <summary>A participant's state for a transaction, from the vote request until the resource has applied the outcome.</summary>
internal sealed class ParticipantTransaction
{
    public required TransactionId Id { get; init; }
    public ReplicaId[] Participants { get; set; } = [];
    public ParticipantPhase Phase { get; set; }

    /// <summary>The ticket that the next message waits for: first the Yes vote, and later the acknowledgment.</summary>
    public Ticket Ticket { get; set; }
    public int Inquiries { get; set; }
    public long Deadline { get; set; } = Instant.Never;
    public long Record { get; set; }

    public ParticipantTransaction Copy() => (ParticipantTransaction)MemberwiseClone();
}

/// <summary>The local outcome of a transaction, cached for participants that are in doubt.</summary>
internal enum Outcome : byte
{
    /// <summary>The resource had no work for the transaction, so the outcome is unknown. This value is never cached.</summary>
    Unknown,
    Committed,
    Aborted,
    ReadOnly,
}

/// <summary>The complete state of a two-phase commit core.</summary>
internal sealed class TwoPhaseState : CommitState
{
    public TwoPhaseState() { }

    private TwoPhaseState(TwoPhaseState other)
        : base(other)
    {
        LastCommitted = other.LastCommitted;
        RecordsLost = other.RecordsLost;
        Outcomes = new(other.Outcomes);
        OutcomeOrder = new(other.OutcomeOrder);
        foreach (var (id, t) in other.Coordinated)
            Coordinated.Add(id, t.Copy());
        foreach (var (id, t) in other.Joined)
            Joined.Add(id, t.Copy());
    }

    /// <summary>The ticket of the newest participant commit record. Acknowledgments of finished commits wait for it.</summary>
    public Ticket LastCommitted { get; set; }

    /// <summary>Whether the records of earlier runs were lost, so that aborts cannot be presumed for those runs.</summary>
    public bool RecordsLost { get; set; }

    public SortedDictionary<TransactionId, CoordinatorTransaction> Coordinated { get; } = [];
    public SortedDictionary<TransactionId, ParticipantTransaction> Joined { get; } = [];

    /// <summary>The most recent outcomes and their arrival order.</summary>
    public Dictionary<TransactionId, Outcome> Outcomes { get; } = [];
    public Queue<TransactionId> OutcomeOrder { get; } = new();

    public TwoPhaseState Copy() => new(this);
}
