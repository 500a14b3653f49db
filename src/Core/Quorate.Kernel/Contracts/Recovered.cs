namespace Quorate.Kernel;

/// <summary>
/// A replica's durable voting state, always written as one record (raft.md, bug 15): the term, ballot or epoch below which it promises
/// nothing more, the member that it voted for (or 0) with that member's directory id, and a protocol-specific value.
/// </summary>
internal readonly record struct Promise(ulong Term, ulong Vote, ulong VoteDirectory, ulong Extra = 0);

/// <summary>An entry whose bytes were lost but whose header survived (storage.md §2.4).</summary>
internal readonly record struct DamagedEntry(ulong Term, long Index);

/// <summary>A configuration and its log index.</summary>
internal sealed record ConfigurationAt(long Index, ClusterConfiguration Configuration);

/// <summary>The durable state with which a protocol core starts (storage.md §2).</summary>
internal sealed record Recovered
{
    public required ReplicaId Self { get; init; }
    public required ulong Directory { get; init; }

    /// <summary>Gets the number of this start (storage.md §6, DESIGN §3).</summary>
    public ulong Run { get; init; }

    /// <summary>Seeds the core's own generator.</summary>
    public ulong Seed { get; init; }

    public Promise Promise { get; init; }

    public LogMap Log { get; init; } = new();

    /// <summary>Gets the configurations in the snapshot and the log, by index. The last is in effect; bootstrap has index 0.</summary>
    public IReadOnlyList<ConfigurationAt> Configurations { get; init; } = [];

    /// <summary>Gets the mark: the damaged entries that are not repaired yet (storage.md §2.4). It is empty in a healthy replica.</summary>
    public IReadOnlyList<DamagedEntry> Mark { get; init; } = [];

    /// <summary>
    /// Gets the persisted records, oldest first. For a core that stores values instead of a log (CASPaxos), these are the rows of its
    /// snapshot followed by its log entries, all of which the state has applied.
    /// </summary>
    public IReadOnlyList<Payload> Records { get; init; } = [];

    /// <summary>Gets the number of the first of <see cref="Records"/>, for a core that uses <see cref="Outbox.PersistRecord"/>.</summary>
    public long FirstRecord { get; init; } = 1;

    /// <summary>Gets whether a record is unreadable. It may have held a promise, so the replica must make no further ones.</summary>
    public bool RecordsLost { get; init; }

    /// <summary>Gets the snapshot on which the log is based, if any.</summary>
    public SnapshotIdentity Snapshot { get; init; }
}
