using Quorate.Http;

namespace Quorate;

/// <summary>A member's own view, taken in one turn. Numbers that only a leader knows are null elsewhere.</summary>
public sealed record MemberStatus
{
    // Null when read from the JSON of an older release.
    private readonly string? _whyNotSafeToStop, _waitingFor;
    private readonly IReadOnlyList<int>? _withoutVote;

    public required int Id { get; init; }

    /// <summary>How decisions are made.</summary>
    public string Protocol { get; init; } = "raft";

    /// <summary>How many times the group of a protocol without a leader was changed.</summary>
    public long Epoch { get; init; }

    /// <summary>What such a group does about its members now; empty when nothing.</summary>
    public string Change { get; init; } = "";

    /// <summary>How the cluster is, as this member sees it, in one sentence.</summary>
    public string Summary => ClusterSummary.Of(this).Text;

    /// <summary>ok, warning or error: what <see cref="Summary"/> asks of an operator. error: no clients are served here.</summary>
    public string Level => ClusterSummary.Of(this).Level;

    /// <summary>When this was said, by the member's clock: 2026-12-03T18:15:37Z.</summary>
    public string Time { get; init; } = "";

    /// <summary>
    /// Voters that must be there to decide anything. Null where votes are not counted by heads, or a member of the first release was asked.
    /// </summary>
    public int? VotersNeeded { get; init; }

    /// <summary>
    /// How many more voters may fail, whichever they are, while decisions go on; -1: too few are there.
    /// Null when a member of the first release was asked.
    /// </summary>
    public int? MayFail { get; init; }

    /// <summary>
    /// Gets how many members may fail now, whichever they are, while every partition of every group keeps serving. Unlike
    /// <see cref="MayFail"/>, it counts only replicas that have their data. It is -1 if something does not serve, and
    /// <see langword="null"/> for older releases, register groups and rings.
    /// </summary>
    public int? ClusterMayFail { get; init; }

    /// <summary>
    /// Gets a value indicating whether every group keeps serving and keeps its data if this member stops now. It is
    /// <see langword="null"/> for older releases, register groups and rings.
    /// </summary>
    public bool? SafeToStop { get; init; }

    /// <summary>Gets the reason why <see cref="SafeToStop"/> is false, or an empty string.</summary>
    public string WhyNotSafeToStop { get => _whyNotSafeToStop ?? ""; init => _whyNotSafeToStop = value; }

    /// <summary>Gets what this member still needs after its start before it is ready, or an empty string once it has caught up.</summary>
    public string WaitingFor { get => _waitingFor ?? ""; init => _waitingFor = value; }

    private readonly IReadOnlyList<string>? _memoryWarnings; // null in the status of an earlier release

    /// <summary>Gets one sentence for each reachable member whose memory budget is nearly or completely used up.</summary>
    public IReadOnlyList<string> MemoryWarnings { get => _memoryWarnings ?? []; init => _memoryWarnings = value; }

    /// <summary>Gets the members that came back without their data and have not regained their vote in the cluster.</summary>
    public IReadOnlyList<int> WithoutVote { get => _withoutVote ?? []; init => _withoutVote = value; }

    /// <summary>
    /// forming, standalone, leader, follower, candidate, learner or removed; peer where nobody leads, and aside while it is not in its group.
    /// </summary>
    public required string Role { get; init; }

    /// <summary>In a quorum, and caught up: clients are served.</summary>
    public required bool Serving { get; init; }

    public required ulong Term { get; init; }

    /// <summary>0: none is known.</summary>
    public required int Leader { get; init; }

    public required long Commit { get; init; }
    public required long Applied { get; init; }
    public required string Zxid { get; init; }
    public required int Sessions { get; init; }
    public required int Connections { get; init; }
    public required int Watches { get; init; }
    public required int Nodes { get; init; }
    public required long DataBytes { get; init; }
    public required string Storage { get; init; }

    /// <summary>The disk of this member is full (storage.md §3).</summary>
    public required bool LowSpace { get; init; }

    /// <summary>New writes are refused everywhere, because too many disks are full; reads, deletes and the ends of sessions go
    /// on.</summary>
    public bool WritesRefused { get; init; }

    /// <summary>Entries of its log that are damaged and not repaired yet, and the highest of them: it neither votes for shorter logs nor stands (storage.md §2.4).</summary>
    public int Damaged { get; init; }
    public long DamagedHighest { get; init; }

    /// <summary>What the protocol says of itself, in its own words: name and value.</summary>
    public IReadOnlyList<ProtocolWord> Words { get; init; } = [];

    public required string Cluster { get; init; }
    public required string Directory { get; init; }
    public required ulong Run { get; init; }
    public required string ZooKeeper { get; init; }
    public required string Peer { get; init; }
    public required double UptimeSeconds { get; init; }
    public required string Version { get; init; }
    public required IReadOnlyList<MemberView> Members { get; init; }

    /// <summary>The partition groups of the cluster, but for the one that every cluster has.</summary>
    public IReadOnlyList<GroupStatus> Groups { get; init; } = [];
}

/// <summary>A word of the protocol about itself, as text.</summary>
public sealed record ProtocolWord(string Name, string Value);

/// <summary>One line of the configuration as a member sees it.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Address">Where the others reach it.</param>
/// <param name="Voter">Counts in quorums; else a learner.</param>
/// <param name="Linked">The member that was asked has a link to it (or is it).</param>
/// <param name="Applied">What it last said that it has applied; null when it has said nothing yet.</param>
/// <param name="Http">Where its operators ask it; empty when nowhere or not known yet.</param>
public sealed record MemberView(int Id, string Address, bool Voter, bool Linked, long? Applied, string Http)
{
    /// <summary>Why there is no link to it: connection refused, no such host. Empty when there is one, or that is not known.</summary>
    public string Why { get; init; } = "";

    /// <summary>Since when there is no link to it: 2026-12-03T18:15:37Z. Empty when there is one, or that is not known.</summary>
    public string Since { get; init; } = "";

    /// <summary>What its operator says of it: rack=r3,zone=a. Empty when nothing, or it was not heard yet.</summary>
    public string Labels { get; init; } = "";

    /// <summary>Committed entries that it has not applied.</summary>
    public long? Behind { get; init; }

    /// <summary>It has not applied what was committed a second ago.</summary>
    public bool? Lags { get; init; }

    /// <summary>Its disk is full, as it said last.</summary>
    public bool LowSpace { get; init; }

    /// <summary>Room on the disk of its data directory.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>The size of that disk.</summary>
    public long? DiskBytes { get; init; }

    public long? RequestsPerSecond { get; init; }

    /// <summary>Connections of clients to it.</summary>
    public int? Connections { get; init; }
}
