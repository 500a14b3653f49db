using System.Globalization;
using Quorate.Protocols.Zab;
using Quorate.Runtime;
using Quorate.Runtime.Registers;

namespace Quorate;

/// <summary>
/// Everything that a member may be told. Each property is a setting in a file, in the environment and on the command line, too (<see
/// cref="Settings"/>).
/// </summary>
public sealed partial class QuorateOptions
{
    private string _protocol = "raft", _httpChanges = "operator", _quorums = "majority", _election = "fast", _totem = "log",
        _storage = "disk", _fourLetterWords = "", _logLevel = "info", _logFormat = "text";

    /// <summary>This member's number in its cluster, 1 to 254.</summary>
    public int Id { get; set; } = 1;

    /// <summary>
    /// 1=HOST:PORT,2=HOST:PORT,...: every member of the cluster with the address where the others reach it. Empty: a cluster of one that
    /// listens to nobody.
    /// </summary>
    public string Members { get; set; } = "";

    /// <summary>HOST:PORT on which this member listens to the others; empty: what <see cref="Members"/> says of it.</summary>
    public string Peer { get; set; } = "";

    /// <summary>The data directory: log, snapshots and identity.</summary>
    public string Data { get; set; } = "quorate-data";

    /// <summary>HOST:PORT for ZooKeeper's clients; port 0 picks a free one.</summary>
    public string ZooKeeper { get; set; } = "127.0.0.1:2181";

    /// <summary>
    /// HOST:PORT where operators ask this member; the other members are told. `quorate serve` listens there (127.0.0.1:8080 unless told
    /// otherwise). An application that embeds a member listens by itself. Empty or none: nowhere.
    /// </summary>
    public string Http { get; set; } = "";

    /// <summary>
    /// Who may change the cluster over HTTP. anyone: who reaches the port, as with `quorate serve`, whose port is the operators' own.
    /// operator: who shows the content of operator.key in the data directory, or was authorized by the application (app.MapQuorate()).
    /// </summary>
    public string HttpChanges
    {
        get => _httpChanges;
        set => _httpChanges = SettingValues.Word(value, s_httpChanges);
    }

    /// <summary>
    /// How decisions are made: one of <see cref="Protocols"/> (docs/protocols/compare.md helps to choose). All keep the same tree for the
    /// same clients, but for caspaxos: registers over HTTP. A directory keeps to the one that it was formed with.
    /// </summary>
    public string Protocol
    {
        get => _protocol;
        set => _protocol = SettingValues.Word(value, Protocols);
    }

    /// <summary>
    /// The common keys file of a group in which members may lie (<see cref="KeysFile"/>): it names the members too. Needed by pbft, empty
    /// with every other protocol.
    /// </summary>
    public string Keys { get; set; } = "";

    /// <summary>Whose votes decide, said when a cluster is formed: majority · weights:1=2,2=1,3=1 · zones:1=a,2=a,3=b · flexible:4/3 (so many elect, so many decide).</summary>
    public string Quorums
    {
        get => _quorums;
        set => _quorums = string.Join(',', SettingValues.Parts(value));
    }

    /// <summary>How zab finds its leader: fast, leader or auth; the same at every member.</summary>
    public string Election
    {
        get => _election;
        set => _election = SettingValues.Word(value, s_elections);
    }

    /// <summary>
    /// Milliseconds of silence after which a leader is replaced (raft, multi-paxos, zab); the same at every member. It must be several
    /// times what a message
    /// takes there and back: members in different regions need more than the default. Heartbeats come six times as often.
    /// </summary>
    public int ElectionTimeoutMs { get; set; } = (int)(Limits.ElectionTimeoutMicros / Instant.MicrosPerMilli);

    /// <summary>Milliseconds that a quorum's proposal of a leader must stay the best before zab decides it.</summary>
    public int ElectionWaitMs { get; set; } = 2;

    /// <summary>
    /// What totem's ring carries: log (a durable one, with the tree on it), or nothing but messages: agreed delivers them in one order,
    /// safe only when every member has them (docs/protocols/totem.md). Without a log the storage must be memory.
    /// </summary>
    public string Totem
    {
        get => _totem;
        set => _totem = SettingValues.Word(value, s_totems);
    }

    /// <summary>Totem's ring alone: messages and configurations, and no ZooKeeper port.</summary>
    public bool IsRingAlone => Totem != "log";

    /// <summary>memory, mapped (survives the process, not the machine) or disk.</summary>
    public string Storage
    {
        get => _storage;
        set => _storage = SettingValues.Word(value, s_storages);
    }

    /// <summary>
    /// Form a new cluster when only a majority of the listed members is there (storage.md §6.2). It risks a second cluster of the others,
    /// should they ever form without these. Only first formation asks it.
    /// </summary>
    public bool FormWithQuorum { get; set; }

    /// <summary>Milliseconds: the unit of session time-outs.</summary>
    public int TickTime { get; set; } = 2000;

    /// <summary>Milliseconds; -1: two ticks.</summary>
    public int MinSessionTimeout { get; set; } = -1;

    /// <summary>Milliseconds; -1: twenty ticks.</summary>
    public int MaxSessionTimeout { get; set; } = -1;

    /// <summary>Connections that one address may have; 0 or less: any number.</summary>
    public int MaxClientCnxns { get; set; }

