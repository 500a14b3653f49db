namespace Quorate.Hosting;

/// <summary>What a member that keeps ZooKeeper's tree lets everybody see without asking.</summary>
internal sealed record MemberFigures : LoopFigures
{
    public static MemberFigures Nothing { get; } = new();

    public bool Formed { get; init; }

    /// <summary>The disk of this member is full.</summary>
    public bool LowSpace { get; init; }

    /// <summary>Too many disks are, or the memory of a member is: new writes are refused.</summary>
    public bool WritesRefused { get; init; }

    public MemoryFigures Memory { get; init; }

    /// <summary>New sessions can be opened.</summary>
    public bool TakesClients { get; init; }
    public int Damaged { get; init; }
    public long DamagedHighest { get; init; }

    /// <summary>Damaged entries that left the mark since the start.</summary>
    public long Mended { get; init; }
    public int Role { get; init; }
    public ulong Term { get; init; }
    public int Leader { get; init; }
    public long Commit { get; init; }
    public long Applied { get; init; }
    public long AppliedBytes { get; init; }
    public long Elections { get; init; }
    public int Sessions { get; init; }
    public int Connections { get; init; }
    public int Watches { get; init; }
    public int Nodes { get; init; }
    public long DataBytes { get; init; }
    public long Received { get; init; }
    public long Sent { get; init; }
    public long Rejected { get; init; }
    public long WindowBytes { get; init; }

    /// <summary>Frames sent to peers, and batches written to the journal: each is one sync where the level says disk.</summary>
    public long Frames { get; init; }

    /// <summary>Sent to say who is there.</summary>
    public long PeerBytes { get; init; }
    public long Messages { get; init; }
    public long MessagesLost { get; init; }

    /// <summary>Links that were refused here, or closed because a seal did not hold.</summary>
    public long Refusals { get; init; }
    public long Batches { get; init; }

    /// <summary>What the core says of itself, in its protocol's words.</summary>
    public IReadOnlyList<CoreWord> Words { get; init; } = [];

    /// <summary>Partitions of groups that are held here; once a second.</summary>
    public IReadOnlyList<PartitionFigures> Partitions { get; init; } = [];

    /// <summary>Gets the number of groups whose status shows trouble; updated once a second.</summary>
    public int TroubledGroups { get; init; }
    public int MovingPartitions { get; init; }

    /// <summary>Gets how many members may fail while everything keeps serving; updated once a second.</summary>
    public int ClusterMayFail { get; init; } = -1;
    public bool SafeToStop { get; init; }
    public long EmptiedPartitions { get; init; }

    public long RecordedBytes { get; init; }
    public long RecordGaps { get; init; }
    public long RecordOpeningMicros { get; init; }
}
