using Quorate.Protocols.Zab;
using Quorate.Runtime;
using Quorate.Runtime.Registers;

namespace Quorate;

/// <summary>
/// Configures a member. Every settable property can also be set in a file, in the environment or on the command line (see
/// <see cref="Settings"/>).
/// </summary>
public sealed partial class QuorateOptions
{
    private string _protocol = "raft";
    private string _quorums = "majority";
    private string _election = "fast";
    private string _totem = "log";
    private string _storage = "disk";
    private string _fourLetterWords = "";
    private string _logLevel = "info";
    private string _logFormat = "text";
    private string _httpChanges = "operator";

    /// <summary>Gets or sets this member's ID in its cluster, from 1 to 254. The default is 1.</summary>
    public int Id { get; set; } = 1;

    /// <summary>Gets or sets the ID and peer address of every member, as <c>1=HOST:PORT,2=HOST:PORT</c>.</summary>
    /// <remarks>If the value is empty, this member forms a single-member cluster and does not listen for peers.</remarks>
    public string Members { get; set; } = "";

    /// <summary>
    /// Gets or sets the HOST:PORT on which this member listens for other members. The default is this member's address in
    /// <see cref="Members"/>.
    /// </summary>
    public string Peer { get; set; } = "";

    /// <summary>Gets or sets the directory for the log, snapshots and member identity. The default is <c>quorate-data</c>.</summary>
    public string Data { get; set; } = "quorate-data";

    /// <summary>Gets whether the options name no other members.</summary>
    internal bool IsAlone => string.IsNullOrWhiteSpace(Members + Join + Keys);

    /// <summary>Gets or sets whether running alone is deliberate, whatever the host's configuration says.</summary>
    internal bool MayRunAlone { get; set; }

    internal bool IsOneInstanceAllowed { get; private set; }

    /// <summary>States that the application may run as a single instance, with a cluster of one member.</summary>
    /// <remarks>
    /// Otherwise, a hosted member without <see cref="Join"/> or <see cref="Members"/> warns outside the Development environment, because
    /// each instance would grant the same lock. With <see cref="QuorateClientOptions.Strict"/>, it refuses to start.
    /// </remarks>
    public void AllowRunningAlone() => IsOneInstanceAllowed = true;

    /// <summary>
    /// Gets or sets the HOST:PORT for ZooKeeper and .NET clients. Port 0 picks a free port. The default is <c>127.0.0.1:2181</c>.
    /// With <c>none</c>, clients can connect only to <see cref="SecureClientPort"/>.
    /// </summary>
    /// <remarks>With <see cref="Join"/>, the default is port 2181 at the host on which this instance listens for the others.</remarks>
    public string Listen
    {
        get => GivenZooKeeper ?? "127.0.0.1:2181";
        set => GivenZooKeeper = value;
    }

    /// <summary>Gets or sets <see cref="Listen"/> under its other name.</summary>
    public string ZooKeeper
    {
        get => Listen;
        set => Listen = value;
    }

    internal string? GivenZooKeeper { get; private set; }

    /// <summary>
    /// Gets or sets the HOST:PORT of this member's HTTP API, which is advertised to the other members. If the value is empty or
    /// <c>none</c>, the member has no HTTP address.
    /// </summary>
    /// <remarks>
    /// <c>quorate serve</c> listens on this address, by default 127.0.0.1:8080. An application that embeds a member runs its own HTTP
    /// server.
    /// </remarks>
    public string Http { get; set; } = "";

    /// <summary>Gets or sets which callers may make changes over HTTP: <c>operator</c>, <c>users</c> or <c>anyone</c>.</summary>
    /// <remarks>
    /// With <c>operator</c>, a caller must either send the operator key or be authorized by the application that embeds the member. The key
    /// is in the file <c>operator.key</c> in the data directory. With <c>anyone</c>, every caller that can reach the port may make changes.
    /// The value <c>users</c> is like <c>operator</c>, but <see cref="Users"/> can also sign in with their passwords. The default is
    /// <c>operator</c>, even if there are users.
    /// </remarks>
    public string HttpChanges
    {
        get => _httpChanges;
        set => _httpChanges = SettingValues.MatchChoice(value, s_httpChanges);
    }

