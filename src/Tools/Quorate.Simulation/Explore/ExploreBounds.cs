namespace Quorate.Simulation.Explore;

/// <summary>
/// The bounds of an exploration. Within them, the explorer tries every order of deliveries, losses (undelivered messages), disk
/// completions, crashes and timers.
/// </summary>
public sealed record ExploreBounds
{
    /// <summary>The protocols whose cores can be explored.</summary>
    public static IReadOnlyList<string> Protocols => ExploredProtocol.Names;

    /// <summary>The protocol to explore, one of <see cref="Protocols"/>.</summary>
    public string Protocol { get; init; } = "raft";

    /// <summary>The number of voters, from 1 to 5.</summary>
    public int Members { get; init; } = 3;

    /// <summary>The total number of commands. For CASPaxos, each is a new or retried write of one register at any member.</summary>
    public int Proposals { get; init; } = 1;

    /// <summary>The total number of crashes, each followed by a restart. Any prefix of the pending writes may survive.</summary>
    public int Crashes { get; init; }

    /// <summary>The total number of election, quorum check and transfer timeouts. For CASPaxos, any deadline of a member counts.</summary>
    public int Timeouts { get; init; } = 2;

    /// <summary>The total number of leader heartbeats.</summary>
    public int Beats { get; init; }

    /// <summary>The total number of duplicated deliveries.</summary>
    public int Doubles { get; init; }

    /// <summary>The total number of snapshots. Each is stored at any later point, or lost in a crash.</summary>
    public int Snapshots { get; init; }

    /// <summary>The total number of linearizable reads, at any member.</summary>
    public int Reads { get; init; }

    /// <summary>
    /// The total number of membership changes: removing a voter, adding a learner or promoting one. If it is not 0, one more member stands
    /// by. For CASPaxos, any member can be asked to add or remove a member.
    /// </summary>
    public int Changes { get; init; }

    /// <summary>The total number of leadership transfers.</summary>
    public int Transfers { get; init; }

    /// <summary>The total number of link resets, each seen by one end.</summary>
    public int Resets { get; init; }

    /// <summary>
    /// Whether the search starts with member 1 as the established leader. For PBFT, it starts one view before the Byzantine member's.
    /// </summary>
    public bool Led { get; init; }

    /// <summary>The maximum number of steps from the initial state.</summary>
    public int Depth { get; init; } = 100;

    /// <summary>The number of distinct states at which the search stops.</summary>
    public long States { get; init; } = long.MaxValue;

    internal Reductions Reductions { get; init; } = Reductions.All;

    /// <summary>The name of a bound that is set but does not apply to the protocol, or null if there is none.</summary>
    public string? Meaningless =>
        Protocol is not ("caspaxos" or "pbft" or "primary-backup" or "2pc" or "3pc")
            ? null
            : this switch
            {
                { Protocol: "primary-backup" } => Changes > 0 ? "changes"
                : Resets > 0 ? "resets"
                : null,
                { Protocol: "pbft", Led: true, Members: > 3 } => (this with { Led = false }).Meaningless,
                { Protocol: "pbft" or "2pc" or "3pc", Reads: > 0 } => "reads",
                { Protocol: "pbft" or "2pc" or "3pc", Changes: > 0 } => "changes",
                { Beats: > 0 } => "beats",
                { Snapshots: > 0 } => "snapshots",
                { Transfers: > 0 } => "transfers",
                { Resets: > 0 } => "resets",
                { Led: true } => "led",
                _ => null,
            };

    /// <summary>The maximum value of each total.</summary>
    public const int Most = StepBudget.Max;
}

/// <summary>The partial-order reductions with which the explorer skips equivalent executions (docs/internals/simulator.md).</summary>
[Flags]
internal enum Reductions
{
    None = 0,

    /// <summary>Takes commuting steps of different members in only one order. Every state is still reached at the same depth.</summary>
    Order = 1,

    /// <summary>
    /// Skips deliveries that change nothing. The state with the message still in flight covers them, since it may be lost.
    /// </summary>
    Losses = 2,

    All = Order | Losses,
}
