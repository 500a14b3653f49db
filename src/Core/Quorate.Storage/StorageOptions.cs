namespace Quorate.Storage;

/// <summary>Specifies which failures the stored data survives (storage.md §5).</summary>
internal enum StorageLevel : byte
{
    /// <summary>Data is kept only in memory, and every start uses a new directory id.</summary>
    Memory = 1,

    /// <summary>Written to the page cache and not synced: survives the process, not the machine.</summary>
    Mapped = 2,

    /// <summary>Data is synced to disk before it counts as durable.</summary>
    Disk = 3,
}

/// <summary>The options of a <see cref="MemberStore"/>.</summary>
internal sealed record StorageOptions
{
    /// <summary>The segment size of a directory that an embedded member has created (storage.md §3.5). It must never change.</summary>
    public const int SmallSegmentBytes = 18 * 1024 * 1024;

    public required string DataDirectory { get; init; }
    public required ReplicaId Self { get; init; }
    public StorageLevel Level { get; init; } = StorageLevel.Disk;

    /// <summary>Bytes of a segment; at least four times the largest entry's batch and an opening (storage.md §1.1).</summary>
    public int SegmentBytes { get; init; } = Limits.SegmentBytes;

    /// <summary>
    /// Gets the most spare segments that are kept for reuse. A snapshot frees more segments at once if they are small, and each one that is
    /// deleted must be filled with zeros again.
    /// </summary>
    public int MaxSpares => SegmentBytes == SmallSegmentBytes ? 10 : 4;

    /// <summary>Gets the maximum size of a batch (§1.2).</summary>
    public int MaxBatchBytes => SegmentBytes / 4;

    /// <summary>Bytes of log since the last snapshot that make the next one due, unless the state is larger (§3.2).</summary>
    public long SnapshotDueBytes { get; init; } = Limits.SnapshotDueBytes;

    public int MaxEntryBytes { get; init; } = Limits.MaxEntryBytes;

    /// <summary>
    /// Gets whether each log entry is a separate vote, as in Multi-Paxos. Entries after a snapshot that contradicts the log are then kept;
    /// otherwise, as in Raft, they are discarded.
    /// </summary>
    public bool EntriesAreVotes { get; init; }

    /// <summary>Gets the minimum segment size for one partition with the specified maximum entry size.</summary>
    public static long MinSegmentBytes(int maxEntryBytes) => Journal.MinSegmentBytes(maxEntryBytes, 1);

    /// <summary>Bytes of the newest batches that stay in memory; older entries are read from their segments.</summary>
    public long RecentBytes { get; init; } = 32L * 1024 * 1024;

    /// <summary>Gets the limit with which that cache starts. It grows to <see cref="RecentBytes"/> as reads miss it (§3.4).</summary>
    public long InitialRecentBytes { get; init; } = long.MaxValue;

    /// <summary>Gets the bytes that all logs together may take at level memory, in addition to the size of their states (§3.4).</summary>
    public long MemoryLogBytes { get; init; } = long.MaxValue / 8;

    /// <summary>Gets the number of entries that all logs together may have. Each needs heap, above all during recovery (§3.4).</summary>
    public long MaxEntries { get; init; } = long.MaxValue / 8;

    /// <summary>Gets the bytes that one read of old entries may take ahead of the entry that is needed.</summary>
    public int ReadAheadBytes { get; init; } = 1024 * 1024;

    /// <summary>Gets the rate limit of snapshot writes, which keeps journal syncs on the same disk short (§4.2).</summary>
    public long SnapshotBytesPerSecond { get; init; } = 400L * 1024 * 1024;

    /// <summary>
    /// Gets the function that decides whether a member may rejoin under a new directory id after a loss of unknown content (§2.1). By
    /// default it may if the other voters are a majority in every partition's last known configuration.
    /// </summary>
    public Func<LostJournal, bool>? MayResetDirectory { get; init; }

    /// <summary>
    /// Gets whether the store holds data that no peer can repair, such as a register's promises and votes. Any damage is then treated as a
    /// loss of unknown content (§2.1).
    /// </summary>
    public bool HasUnreplicatedRecords { get; init; }

    /// <summary>
    /// Gets whether the identity was created by <see cref="MemberStore.Prepare"/> and is known to the other members. A data directory
    /// without an identity has then lost its promises, and is refused.
    /// </summary>
    public bool Prepared { get; init; }

    /// <summary>
    /// Gets the directory id and run of a memory or mapped companion store, which derive from those of the main store (partitions.md §4.6).
    /// If null, they are generated.
    /// </summary>
    public (ulong Directory, ulong Run)? DerivedIdentity { get; init; }

    /// <summary>Gets the nonce that identifies this process in <see cref="RecentStarts"/>, or 0 if no peer will see this start.</summary>
    public ulong ProcessNonce { get; init; }

    /// <summary>
    /// Gets the function that decides whether this member is the only voter of a damaged partition, and must stop before writing anything
    /// (§2.4). By default it is not.
    /// </summary>
    public Func<LostJournal, bool>? IsSoleVoter { get; init; }

    /// <summary>Gets the function that decides whether a log with only a promise must have a snapshot (§4.5). By default it need not.</summary>
    public Func<IdentityFile, ReplicaAssignment?, Promise, bool>? ExpectsSnapshot { get; init; }

    /// <summary>Gets whether this is the first start after a restore. A lost companion store is then refused, because no peer has its data.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Gets whether a journal that lacks its last batches is only a warning, because a recovery gives up later writes anyway.</summary>
    public bool AcceptsOlderJournal { get; init; }
}

/// <summary>
/// The exception that is thrown when the data directory cannot be used. Nothing was changed. The command prints the one-line message and
/// exits with code 2.
/// </summary>
#pragma warning disable CA1710 // an expected outcome of starting, reported to the operator
internal sealed class StorageRefusal(string message) : Exception(message)
{
    /// <summary>The remedy for a file without which the store cannot tell whether other members have its data.</summary>
    public const string RestoreOrMoveAway =
        "Restore that file. Otherwise, move the data directory away and keep it, because it may be the only copy. The member then copies "
        + "the data from the other members, if they have a quorum. If they have none, restore a backup";
}
#pragma warning restore CA1710

/// <summary>Describes durable data that can no longer be read intact (storage.md §2.1).</summary>
/// <param name="File">The full path of the file.</param>
/// <param name="Offset">The byte offset of the damaged batch or block.</param>
/// <param name="Partition">The affected partition, or -1 if unknown.</param>
/// <param name="First">The first damaged index, or 0 if unknown.</param>
/// <param name="Last">The last damaged index, or 0 if unknown.</param>
/// <param name="Description">A one-line description.</param>
internal sealed record StorageDamage(string File, long Offset, int Partition, long First, long Last, string Description)
{
    public override string ToString() => $"{Description} (file {File}, offset {Offset})";
}

/// <summary>
/// Describes a damaged journal for <see cref="StorageOptions.MayResetDirectory"/> and <see cref="StorageOptions.IsSoleVoter"/>.
/// </summary>
/// <param name="Damage">The damage, by file and offset.</param>
/// <param name="Configurations">The last readable configuration of each partition.</param>
/// <param name="Identity">The identity, which holds the bootstrap state.</param>
internal sealed record LostJournal(
    IReadOnlyList<StorageDamage> Damage,
    IReadOnlyList<(int Partition, ClusterConfiguration Configuration)> Configurations,
    IdentityFile Identity
);