    /// <summary>
    /// Gets or sets the replication protocol, one of <see cref="Protocols"/>. The default is <c>raft</c>. The protocol cannot be changed
    /// once the data directory is initialized.
    /// </summary>
    /// <remarks>
    /// Clients work with every protocol except <c>caspaxos</c>, which offers only registers over HTTP. See docs/reference/protocols.md.
    /// </remarks>
    public string Protocol
    {
        get => _protocol;
        set => _protocol = SettingValues.MatchChoice(value, Protocols);
    }

    /// <summary>
    /// Gets or sets the path of the shared keys file (<see cref="KeysFile"/>), which also lists the members. The path is required for the
    /// protocol <c>pbft</c>, and must be empty for other protocols.
    /// </summary>
    public string Keys { get; set; } = "";

    /// <summary>Gets or sets the rule that defines a quorum. The default is <c>majority</c>.</summary>
    /// <remarks>
    /// The other rules have the forms <c>weights:1=2,2=1,3=1</c>, <c>zones:1=a,2=a,3=b</c> and <c>flexible:4/3</c>. The numbers after
    /// <c>flexible</c> are the sizes of the election quorum and the write quorum. The rule cannot be changed after the cluster is created.
    /// </remarks>
    public string Quorums
    {
        get => _quorums;
        set => _quorums = string.Join(',', SettingValues.SplitList(value));
    }

    /// <summary>Gets or sets ZAB's election algorithm: <c>fast</c> (the default), <c>leader</c> or <c>auth</c>.</summary>
    /// <remarks>All members must use the same algorithm.</remarks>
    public string Election
    {
        get => _election;
        set => _election = SettingValues.MatchChoice(value, s_elections);
    }

    /// <summary>
    /// Gets or sets how long members wait without contact with the leader before they elect a new leader, in milliseconds.
    /// </summary>
    /// <remarks>
    /// The setting applies to raft, multi-paxos and zab. All members must use the same value. The value must be several times the
    /// round-trip time between members, so members in different regions need more than the default. The leader sends six heartbeats in each
    /// timeout period. The default is 150, or up to 500 with <see cref="Join"/>.
    /// </remarks>
    public int ElectionTimeoutMs
    {
        get => _electionTimeoutMs ?? DefaultElectionTimeoutMs;
        set => _electionTimeoutMs = value;
    }

    /// <summary>
    /// Gets or sets how long a ZAB election waits for a better candidate after a quorum has agreed, in milliseconds. The default is 2.
    /// </summary>
    public int ElectionWaitMs { get; set; } = 2;

    /// <summary>Gets or sets the mode of the Totem protocol: <c>log</c> (the default), <c>agreed</c> or <c>safe</c>.</summary>
    /// <remarks>
    /// The mode <c>log</c> replicates a durable log and the znode tree. The mode <c>agreed</c> has no log, and only delivers messages in a
    /// total order. The mode <c>safe</c> is like <c>agreed</c>, but delivers a message only after every member has received it. With
    /// <c>agreed</c> or <c>safe</c>, <see cref="Storage"/> must be <c>memory</c>. See docs/internals/protocols/totem.md.
    /// </remarks>
    public string Totem
    {
        get => _totem;
        set => _totem = SettingValues.MatchChoice(value, s_totems);
    }

    /// <summary>
    /// Gets a value indicating whether the <see cref="Totem"/> setting is <c>agreed</c> or <c>safe</c>, the modes that have no log.
    /// </summary>
    /// <remarks>In such a mode, the member only delivers messages and has no client port.</remarks>
    public bool IsRingAlone => Totem != "log";

