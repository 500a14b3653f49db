using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Text.Json.Serialization;
using Quorate.Hosting;
using Quorate.Http;

namespace Quorate;

/// <summary>
/// A consistent snapshot of one member's view of itself and its cluster. Values that this member does not know are <see langword="null"/>.
/// </summary>
public sealed record MemberStatus
{
    // Null when read from the JSON of an older release.
    private readonly string? _whyNotSafeToStop;
    private readonly string? _waitingFor;
    private readonly string? _quorumLoss;
    private readonly string? _clusterConflict;
    private readonly IReadOnlyList<string>? _membershipWarnings;
    private readonly IReadOnlyList<int>? _withoutVote;
    private readonly IReadOnlyList<string>? _historyConflicts;

    /// <summary>Gets the member's ID.</summary>
    public required int Id { get; init; }

    /// <summary>Gets the name of the replication protocol.</summary>
    public string Protocol { get; init; } = "raft";

    /// <summary>Gets the number of membership changes so far. It applies only to the protocol <c>caspaxos</c>.</summary>
    public long Epoch { get; init; }

    /// <summary>
    /// Gets a description of the membership change in progress, or an empty string. It applies only to the protocol <c>caspaxos</c>.
    /// </summary>
    public string Change { get; init; } = "";

    /// <summary>Gets a one-sentence summary of the cluster's health, as this member sees it.</summary>
    public string Summary => ClusterSummary.Of(this).Text;

    /// <summary>Gets the severity of <see cref="Summary"/>: <c>ok</c>, <c>warning</c> or <c>error</c>.</summary>
    /// <remarks>The severity is <c>error</c> if this member cannot serve clients.</remarks>
    [AllowedValues(ClusterSummary.Ok, ClusterSummary.Warning, ClusterSummary.Error)]
    public string Level => ClusterSummary.Of(this).Level;

    /// <summary>Gets the time of the snapshot by the member's clock, such as 2026-12-03T18:15:37Z.</summary>
    public string Time { get; init; } = "";

    /// <summary>Gets the number of voters that a quorum needs.</summary>
    /// <remarks>
    /// The value is <see langword="null"/> if the cluster uses weighted or zone quorums, or if the member runs release 0.1.0.
    /// </remarks>
    public int? VotersNeeded { get; init; }

    /// <summary>Gets how many more voters can fail, in any combination, while the cluster keeps its quorum.</summary>
    /// <remarks>The value is -1 if there is no quorum, and <see langword="null"/> if the member runs release 0.1.0.</remarks>
    public int? MayFail { get; init; }

    /// <summary>
    /// Gets how many more members can fail, in any combination, while every partition stays available.
    /// </summary>
    /// <remarks>
    /// Unlike <see cref="MayFail"/>, this value counts only replicas that have their data. It is -1 if a partition or this member is
    /// already unavailable. It is <see langword="null"/> if the member runs an older release, or if its protocol is <c>caspaxos</c> or
    /// Totem without a log.
    /// </remarks>
    public int? ClusterMayFail { get; init; }

    /// <summary>Gets a value indicating whether this member can stop now without causing an outage or data loss in any group.</summary>
    /// <remarks>
    /// The value is <see langword="null"/> if the member runs an older release, or if its protocol is <c>caspaxos</c> or Totem without a
    /// log.
    /// </remarks>
    public bool? SafeToStop { get; init; }

    /// <summary>Gets the reason why <see cref="SafeToStop"/> is false, or an empty string.</summary>
    public string WhyNotSafeToStop
    {
        get => _whyNotSafeToStop ?? "";
        init => _whyNotSafeToStop = value;
    }

    /// <summary>
    /// Gets a description of what this member still needs in order to become ready, or an empty string if the member has caught up.
    /// </summary>
    public string WaitingFor
    {
        get => _waitingFor ?? "";
        init => _waitingFor = value;
    }

    /// <summary>Gets why the cluster has permanently lost its quorum and what to do next, or an empty string.</summary>
    public string QuorumLoss
    {
        get => _quorumLoss ?? "";
        init => _quorumLoss = value;
    }

