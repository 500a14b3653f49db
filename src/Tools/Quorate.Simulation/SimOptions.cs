using Quorate.Simulation.Coverage;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation;

/// <summary>The kinds of simulation.</summary>
public enum WorldKind
{
    /// <summary>Real cores and storage on a minimal host, with a network that loses, duplicates and reorders messages.</summary>
    Core,

    /// <summary>A core simulation for long runs, with 100 operations per second in total and few faults.</summary>
    Calm,

    /// <summary>A core simulation with hundreds of clients, large batches and few faults.</summary>
    Busy,

    /// <summary>Complete members (host, sessions, tree and frontend) and ZooKeeper clients, connected by byte streams.</summary>
    Served,

    /// <summary><see cref="Served"/>, plus clients of typed primitives that run the core of Quorate.Client.</summary>
    Typed,

    /// <summary><see cref="Typed"/>, with callers that use queues, logs, topics, barriers, countdowns and transactions.</summary>
    Queues,

    /// <summary><see cref="Typed"/>, with the clients in a group's partition and with other groups on the same members.</summary>
    Groups,

    /// <summary><see cref="Typed"/>, plus presence tracking and a constant stream of false presence updates.</summary>
    Rumours,

    /// <summary>CASPaxos with real cores and storage, on the same network as <see cref="Core"/>.</summary>
    Cas,

    /// <summary>PBFT with real cores and storage, and Byzantine members and clients.</summary>
    Pbft,

    /// <summary>The SWIM failure detector, with 2 to 200 members and clients.</summary>
    Swim,

    /// <summary>Two-phase or three-phase commit, as selected by <see cref="SimOptions.Protocol"/>.</summary>
    Commit,

    /// <summary>Gossip data that all members change concurrently and that must converge.</summary>
    Convergent,

    /// <summary>Members that publish to each other over broadcast trees.</summary>
    Tree,

    /// <summary><see cref="Served"/>, plus clients of groups that are partitioned by key.</summary>
    Keys,

    /// <summary>Complete members of a cluster that grows to many members and partitions, rebalances and shrinks.</summary>
    Scale,

    /// <summary><see cref="Typed"/>, plus administrators that break locks and end sessions.</summary>
    Revocations,

    /// <summary>Identical instances that form a cluster, replace each other, and meet other clusters of their name.</summary>
    Joining,

    /// <summary>The instances of <see cref="Joining"/> under single actions, with draining applications and final backups.</summary>
    Fleet,
}

/// <summary>The options of a run. Together with the seed, they determine it completely.</summary>
internal sealed record SimOptions
{
    public WorldKind World { get; init; } = WorldKind.Core;

    /// <summary>The replication protocol under test.</summary>
    public string Protocol { get; init; } = "raft";

    /// <summary>The length of the fault phase in simulated microseconds, excluding healing.</summary>
    public long FaultMicros { get; init; } = 3_000_000;

    /// <summary>The number of members in a core simulation, or 0 to let the seed choose. A scale simulation grows to it.</summary>
    public int Members { get; init; }

    /// <summary>
    /// Whether a core simulation also varies the quorum rule, the limits and the faults (<see cref="Core.CoreVariant"/>), and checks the
    /// core's contract with its host. It applies to Raft, Multi-Paxos, ZAB and Totem, and gives each seed a different run.
    /// </summary>
    public bool Varied { get; init; }

    /// <summary>Whether a typed simulation also has <see cref="Typed.AdapterUsers"/>. It gives each seed a different run.</summary>
    public bool HasAdapters { get; init; }

    /// <summary>The number of partitions in a scale simulation.</summary>
    public int Partitions { get; init; } = Scale.ScaleWorld.DefaultPartitions;

    /// <summary>The simulated microseconds within which outstanding requests must complete after a quorum is healed.</summary>
    public long HealMicros { get; init; } = 20_000_000;

    /// <summary>Receives one trace line per event, or is null to disable them. It does not affect the run.</summary>
    public Action<string>? Line { get; init; }

    /// <summary>Overrides the seed's choice of faults and clients, or is null to let the seed choose.</summary>
    public Shrink.WorldScript? Script { get; init; }

    /// <summary>Records the faults and client turns. It does not affect the run.</summary>
    public Shrink.WorldRecord? Record { get; init; }

    /// <summary>Records the timeline. It does not affect the run.</summary>
    public Picture.RunTimeline? Timeline { get; init; }

#if MUTANTS
    /// <summary>The planted bug to enable.</summary>
    public Mutant Mutant { get; init; }
#endif

    /// <summary>Records a client's turn to send a request. Returns false if the script skips the turn.</summary>
    public bool TakeTurn(int client, int turn)
    {
        if (Script?.Asks(client, turn) == false)
            return false;
        Record?.Turn(client, turn);
        return true;
    }
}

/// <summary>The result of a run.</summary>
/// <param name="Hash">The trace hash. The same seed and options always give the same hash.</param>
/// <param name="Broken">The name of the violated invariant, or null.</param>
/// <param name="Operations">The number of client operations that were checked.</param>
/// <param name="Undecided">The number of histories for which the linearizability search exceeded its budget.</param>
/// <param name="Faults">The number of faults, of the kinds that <see cref="FaultTally.IsInTotal"/> counts.</param>
internal sealed record SimOutcome(
    ulong Seed,
    ulong Hash,
    string? Broken,
    string Detail,
    long SimulatedMicros,
    long Steps,
    long Operations,
    int Undecided,
    long Faults,
    FaultTally FaultsByKind
)
{
    /// <summary>Lock statistics, or null if the run had no typed clients.</summary>
    public Typed.LockStats? Locks { get; init; }

    /// <summary>Map and counter statistics, or null if the run had no such clients.</summary>
    public Typed.DataStats? Data { get; init; }

    /// <summary>Statistics on queues and related primitives, or null if the run had no such clients.</summary>
    public Typed.Queues.WorkStats? Work { get; init; }

    /// <summary>Gets statistics on groups that are partitioned by key, or null if the run had none.</summary>
    public Keyed.KeyStats? Keys { get; init; }

    /// <summary>Gets statistics on transactions across partitions, or null if the run had no groups.</summary>
    public Served.CommitStats? Transactions { get; init; }

    /// <summary>Gets the drawn limits that were reached.</summary>
    public SmallLimits.LimitKinds Reached { get; init; }

    /// <summary>The messages received in each role, or null if they were not recorded.</summary>
    public MessageCoverage? Seen { get; init; }

#if MUTANTS
    /// <summary>The numbered rules that were reached, with one bit per <see cref="Rule"/>.</summary>
    public IReadOnlyList<ulong> Rules { get; init; } = [];
#endif
}
