using Quorate.Protocols.Leading;

namespace Quorate.Protocols.MultiPaxos;

/// <summary>The timeouts and limits of a Multi-Paxos group. Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record MultiPaxosOptions : ReplicationOptions
{
    /// <summary>The minimum time without a leader before a campaign. Stickiness and the leader's quorum check also use it.</summary>
    public long ElectionTimeoutMicros { get; init; } = Limits.ElectionTimeoutMicros;

    public long ElectionSpreadMicros { get; init; } = Limits.ElectionSpreadMicros;

    /// <summary>
    /// After the leader's link is reset, a pre-prepare starts after (1 + rank) times this delay, to avoid competing candidates.
    /// </summary>
    public long HintStaggerMicros { get; init; } = 3_000;

    /// <summary>
    /// Rotates the ranks. It differs between partitions, so that a failed member's leaderships are spread over the others.
    /// </summary>
    public int Rotation { get; init; }

    /// <summary>The range of the random backoff after the first failed ballot, followed by its maximum (paxos.md §4.8).</summary>
    public long BackoffMinMicros { get; init; } = Limits.BallotBackoffMinMicros;
    public long BackoffMaxMicros { get; init; } = Limits.BallotBackoffMaxMicros;

    /// <summary>
    /// How long a candidate waits for requested values. It waits 100 times as long for a snapshot, which reports no progress.
    /// </summary>
    public long FetchMicros { get; init; } = Limits.ElectionTimeoutMicros;

    /// <summary>The maximum number of ranges per promise. The candidate requests the rest separately (paxos.md, bug 11).</summary>
    public int MaxPromiseRuns { get; init; } = Limits.MaxPromiseRuns;

    /// <summary>α: the number of open slots at which the leader stops accepting commands. One batch may exceed it.</summary>
    public int MaxOpenSlots { get; init; } = Limits.MaxOpenSlots;

    /// <summary>A learner may be promoted when it lacks at most this many payload bytes.</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// The master lease, or 0 to confirm every read with a round (paxos.md §4.6.2). For this long after each heartbeat, acceptors promise
    /// nothing to other replicas and the leader answers reads locally. A dead leader is replaced only after its lease expires. Values above
    /// half the election timeout bring no benefit.
    /// </summary>
    public long LeaseMicros { get; init; }

    /// <summary>
    /// The maximum drift of any member's clock during a lease, in parts per million. A worse clock can cause stale reads.
    /// </summary>
    public long ClockDriftPpm { get; init; } = 10_000;
}