    /// <summary>Gets which members of another cluster answer in this member's list and what to do about it, or an empty string.</summary>
    public string ClusterConflict
    {
        get => _clusterConflict ?? "";
        init => _clusterConflict = value;
    }

    /// <summary>Gets warnings about members that were started but never added, that do not reach each other, or that stay away.</summary>
    public IReadOnlyList<string> MembershipWarnings
    {
        get => _membershipWarnings ?? [];
        init => _membershipWarnings = value;
    }

    private readonly IReadOnlyList<string>? _memoryWarnings;
    private readonly IReadOnlyList<string>? _resourceWarnings; // null in the status of an earlier release

    /// <summary>Gets a warning for each reachable member whose memory budget is nearly or completely used up.</summary>
    public IReadOnlyList<string> MemoryWarnings
    {
        get => _memoryWarnings ?? [];
        init => _memoryWarnings = value;
    }

    /// <summary>Gets a warning for each reachable member's disk that is slow or nearly full, and certificate that expires soon.</summary>
    public IReadOnlyList<string> ResourceWarnings
    {
        get => _resourceWarnings ?? [];
        init => _resourceWarnings = value;
    }

    /// <summary>
    /// Gets the problems whose texts are <see cref="MembershipWarnings"/> and <see cref="ResourceWarnings"/>. They are not part of the JSON.
    /// </summary>
    internal IReadOnlyList<HealthProblem> Warnings
    {
        get => field ?? [];
        init
        {
            field = value;
            _membershipWarnings = [.. value.Where(static p => p.IsMembershipWarning).Select(static p => p.Text)];
            _resourceWarnings = [.. value.Where(static p => !p.IsMembershipWarning).Select(static p => p.Text)];
        }
    }

    private readonly IReadOnlyList<string>? _clockWarnings;

    /// <summary>Gets a warning for each wall clock that differs from the others, or from the timestamps in the log.</summary>
    public IReadOnlyList<string> ClockWarnings
    {
        get => _clockWarnings ?? [];
        init => _clockWarnings = value;
    }

    /// <summary>
    /// Gets a description and the remedy for each conflict between the history of a log at this member and at another member.
    /// </summary>
    public IReadOnlyList<string> HistoryConflicts
    {
        get => _historyConflicts ?? [];
        init => _historyConflicts = value;
    }

    /// <summary>Gets the time at which the first of this member's certificates expires, or <see langword="null"/> without TLS.</summary>
    public DateTimeOffset? CertificateExpiry { get; init; }

    /// <summary>Gets the IDs of the members that restarted without their data and cannot vote yet.</summary>
    public IReadOnlyList<int> WithoutVote
    {
        get => _withoutVote ?? [];
        init => _withoutVote = value;
    }

    /// <summary>
    /// Gets the member's role: <c>forming</c>, <c>standalone</c>, <c>leader</c>, <c>follower</c>, <c>candidate</c>, <c>learner</c> or
    /// <c>removed</c>. In leaderless protocols, the role is <c>peer</c>, or <c>aside</c> while the member is excluded from its group. An
    /// instance that joins by itself is <c>joining</c> or <c>standby</c> while it is no member.
    /// </summary>
    public required string Role { get; init; }

    /// <summary>
    /// Gets what an instance that joins by itself is doing or waiting for, or an empty string. At a member, that includes the next change
    /// of the members and its reason.
    /// </summary>
    public string Autopilot
    {
        get => field ?? "";
        init;
    }

    /// <summary>Gets whether this instance can neither join nor form a cluster safely. <see cref="Autopilot"/> has the reason.</summary>
    public bool Blocked { get; init; }

    /// <summary>Gets the ID of the cluster that this one has replaced, or <see langword="null"/>. Only instances that join report it.</summary>
    public string? Origin { get; init; }

    /// <summary>Gets whether an operator has paused the autopilot, or <see langword="null"/> if this is no member with one.</summary>
    public bool? AutopilotPaused { get; init; }