    /// <summary>
    /// Four-letter words that are answered, separated by commas; * for all. Empty: all, but without wchc, wchp, crst and srst when other
    /// machines reach the client port.
    /// </summary>
    public string FourLetterWords
    {
        get => _fourLetterWords;
        set => _fourLetterWords = string.Join(',', SettingValues.Parts(value));
    }

    /// <summary>
    /// Bytes of the largest request: 1048575 as in ZooKeeper, and up to 4186112. Clients need the same value to read such a node.
    /// </summary>
    public int JuteMaxBuffer { get; set; } = Limits.MaxRequestBytes;

    /// <summary>user:BASE64 of the digest identity that no access list binds; empty: there is none.</summary>
    public string SuperDigest { get; set; } = "";

    /// <summary>Whether container and TTL nodes may be made.</summary>
    public bool ExtendedTypesEnabled { get; set; } = true;

    /// <summary>Milliseconds between two looks for container and TTL nodes that are due.</summary>
    public int ContainerCheckIntervalMs { get; set; } = 60_000;

    /// <summary>Container and TTL nodes that go in a minute at most.</summary>
    public int ContainerMaxPerMinute { get; set; } = 10_000;

    /// <summary>Milliseconds after its last change in which a container has to get a child, or it goes; 0: it stays.</summary>
    public long ContainerMaxNeverUsedIntervalMs { get; set; }

    /// <summary>Refuses writes that would exceed the hard limit of a quota. Without it quotas are counted only.</summary>
    public bool EnforceQuota { get; set; }

    /// <summary>Bytes of one file of the log; at least four times the largest entry and a checkpoint record.</summary>
    public int SegmentBytes { get; set; } = Limits.SegmentBytes;

    /// <summary>Bytes of log after which a snapshot is made.</summary>
    public long SnapshotDueBytes { get; set; } = Limits.SnapshotDueBytes;

    /// <summary>Where the flight recorder keeps what this member hears, so that an incident can be run again; empty: nowhere.</summary>
    public string Record { get; set; } = "";

    /// <summary>Bytes that a record takes at most: the oldest segments go.</summary>
    public long RecordSize { get; set; } = 1024L * 1024 * 1024;

    /// <summary>
    /// The file of the key that seals a record; empty: record.key in <see cref="Data"/>, beside the secrets that it protects.
    /// </summary>
    public string RecordKey { get; set; } = "";

    /// <summary>
    /// Of `quorate serve`: the least important lines that its log has. An embedded member logs through the application's ILogger, which has
    /// levels of its own.
    /// </summary>
    internal string LogLevel
    {
        get => _logLevel;
        set => _logLevel = SettingValues.Level(value, s_logLevels);
    }

    /// <summary>Of `quorate serve`: text or json.</summary>
    internal string LogFormat
    {
        get => _logFormat;
        set => _logFormat = SettingValues.Word(value, s_logFormats);
    }

    /// <summary>Of `quorate serve`: the file that gets the process's id; empty: none.</summary>
    internal string PidFile { get; set; } = "";

    /// <summary>What is to be said about how these options were given; the member logs it when it starts.</summary>
    internal IReadOnlyList<SettingNotice> Notices { get; set; } = [];

    /// <summary>Every protocol that a member can be given.</summary>
    public static IReadOnlyList<string> Protocols { get; } = [.. GroupProtocol.Names, RegisterMember.Protocol];

    /// <summary>
    /// The members, sorted by id; a cluster of one without an address when none are listed. Call after <see cref="Check"/>.
    /// </summary>
    public IReadOnlyList<(byte Id, string Address)> ParseMembers() => TryParseMembers(Members, out var members) is null ? members : [];

    /// <summary>What the protocol is told.</summary>
    internal AgreementOptions Agreement() => new()
    {
        Election = Enum.TryParse<ElectionKind>(Election, ignoreCase: true, out var kind) ? kind : ElectionKind.Fast,
        ElectionTimeoutMicros = ElectionTimeoutMs * Instant.MicrosPerMilli, ElectionWaitMicros = ElectionWaitMs * Instant.MicrosPerMilli,
    };

    private string? TryParseMembers(string text, out List<(byte Id, string Address)> members)
    {
        members = [];
        string[] parts = SettingValues.Parts(text);
        if (parts.Length == 0)
        {
            members.Add(((byte)Id, ""));
            return null;
        }
        foreach (string part in parts)
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals < 0 || !byte.TryParse(part.AsSpan(0, equals), NumberStyles.None, CultureInfo.InvariantCulture, out byte id)
                || id is 0 or 255)
                return $"'{part}' is not ID=HOST:PORT with an id from 1 to 254";
            string address = part[(equals + 1)..];
            if (Address.Parse(address, out string reason) is not { } parsed) return $"'{part}': {reason}";
            if (parsed.Port == 0) return $"'{part}': a member needs a port of its own";
            foreach (var other in members)
            {
                if (other.Id == id) return $"id {id.ToString(CultureInfo.InvariantCulture)} is there twice in {text}";
                if (other.Address == address) return $"the address {address} is there twice in {text}";
            }
            members.Add((id, address));
        }
        if (members.Count > Limits.MaxVoters)
            return string.Create(CultureInfo.InvariantCulture, $"{members.Count} members are listed, at most {Limits.MaxVoters} may vote");
        members.Sort((a, b) => a.Id.CompareTo(b.Id));
        return null;
    }
}
