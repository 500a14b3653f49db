namespace Quorate.Simulation.Explore;

/// <summary>
/// The bounds of an exploration. Within them, the explorer tries every order of deliveries, losses (undelivered messages), disk
/// completions, crashes and timers.
/// </summary>
public sealed record ExploreBounds
{
    /// <summary>The protocols whose cores can be explored.</summary>
    public static IReadOnlyList<string> Protocols => ExploredProtocol.Names;

    /// <summary>Whose core: one of <see cref="Protocols"/>.</summary>
    public string Protocol { get; init; } = "raft";

    /// <summary>Voters; 1 to 5.</summary>
    public int Members { get; init; } = 3;

    /// <summary>Commands that are proposed in all; of CASPaxos writes of one register, each at any member, each its client's next or the last client's asking again.</summary>
    public int Proposals { get; init; } = 1;

    /// <summary>Crashes in all, each followed by a start; of the writes under way any first part survives.</summary>
    public int Crashes { get; init; }

    /// <summary>Time-outs in all: elections, of a leader its check of the quorum and the end of its patience with a transfer; of CASPaxos a member's next deadline.</summary>
    public int Timeouts { get; init; } = 2;

    /// <summary>Beats of leaders in all.</summary>
    public int Beats { get; init; }

    /// <summary>Deliveries in all that leave their message on its way, so that it comes again.</summary>
    public int Doubles { get; init; }

    /// <summary>Snapshots begun in all; each is stored at any later moment, or lost by a crash.</summary>
    public int Snapshots { get; init; }

    /// <summary>Linearizable reads in all, at any member.</summary>
    public int Reads { get; init; }

    /// <summary>Changes of the membership in all: a voter is removed, a further member is added as a learner, a learner is promoted. With any, one more member stands by. Of CASPaxos: any member is asked to remove one or to add who stands by.</summary>
    public int Changes { get; init; }

    /// <summary>Transfers of leadership in all.</summary>
    public int Transfers { get; init; }

    /// <summary>Resets of a link in all, each seen by one end.</summary>
    public int Resets { get; init; }

    /// <summary>Begins where member 1 leads its first term, and everybody knows that it is open. Of PBFT: in the view before that of the member that lies.</summary>
    public bool Led { get; init; }

    /// <summary>Steps from the begin.</summary>
    public int Depth { get; init; } = 100;

    /// <summary>Stops when so many states are known.</summary>
    public long States { get; init; } = long.MaxValue;

    /// <summary>What is left out because something else shows the same.</summary>
    internal Reductions Reductions { get; init; } = Reductions.All;

    /// <summary>What is bounded here and never happens with this protocol; null for nothing.</summary>
    public string? Meaningless => Protocol is not ("caspaxos" or "pbft" or "primary-backup" or "2pc" or "3pc") ? null : this switch
    {
        { Protocol: "primary-backup" } => Changes > 0 ? "changes" : Resets > 0 ? "resets" : null,
        { Protocol: "pbft", Led: true, Members: > 3 } => (this with { Led = false }).Meaningless,
        { Protocol: "2pc" or "3pc", Reads: > 0 } => "reads",
        { Protocol: "2pc" or "3pc", Changes: > 0 } => "changes",
        { Protocol: "pbft", Reads: > 0 } => "reads",
        { Protocol: "pbft", Changes: > 0 } => "changes",
        { Beats: > 0 } => "beats",
        { Snapshots: > 0 } => "snapshots",
        { Transfers: > 0 } => "transfers",
        { Resets: > 0 } => "resets",
        { Led: true } => "led",
        _ => null,
    };

    /// <summary>The largest number of anything that is bounded in all.</summary>
    public const int Most = StepBudget.Max;
}

/// <summary>The partial-order reductions with which the explorer skips equivalent executions (docs/simulator.md).</summary>
[Flags]
internal enum Reductions
{
    None = 0,

    /// <summary>Of two neighbouring steps of different members that commute only one order is taken. Every state is still reached, by as few steps.</summary>
    Order = 1,

    /// <summary>A step that changes nothing is not taken: what lacks only the message is covered by what still has it on its way, for no message need ever be delivered.</summary>
    Losses = 2,

    All = Order | Losses,
}
