namespace Quorate.Protocols.AtomicCommit;

/// <summary>Skeen's states (§4).</summary>
internal enum SiteState : byte
{
    /// <summary>q: the resource was asked to vote.</summary>
    Asked = 1,

    /// <summary>w: this participant voted Yes and does not know the other votes. No participant has committed.</summary>
    Waiting,

    /// <summary>p: all participants voted Yes. Some may have committed.</summary>
    Committable,
    Committed,
    Aborted,
}

/// <summary>The replies that the leader of an attempt is collecting.</summary>
internal enum LeadStep : byte
{
    Votes,
    States,
    Acknowledgements,
}

/// <summary>The volatile state of a member that leads a transaction, as its coordinator (attempt 0) or after a takeover.</summary>
internal sealed class Lead
{
    public required int Attempt { get; init; }
    public LeadStep Step { get; set; }

    /// <summary>The participants that have not replied in this step.</summary>
    public required ReplicaId[] Missing { get; set; }

    /// <summary>The reported states (<see cref="LeadStep.States"/>).</summary>
    public SortedDictionary<ReplicaId, SiteState> States { get; private init; } = [];

    public Lead Copy() =>
        new()
        {
            Attempt = Attempt,
            Step = Step,
            Missing = Missing,
            States = new(States),
        };
}

/// <summary>The state of a transaction at one participant.</summary>
internal sealed class Site
{
    public required TransactionId Id { get; init; }
    public required ReplicaId[] Participants { get; init; }
    public SiteState State { get; set; } = SiteState.Asked;

    /// <summary>The highest attempt that this participant has answered. Earlier attempts are ignored.</summary>
    public int Attempt { get; set; }
    public Ticket Ticket { get; set; }
    public long Record { get; set; }
    public long Deadline { get; set; } = Instant.Never;
    public Lead? Lead { get; set; }

    /// <summary>The client's request, at the coordinator.</summary>
    public long? Proposal { get; set; }

    /// <summary>Whether the resource is read-only. The participant still votes Yes, because it takes part in the later phases.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>Whether the participant restarted in doubt. It is passive until it learns the outcome or all others restart.</summary>
    public bool Restarted { get; set; }

    /// <summary>The other participants that reported restarting in doubt.</summary>
    public ReplicaId[] AlsoRestarted { get; set; } = [];

    /// <summary>The participants that may not know the outcome yet. It is kept until they acknowledge it.</summary>
    public ReplicaId[] Unacknowledged { get; set; } = [];

    /// <summary>Whether the resource has applied the outcome.</summary>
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
    public ThreePhaseState() { }

    private ThreePhaseState(ThreePhaseState other)
        : base(other)
    {
        foreach (var (id, t) in other.Sites)
            Sites.Add(id, t.Copy());
    }

    public SortedDictionary<TransactionId, Site> Sites { get; } = [];

    public ThreePhaseState Copy() => new(this);
}