    /// <summary>
    /// Gets or sets the durability level. With <c>disk</c> (the default), this member's data survives a machine crash. With <c>mapped</c>,
    /// it survives only a process crash. With <c>memory</c>, it survives neither.
    /// </summary>
    public string Storage
    {
        get => _storage;
        set => _storage = SettingValues.MatchChoice(value, s_storages);
    }

    /// <summary>
    /// Gets or sets a value indicating whether a new cluster may start for the first time with only a majority of its members.
    /// </summary>
    /// <remarks>
    /// Use this setting with care. If the absent members later form a cluster by themselves, you have two separate clusters. The setting
    /// has no effect on an existing cluster.
    /// </remarks>
    public bool FormWithQuorum { get; set; }

    /// <summary>
    /// Gets or sets ZooKeeper's tick time in milliseconds, which is the base unit of session timeouts. The default is 2000.
    /// </summary>
    public int TickTime { get; set; } = 2000;

    /// <summary>
    /// Gets or sets the minimum session timeout in milliseconds. The default, -1, means 2 times <see cref="TickTime"/> (4 seconds by
    /// default).
    /// </summary>
    public int MinSessionTimeout { get; set; } = -1;

    /// <summary>
    /// Gets or sets the maximum session timeout in milliseconds. The default, -1, means 20 times <see cref="TickTime"/> (40 seconds by
    /// default).
    /// </summary>
    public int MaxSessionTimeout { get; set; } = -1;

    /// <summary>Gets or sets the maximum number of connections per client IP address. Zero (the default) or less means no limit.</summary>
    public int MaxClientCnxns { get; set; }

    /// <summary>Gets or sets the enabled ZooKeeper four-letter commands, as a comma-separated list or <c>*</c> for all.</summary>
    /// <remarks>
    /// By default, all commands are enabled, with one exception: if other machines can reach the client port, <c>wchc</c>, <c>wchp</c>,
    /// <c>crst</c> and <c>srst</c> are disabled.
    /// </remarks>
    public string FourLetterWords
    {
        get => _fourLetterWords;
        set => _fourLetterWords = string.Join(',', SettingValues.SplitList(value));
    }

    /// <summary>Gets or sets the maximum request size in bytes, up to 8388608. The default is 1048575, as in ZooKeeper.</summary>
    /// <remarks>If you raise the limit, also raise <c>jute.maxbuffer</c> in the ZooKeeper clients that read the larger znodes.</remarks>
    public int JuteMaxBuffer { get; set; } = Limits.MaxRequestBytes;

    internal int EntryBytes => Runtime.Bootstrap.RequestLimit.EntryBytes(JuteMaxBuffer);

    /// <summary>
    /// Gets or sets the digest identity (<c>user:BASE64</c>) of the superuser, which bypasses all ACLs. By default there is none.
    /// </summary>
    public string SuperDigest { get; set; } = "";

    /// <summary>
    /// Gets or sets a value indicating whether clients may create ZooKeeper container and TTL nodes. The default is <see langword="true"/>.
    /// </summary>
    public bool ExtendedTypesEnabled { get; set; } = true;

    /// <summary>
    /// Gets or sets the interval between checks for expired container and TTL nodes, in milliseconds. The default is 60000.
    /// </summary>
    public int ContainerCheckIntervalMs { get; set; } = 60_000;

    /// <summary>Gets or sets the maximum number of container and TTL nodes deleted per minute. The default is 10000.</summary>
    public int ContainerMaxPerMinute { get; set; } = 10_000;

    /// <summary>
    /// Gets or sets how long an unused ZooKeeper container node is kept after its last change, in milliseconds. A container is unused if it
    /// has never had a child.
    /// </summary>
    /// <remarks>The default, 0, means that such a node is never deleted automatically.</remarks>
    public long ContainerMaxNeverUsedIntervalMs { get; set; }

