namespace Quorate.Protocols.AtomicCommit;

/// <summary>A deadline for the coordinator or participant side of a transaction.</summary>
internal readonly record struct Due(long Micros, bool Coordinates, TransactionId Id) : IComparable<Due>
{
    public int CompareTo(Due other)
    {
        int order = Micros.CompareTo(other.Micros);
        if (order == 0)
            order = Coordinates.CompareTo(other.Coordinates);
        return order == 0 ? Id.CompareTo(other.Id) : order;
    }
}

/// <summary>A message that a member sent to itself, with the ticket that must be durable before delivery.</summary>
internal readonly record struct LoopbackMessage(CommitMessage Message, Ticket After);

/// <summary>The state that both commit cores keep in addition to their transactions.</summary>
internal abstract class CommitState
{
    protected CommitState() { }

    protected CommitState(CommitState other)
    {
        Self = other.Self;
        Run = other.Run;
        Configuration = other.Configuration;
        Durable = other.Durable;
        Deciding = new(other.Deciding);
        Timers = new(other.Timers);
        Loopback = [.. other.Loopback];
        Records = other.Records.Copy();
    }

    public ReplicaId Self { get; set; }
    public ulong Run { get; set; }
    public ClusterConfiguration Configuration { get; set; } = ClusterConfiguration.None;
    public Ticket Durable { get; set; }

    /// <summary>The transactions whose outcome is being persisted, in ticket order.</summary>
    public Queue<TransactionId> Deciding { get; } = new();

    public SortedSet<Due> Timers { get; } = [];
    public List<LoopbackMessage> Loopback { get; } = [];
    public RecordTracker Records { get; } = new();
}