    /// <summary>Gets the number of voters that the autopilot maintains, or <see langword="null"/> if this is no member with one.</summary>
    public int? VoterTarget { get; init; }

    /// <summary>Gets whether the cluster can be rolled back, or <see langword="null"/> if this member does not report that.</summary>
    public RollbackStatus? Rollback { get; init; }

    /// <summary>Gets a value indicating whether the member is in a quorum, is caught up and serves clients.</summary>
    public required bool Serving { get; init; }

    /// <summary>Gets the current term, or the protocol's equivalent, such as an epoch or a view.</summary>
    public required ulong Term { get; init; }

    /// <summary>Gets the leader's ID, or 0 if no leader is known.</summary>
    public required int Leader { get; init; }

    /// <summary>Gets the index of the last committed log entry.</summary>
    public required long Commit { get; init; }

    /// <summary>Gets the index of the last applied log entry.</summary>
    public required long Applied { get; init; }

    /// <summary>Gets the last ZooKeeper transaction ID, in hexadecimal.</summary>
    public required string Zxid { get; init; }

    /// <summary>Gets the number of sessions in the cluster.</summary>
    public required int Sessions { get; init; }

    /// <summary>Gets the number of client connections to this member.</summary>
    public required int Connections { get; init; }

    /// <summary>Gets the number of watches at this member.</summary>
    public required int Watches { get; init; }

    /// <summary>
    /// Gets the number of znodes, as ZooKeeper's <c>mntr</c> command counts them. With <c>caspaxos</c>, this is the number of registers.
    /// </summary>
    public required int Nodes { get; init; }

    /// <summary>
    /// Gets the total size of all znode paths and data, in bytes. With <c>caspaxos</c>, this is the size of the registers.
    /// </summary>
    public required long DataBytes { get; init; }

    /// <summary>Gets the size of the default group's typed primitives and znodes, in bytes. <see cref="Groups"/> has the others.</summary>
    public long? DefaultGroupBytes { get; init; }

    /// <summary>Gets why this member's last scheduled backup failed, or <see langword="null"/> if it did not fail.</summary>
    public string? BackupFailure { get; init; }

    /// <summary>Gets the durability level: <c>disk</c>, <c>mapped</c> or <c>memory</c>.</summary>
    public required string Storage { get; init; }

    /// <summary>Gets a value indicating whether this member's disk is full.</summary>
    public required bool LowSpace { get; init; }

    /// <summary>
    /// Gets a value indicating whether the cluster rejects writes because too many disks are full. Clients can still read, delete data and
    /// close their sessions.
    /// </summary>
    public bool WritesRefused { get; init; }

    /// <summary>Gets the number of damaged log entries that are not yet repaired.</summary>
    /// <remarks>
    /// While its log has damaged entries, the member does not become a candidate, and does not vote for a candidate that has a shorter log.
    /// </remarks>
    public int Damaged { get; init; }

    /// <summary>Gets the index of the highest damaged log entry, or 0 if there is none.</summary>
    public long DamagedHighest { get; init; }

    /// <summary>Gets the same values as <see cref="ProtocolDetails"/>. Use that property instead.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public IReadOnlyList<ProtocolWord> Words { get; init; } = [];

    /// <summary>Gets protocol-specific status values as name and value pairs. In JSON, this property is named <c>words</c>.</summary>
    [JsonIgnore]
    public IReadOnlyList<ProtocolWord> ProtocolDetails => Words;

    /// <summary>Gets the cluster's ID, in hexadecimal.</summary>
    public required string Cluster { get; init; }

    /// <summary>Gets the ID of the member's data directory, in hexadecimal.</summary>
    public required string Directory { get; init; }

    /// <summary>Gets the number of times that the member has been started with its current data directory.</summary>
    public required ulong Run { get; init; }

    /// <summary>Gets the HOST:PORT of the client port, or <c>none</c> if the member has none.</summary>
    public required string ZooKeeper { get; init; }

