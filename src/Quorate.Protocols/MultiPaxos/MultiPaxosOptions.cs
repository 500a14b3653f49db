namespace Quorate.Protocols.MultiPaxos;

/// <summary>The timeouts and limits of a Multi-Paxos group. Shared defaults come from <see cref="Limits"/>.</summary>
internal sealed record MultiPaxosOptions
{
    public long HeartbeatMicros { get; init; } = Limits.HeartbeatMicros;

    /// <summary>The least time without a leader before anybody stands; also what stickiness and the leader's look at its quorum use.</summary>
    public long ElectionTimeoutMicros { get; init; } = Limits.ElectionTimeoutMicros;

    public long ElectionSpreadMicros { get; init; } = Limits.ElectionSpreadMicros;

    /// <summary>How long a member may serve after it sent what a proof echoes (sessions.md §6.2).</summary>
    public long ServeWithoutLeaderMicros { get; init; } = Limits.ServeWithoutLeaderMicros;

    /// <summary>How much of a gap between two inputs counts against others (DESIGN §3, Time).</summary>
    public long MaxJudgedGapMicros { get; init; } = Limits.MaxJudgedGapMicros;

    /// <summary>After a reset link to the leader: the pre-prepare starts after (1 + rank) times this, so that candidates do not meet.</summary>
    public long HintStaggerMicros { get; init; } = 3_000;

    /// <summary>Turns the ranks. The partitions of a member have different ones, so that the others share what it led.</summary>
    public int Rotation { get; init; }

    /// <summary>Width of the random wait after a first lost ballot, and of the longest (paxos.md §4.8).</summary>
    public long BackoffMinMicros { get; init; } = Limits.BallotBackoffMinMicros;
    public long BackoffMaxMicros { get; init; } = Limits.BallotBackoffMaxMicros;

    /// <summary>How long a candidate waits for values that it asked for; for a whole snapshot, of which nothing is heard before its end, a hundred times as long.</summary>
    public long FetchMicros { get; init; } = Limits.ElectionTimeoutMicros;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;
    public int MaxAppendBytes { get; init; } = Limits.MaxAppendBytes;

    /// <summary>Entries of one message: bounds one of empty entries.</summary>
    public int MaxAppendEntries { get; init; } = 16_384;

    /// <summary>Runs of one promise; what is more is asked for (paxos.md, bug 11).</summary>
    public int MaxPromiseRuns { get; init; } = Limits.MaxPromiseRuns;

    public int MaxInflightMessages { get; init; } = Limits.MaxInflightMessages;
    public long MaxInflightBytes { get; init; } = Limits.MaxInflightBytes;
    public long MaxUncommittedBytes { get; init; } = Limits.MaxUncommittedBytes;

    /// <summary>α: with so many slots proposed and not chosen a leader takes no more commands. What one batch brings may go beyond it.</summary>
    public int MaxOpenSlots { get; init; } = Limits.MaxOpenSlots;

    public long TrailingBytes { get; init; } = Limits.TrailingBytes;
    public int MaxPendingReads { get; init; } = 10_000;

    /// <summary>A learner may be promoted when it lacks at most this many payload bytes.</summary>
    public long CaughtUpBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// The master lease (paxos.md §4.6.2): for so long after each beat no acceptor promises anything to another, and the leader answers reads by itself. 0: no lease, each read is confirmed by a round.
    /// The price: a dead leader is replaced only when it ran out. At most half of the time-out of an election is of use.
    /// </summary>
    public long LeaseMicros { get; init; }

    /// <summary>Parts of a million by which any member's clock may run fast or slow while a lease counts. A clock that is worse breaks the promise that reads are fresh.</summary>
    public long ClockDriftPpm { get; init; } = 10_000;
}
