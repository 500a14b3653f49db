namespace Quorate.Protocols.AtomicCommit;

/// <summary>The phase of a transaction at its coordinator.</summary>
internal enum CoordinatorPhase : byte
{
    /// <summary>Votes are missing.</summary>
    Collecting,

    /// <summary>All voted Yes, and the record of it is not durable yet.</summary>
    Deciding,

    /// <summary>It is committed; not all have acknowledged it.</summary>
    Committed,
}

/// <summary>
/// The coordinator's state for a transaction, from the request until all participants acknowledge. An aborted transaction is dropped
/// immediately.
/// </summary>
internal sealed class CoordinatorTransaction
{
    public required TransactionId Id { get; init; }

    /// <summary>From the decision on: who must hear of it and did not acknowledge it yet.</summary>
    public required ReplicaId[] Participants { get; set; }
    public Vote[] Votes { get; set; } = [];
    public CoordinatorPhase Phase { get; set; }
    public long Proposal { get; set; }
    public long GiveUpAt { get; set; } = Instant.Never;
    public long Deadline { get; set; } = Instant.Never;
    public Ticket Ticket { get; set; }

    /// <summary>Its newest record; 0 for none.</summary>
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
    /// <summary>Its resource was asked for a vote.</summary>
    Asked,

    /// <summary>In doubt: it voted Yes, or is about to, and knows no outcome.</summary>
    Prepared,

    /// <summary>It committed; its resource has yet to say that it is done.</summary>
    Committed,

    /// <summary>It heard of the abort; its resource has yet to say so.</summary>
    Undoing,
}

/// <summary>A participant's state for a transaction, from the vote request until the resource has applied the outcome.</summary>
internal sealed class ParticipantTransaction
{
    public required TransactionId Id { get; init; }
    public ReplicaId[] Participants { get; set; } = [];
    public ParticipantPhase Phase { get; set; }

    /// <summary>Of what it says next: its Yes, and later its acknowledgement.</summary>
    public Ticket Ticket { get; set; }
    public int Inquiries { get; set; }
    public long Deadline { get; set; } = Instant.Never;
    public long Record { get; set; }

    public ParticipantTransaction Copy() => (ParticipantTransaction)MemberwiseClone();
}

/// <summary>The local outcome of a transaction, cached for participants that are in doubt.</summary>
internal enum Outcome : byte
{
    /// <summary>Nobody here can say: its resource held nothing of it. Never kept.</summary>
    Unknown,
    Committed,
    Aborted,
    ReadOnly,
}

/// <summary>The complete state of a two-phase commit core.</summary>
internal sealed class TwoPhaseState : CommitState
{
    public TwoPhaseState()
    {
    }

    private TwoPhaseState(TwoPhaseState other) : base(other)
    {
        (LastCommitted, RecordsLost) = (other.LastCommitted, other.RecordsLost);
        (Outcomes, OutcomeOrder) = (new(other.Outcomes), new(other.OutcomeOrder));
        foreach (var (id, t) in other.Coordinated) Coordinated.Add(id, t.Copy());
        foreach (var (id, t) in other.Joined) Joined.Add(id, t.Copy());
    }

    /// <summary>Of the newest record of a commit as a participant: no acknowledgement of one that is finished leaves before it.</summary>
    public Ticket LastCommitted { get; set; }

    /// <summary>An earlier life's records are gone: it cannot presume anything of those lives.</summary>
    public bool RecordsLost { get; set; }

    public SortedDictionary<TransactionId, CoordinatorTransaction> Coordinated { get; } = [];
    public SortedDictionary<TransactionId, ParticipantTransaction> Joined { get; } = [];

    /// <summary>The newest outcomes, and the order in which they came.</summary>
    public Dictionary<TransactionId, Outcome> Outcomes { get; } = [];
    public Queue<TransactionId> OutcomeOrder { get; } = new();

    public TwoPhaseState Copy() => new(this);
}
