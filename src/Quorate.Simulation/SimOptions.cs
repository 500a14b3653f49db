using Quorate.Simulation.Coverage;
using Quorate.Simulation.Faults;

namespace Quorate.Simulation;

/// <summary>The kinds of simulation.</summary>
public enum WorldKind
{
    /// <summary>The real core and the real storage under a small host, over a network that loses, doubles and reorders single messages.</summary>
    Core,

    /// <summary>A core world for long runs: 100 operations a second in all, few faults.</summary>
    Calm,

    /// <summary>A core world with hundreds of clients and large batches, few faults.</summary>
    Busy,

    /// <summary>Whole members: host, sessions, tree and face over byte streams, and ZooKeeper clients.</summary>
    Served,

    /// <summary>The same with clients of typed primitives, which run the core of Quorate.Client, beside ZooKeeper's.</summary>
    Typed,

    /// <summary>The same with other callers in those clients: of queues, logs, topics, barriers, countdowns and transactions.</summary>
    Queues,

    /// <summary>
    /// The typed world, whose clients are in the partition of a group; another group of three partitions stands beside it.
    /// </summary>
    Groups,

    /// <summary>The typed world. Its members and clients watch who is there, and hear lies about that all the time.</summary>
    Rumours,

    /// <summary>CASPaxos, the real core and the real storage under a small host, over the same network as <see cref="Core"/>.</summary>
    Cas,

    /// <summary>PBFT, the real core and the real storage under a small host, with members and clients that lie.</summary>
    Pbft,

    /// <summary>The failure detector of members and clients, 2 to 200 of them.</summary>
    Swim,

    /// <summary>Two-phase and three-phase commit beside resources; which of them, <see cref="SimOptions.Protocol"/> says.</summary>
    Commit,

    /// <summary>Data that every member changes at once, and that become the same everywhere.</summary>
    Convergent,

    /// <summary>Members that publish to each other over broadcast trees.</summary>
    Tree,
}

/// <summary>The options of a run. Together with the seed, they determine it completely.</summary>
internal sealed record SimOptions
{
    public WorldKind World { get; init; } = WorldKind.Core;

    /// <summary>Whose core stands in a core world, and under the served one.</summary>
    public string Protocol { get; init; } = "raft";

    /// <summary>Simulated microseconds of faults; healing comes on top.</summary>
    public long FaultMicros { get; init; } = 3_000_000;

    /// <summary>Members of a core world; 0: as the seed draws.</summary>
    public int Members { get; init; }

    /// <summary>Simulated microseconds within which everything outstanding must complete once a quorum is healed.</summary>
    public long HealMicros { get; init; } = 20_000_000;

    /// <summary>Takes one line an event; null: none are made. Does not change what happens.</summary>
    public Action<string>? Line { get; init; }

    /// <summary>What is done in the place of what the seed would draw; null: everything is drawn.</summary>
    public Shrink.WorldScript? Script { get; init; }

    /// <summary>Takes down what is drawn. Does not change what happens.</summary>
    public Shrink.WorldRecord? Record { get; init; }

    /// <summary>Takes down what a picture shows. Does not change what happens.</summary>
    public Picture.Story? Story { get; init; }

#if MUTANTS
    /// <summary>The bug that is planted.</summary>
    public Mutant Mutant { get; init; }
#endif
}

/// <summary>The result of a run.</summary>
/// <param name="Seed">Its seed.</param>
/// <param name="Hash">The trace's hash: the same seed and options give the same one.</param>
/// <param name="Broken">The broken promise's name, or null.</param>
/// <param name="Detail">What was seen.</param>
/// <param name="SimulatedMicros">World time at its end.</param>
/// <param name="Steps">Events.</param>
/// <param name="Operations">Operations of clients that were checked.</param>
/// <param name="Undecided">Histories that the linearizability search gave up on.</param>
/// <param name="Faults">Faults that struck, of the kinds that FaultTally.IsInTotal counts.</param>
/// <param name="FaultsByKind">All of them, by kind and by what went on.</param>
internal sealed record SimOutcome(ulong Seed, ulong Hash, string? Broken, string Detail, long SimulatedMicros, long Steps, long Operations, int Undecided, long Faults, FaultTally FaultsByKind)
{
    /// <summary>What clients of typed primitives met with; null where there are none.</summary>
    public Typed.LockSights? Locks { get; init; }

    /// <summary>What users of maps and counters saw; null where there are none.</summary>
    public Typed.DataSights? Data { get; init; }

    /// <summary>What users of queues and the like saw; null where there are none.</summary>
    public Typed.Queues.WorkSights? Work { get; init; }

    /// <summary>Gets the drawn limits that were reached.</summary>
    public SmallLimits.LimitKinds Reached { get; init; }

    /// <summary>Which messages came to whom in which roles; null where nobody looked.</summary>
    public Sightings? Seen { get; init; }

#if MUTANTS
    /// <summary>The numbered rules that were reached (<see cref="Rule"/>), a bit each.</summary>
    public IReadOnlyList<ulong> Rules { get; init; } = [];
#endif
}