    /// <summary>
    /// Gets or sets a value indicating whether members reject writes that exceed the hard limit of a ZooKeeper quota. By default, members
    /// count usage but accept such writes.
    /// </summary>
    public bool EnforceQuota { get; set; }

    internal CompatibilityOptions Compatibility { get; } = new();

    /// <summary>Gets or sets the size of each log segment file, in bytes.</summary>
    /// <remarks>
    /// A segment must hold four log entries of the maximum size and a checkpoint record. The default is 64 MiB, or 32 MiB with
    /// <see cref="Join"/>. Unless this property is set, a directory that an embedded member creates has segments of 18 MiB instead, if the
    /// protocol and the request limit allow that, and nine members with Totem or PBFT have segments of 72 MiB.
    /// </remarks>
    public int SegmentBytes
    {
        get => _segmentBytes ?? (Join.Length > 0 && EntryBytes <= Limits.MaxEntryBytes ? Limits.SegmentBytes / 2 : Limits.SegmentBytes);
        set => _segmentBytes = value;
    }

    internal bool HasSegmentBytes => _segmentBytes is not null;

    /// <summary>Gets or sets how much the log must grow before the next snapshot is taken, in bytes.</summary>
    public long SnapshotDueBytes { get; set; } = Limits.SnapshotDueBytes;

    /// <summary>
    /// Gets or sets the directory in which the flight recorder stores this member's inputs for replay. If the value is empty, nothing is
    /// recorded.
    /// </summary>
    public string Record { get; set; } = "";

    /// <summary>
    /// Gets or sets the maximum size of the flight recording in bytes. Above this size, the oldest segments are deleted. The default is 1
    /// GiB.
    /// </summary>
    public long RecordSize { get; set; } = 1024L * 1024 * 1024;

    /// <summary>
    /// Gets or sets the path of the key that encrypts the flight recording. The default is <c>record.key</c> in the <see cref="Data"/>
    /// directory.
    /// </summary>
    public string RecordKey { get; set; } = "";

    /// <summary>The minimum log level of <c>quorate serve</c>. An embedded member uses the levels of the application's logger.</summary>
    internal string LogLevel
    {
        get => _logLevel;
        set => _logLevel = SettingValues.Level(value, s_logLevels);
    }

    /// <summary>The log format of <c>quorate serve</c>: text or json.</summary>
    internal string LogFormat
    {
        get => _logFormat;
        set => _logFormat = SettingValues.MatchChoice(value, s_logFormats);
    }

    /// <summary>The file to which <c>quorate serve</c> writes its process ID; empty for none.</summary>
    internal string PidFile { get; set; } = "";

    /// <summary>Notices about how these options were specified. The member logs them at startup.</summary>
    internal IReadOnlyList<SettingNotice> Notices { get; set; } = [];

    /// <summary>Gets the names of all supported protocols.</summary>
    public static IReadOnlyList<string> Protocols { get; } = [.. GroupProtocol.Names, RegisterMember.Protocol];

    /// <summary>Parses the <see cref="Members"/> setting. Call <see cref="Check"/> first.</summary>
    /// <returns>
    /// The members in ID order. If the setting is empty, the list contains only this member, without an address. If the setting is invalid,
    /// the list is empty.
    /// </returns>
    public IReadOnlyList<(byte Id, string Address)> ParseMembers() => MemberListSetting.Parse(this, out var members) is null ? members : [];

    /// <summary>Returns the options for the protocol core.</summary>
    internal AgreementOptions Agreement() =>
        new()
        {
            Election = Enum.TryParse<ElectionKind>(Election, ignoreCase: true, out var kind) ? kind : ElectionKind.Fast,
            MaxEntryBytes = EntryBytes,
            ElectionTimeoutMicros = ElectionTimeoutMs * Instant.MicrosPerMilli,
            ElectionWaitMicros = ElectionWaitMs * Instant.MicrosPerMilli,
        };
}