    /// <summary>Gets the HOST:PORT on which the member listens for other members.</summary>
    public required string Peer { get; init; }

    /// <summary>Gets the time since the member started, in seconds.</summary>
    public required double UptimeSeconds { get; init; }

    /// <summary>Gets the member's Quorate version.</summary>
    public required string Version { get; init; }

    /// <summary>Gets the status of every member of the cluster, including this one.</summary>
    public required IReadOnlyList<MemberView> Members { get; init; }

    /// <summary>Gets the cluster's partition groups, excluding the default group.</summary>
    public IReadOnlyList<GroupStatus> Groups { get; init; } = [];
}

/// <summary>A protocol-specific status value.</summary>
/// <param name="Name">The name of the value.</param>
/// <param name="Value">The value as text.</param>
public sealed record ProtocolWord(string Name, string Value);

/// <summary>The status of one cluster member, as seen by the reporting member.</summary>
/// <param name="Id">The member's ID.</param>
/// <param name="Address">The member's peer address.</param>
/// <param name="Voter"><see langword="true"/> if the member counts toward quorums, or <see langword="false"/> if it is a learner.</param>
/// <param name="Linked">
/// Whether the reporting member is connected to the member that this entry describes. In the reporting member's own entry, it is always
/// <see langword="true"/>.
/// </param>
/// <param name="Applied">
/// The index of the last log entry that the member reported as applied, or <see langword="null"/> if it has not reported one.
/// </param>
/// <param name="Http">The member's HTTP address, or an empty string if the member has none or the address is unknown.</param>
public sealed record MemberView(int Id, string Address, bool Voter, bool Linked, long? Applied, string Http)
{
    /// <summary>Gets the same value as <see cref="DisconnectReason"/>. Use that property instead.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string Why { get; init; } = "";

    /// <summary>Gets the reason why the member is not connected, such as "connection refused".</summary>
    /// <remarks>
    /// The value is empty if the member is connected or the reason is unknown. In JSON, this property is named <c>why</c>.
    /// </remarks>
    [JsonIgnore]
    public string DisconnectReason => Why;

    /// <summary>Gets the kind of <see cref="DisconnectReason"/>. It is not part of the JSON.</summary>
    internal CloseKind DisconnectKind { get; init; }

    /// <summary>
    /// Gets the time at which the connection was lost, such as 2026-12-03T18:15:37Z. It is empty if the member is connected or the time is
    /// unknown.
    /// </summary>
    public string Since { get; init; } = "";

    /// <summary>Gets the member's labels, such as <c>rack=r3,zone=a</c>. It is empty if there are none or they are not yet known.</summary>
    public string Labels { get; init; } = "";

    /// <summary>Gets the number of committed entries that the member has not applied.</summary>
    public long? Behind { get; init; }

    /// <summary>Gets a value indicating whether the member is more than a second late in storing or applying entries.</summary>
    public bool? Lags { get; init; }

    /// <summary>Gets a value indicating whether the member last reported that its disk is full.</summary>
    public bool LowSpace { get; init; }

    /// <summary>Gets the free space on the disk that holds the member's data directory, in bytes.</summary>
    public long? FreeBytes { get; init; }

    /// <summary>Gets the size of the disk that holds the member's data directory, in bytes.</summary>
    public long? DiskBytes { get; init; }

    /// <summary>Gets the number of client requests that the member receives per second.</summary>
    public long? RequestsPerSecond { get; init; }

    /// <summary>Gets the number of client connections to the member.</summary>
    public int? Connections { get; init; }

    /// <summary>Gets the number of client connections to the member that have only the key of its previous secret.</summary>
    /// <remarks>
    /// The value is <see langword="null"/> if it is unknown: the member has no previous secret, is not connected, or runs release 0.4.0 or
    /// an earlier one.
    /// </remarks>
    public int? PreviousSecretConnections { get; init; }

    /// <summary>Gets when a client or a command last authenticated with the previous secret, if one has since the member started.</summary>
    public DateTimeOffset? PreviousSecretUsedAt { get; init; }
}
