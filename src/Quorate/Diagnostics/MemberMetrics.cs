namespace Quorate.Hosting;

/// <summary>The metrics snapshot of a member that serves ZooKeeper and typed clients.</summary>
internal sealed record MemberMetrics : LoopMetrics
{
    public static MemberMetrics Empty { get; } = new();

    public bool Formed { get; init; }

    /// <summary>Whether this member's disk is full.</summary>
    public bool LowSpace { get; init; }

    /// <summary>Whether writes are rejected because too many disks are full, or a member's memory is.</summary>
    public bool WritesRefused { get; init; }

    public MemoryMetrics Memory { get; init; }

    public ClockMetrics Clocks { get; init; }

    /// <summary>Whether new sessions can be opened.</summary>
    public bool AcceptsClients { get; init; }
    public int HistoryConflicts { get; init; }

    /// <summary>Gets a value indicating whether the member is a duplicate, or ignores a peer that runs on an older copy.</summary>
    public bool KnowsOlderCopy { get; init; }
    public int StoppedByConflicts { get; init; }
    public int Damaged { get; init; }
    public long DamagedHighest { get; init; }

    /// <summary>The number of damaged entries that were repaired or discarded since startup.</summary>
    public long Repaired { get; init; }
    public int Role { get; init; }
    public ulong Term { get; init; }
    public int Leader { get; init; }
    public long Commit { get; init; }
    public long Applied { get; init; }
    public IReadOnlyList<MemberLag> Lags { get; init; } = [];
    public long AppliedBytes { get; init; }
    public long Elections { get; init; }

    /// <summary>Gets how often this member has found a new leader, and how long it had none.</summary>
    public (long Count, long Micros) ElectionTime { get; init; }

    /// <summary>Gets how often, and for how long, the default group has written or received a snapshot.</summary>
    public (long Count, long Micros) SnapshotTime { get; init; }
    public int Sessions { get; init; }
    public int Connections { get; init; }
    public int Watches { get; init; }
    public int Nodes { get; init; }
    public long DataBytes { get; init; }
    public long Received { get; init; }
    public long Sent { get; init; }
    public long Rejected { get; init; }
    public long WindowBytes { get; init; }

    /// <summary>The number of frames sent to peers.</summary>
    public long Frames { get; init; }

    /// <summary>The bytes sent for membership and failure detection.</summary>
    public long PeerBytes { get; init; }
    public long Messages { get; init; }
    public long MessagesLost { get; init; }

    /// <summary>The number of peer connections that were refused, or closed because authentication failed.</summary>
    public long Refusals { get; init; }
    public long Batches { get; init; }

    /// <summary>The protocol-specific status values.</summary>
    public IReadOnlyList<CoreMetric> ProtocolValues { get; init; } = [];

    /// <summary>The partitions that have a replica at this member; updated once per second.</summary>
    public IReadOnlyList<PartitionMetrics> Partitions { get; init; } = [];

    public IReadOnlyList<LockMetrics> Locks { get; init; } = [];

    /// <summary>Gets all groups, including the default group; updated once per second.</summary>
    public IReadOnlyList<GroupUsage> Groups { get; init; } = [];
    public SnapshotMetrics Snapshots { get; init; }
    public long GossipReceivedBytes { get; init; }
    public long GossipQueuedBytes { get; init; }

    /// <summary>Gets the number of groups whose status shows trouble; updated once a second.</summary>
    public int TroubledGroups { get; init; }
    public int MovingPartitions { get; init; }

    /// <summary>Gets how many members may fail while everything keeps serving; updated once a second.</summary>
    public int ClusterMayFail { get; init; } = -1;
    public bool SafeToStop { get; init; }

    /// <summary>Gets the number of voters that the autopilot maintains, or 0 if there is none.</summary>
    public int VoterTarget { get; init; }

    /// <summary>Gets the cluster id, or 0 before the cluster has formed.</summary>
    public ulong ClusterId { get; init; }

    /// <summary>Gets whether members of another cluster answer in the member list.</summary>
    public bool HasClusterConflict { get; init; }
    public long EmptiedPartitions { get; init; }

    public long UptimeMicros { get; init; }
    public long RecordedBytes { get; init; }
    public long RecordGaps { get; init; }
    public long RecordOpeningMicros { get; init; }
}
