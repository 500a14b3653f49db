namespace Quorate.Protocols.AtomicCommit;

/// <summary>Skeen's states (§4).</summary>
internal enum SiteState : byte
{
    /// <summary>q: its resource was asked for a vote.</summary>
    Asked = 1,

    /// <summary>w: it voted Yes, and knows of nobody else's vote. Nobody has committed.</summary>
    Waiting,

    /// <summary>p: everybody voted Yes. Somebody may have committed.</summary>
    Committable,
    Committed,
    Aborted,
}

/// <summary>The replies that the leader of an attempt is collecting.</summary>
internal enum LeadStep : byte { Votes, States, Acknowledgements }

/// <summary>The volatile state of a member that leads a transaction, as its coordinator (attempt 0) or after a takeover.</summary>
internal sealed class Lead
{
    public required int Attempt { get; init; }
    public LeadStep Step { get; set; }

    /// <summary>Who has not answered in this step.</summary>
    public required ReplicaId[] Missing { get; set; }

    /// <summary>What was reported (<see cref="LeadStep.States"/>).</summary>
    public SortedDictionary<ReplicaId, SiteState> States { get; private init; } = [];

    public Lead Copy() => new() { Attempt = Attempt, Step = Step, Missing = Missing, States = new(States) };
}

/// <summary>The state of a transaction at one participant.</summary>
internal sealed class Site
{
    public required TransactionId Id { get; init; }
    public required ReplicaId[] Participants { get; init; }
    public SiteState State { get; set; } = SiteState.Asked;

    /// <summary>The highest attempt that it answered; it listens to no earlier one.</summary>
    public int Attempt { get; set; }
    public Ticket Ticket { get; set; }
    public long Record { get; set; }
    public long Deadline { get; set; } = Instant.Never;
    public Lead? Lead { get; set; }

    /// <summary>The client's request, at the coordinator.</summary>
    public long? Proposal { get; set; }

    /// <summary>Its resource only read and holds nothing: it votes Yes all the same, since it takes part in what follows.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>It was restarted in doubt: it takes no part until somebody tells it the outcome, or all are as it is.</summary>
    public bool Restarted { get; set; }

    /// <summary>Others that said that they are, too.</summary>
    public ReplicaId[] AlsoRestarted { get; set; } = [];

    /// <summary>Once it is decided: who may not know yet. The outcome is kept for them.</summary>
    public ReplicaId[] Unacknowledged { get; set; } = [];

    /// <summary>Its resource has done what was decided.</summary>
    public bool Done { get; set; }

    public bool IsDecided => State is SiteState.Committed or SiteState.Aborted;

    public Site Copy()
    {
        var copy = (Site)MemberwiseClone();
        copy.Lead = Lead?.Copy();
        return copy;
    }
}

/// <summary>The complete state of a three-phase commit core.</summary>
internal sealed class ThreePhaseState : CommitState
{
    public ThreePhaseState()
    {
    }

    private ThreePhaseState(ThreePhaseState other) : base(other)
    {
        foreach (var (id, t) in other.Sites) Sites.Add(id, t.Copy());
    }

    public SortedDictionary<TransactionId, Site> Sites { get; } = [];

    public ThreePhaseState Copy() => new(this);
}
