using System.Globalization;
using Quorate.Http;
using Quorate.Runtime;
using Quorate.Runtime.Bootstrap;
using Quorate.Runtime.Recorder.Capture;
using Quorate.Runtime.Registers;
using Quorate.Runtime.Signatures;
using Quorate.Storage;

namespace Quorate;

// Validation of individual settings and of their combinations.
public sealed partial class QuorateOptions
{
    private static readonly string[] s_elections = ["fast", "leader", "auth"];
    private static readonly string[] s_totems = ["log", "agreed", "safe"];
    private static readonly string[] s_storages = ["memory", "mapped", "disk"];
    private static readonly string[] s_httpChanges = ["anyone", "operator", "users"];
    private static readonly string[] s_logLevels = ["debug", "info", "warn", "error"];
    private static readonly string[] s_logFormats = ["text", "json"];

    /// <summary>Validates the options.</summary>
    /// <returns>
    /// A one-line description of the first error, or <see langword="null"/> if the options are valid. The description names the setting,
    /// its value and the allowed values.
    /// </returns>
    public string? Check() =>
        CheckAddresses()
        ?? CheckTls()
        ?? InstanceSettings.Check(this)
        ?? CheckProtocol()
        ?? CheckLabels()
        ?? CheckGroups()
        ?? CheckClients()
        ?? CheckSizes()
        ?? CheckLog()
        ?? BackupSettings.Check(this)
        ?? PortSettings.Check(this)
        ?? SecretSettings.Check(this)
        ?? RollbackSetting.Check(this)
        ?? Hosting.AuthenticationSettings.Check(this);

    private string? CheckAddresses()
    {
        if (Id is < 1 or > 254 && Join.Length == 0)
            return InvalidValue("id", Id, "a number from 1 to 254");
        if (MemberListSetting.Parse(this, out var members) is { } reason)
            return $"members: {reason}";
        if (members[0].Address.Length > 0 && !members.Any(m => m.Id == Id))
            return string.Create(
                CultureInfo.InvariantCulture,
                $"members: id {Id} is not in the list {Members}; set 'id' to this member's ID in that list"
            );
        if (Peer.Length > 0 && Address.Parse(Peer, out reason) is null)
            return InvalidAddress("peer", Peer, "HOST:PORT", reason);
        if (ZooKeeper != "none" && Address.Parse(ZooKeeper, out reason) is null)
            return InvalidAddress("zookeeper", ZooKeeper, "HOST:PORT", reason);
        bool isSecure = Http.StartsWith("https://", StringComparison.OrdinalIgnoreCase);
        if (
            Http is not ("" or "none")
            && (isSecure ? HttpEndpoint.Parse(Http, out reason)?.Address : Address.Parse(Http, out reason)) is null
        )
            return InvalidAddress("http", Http, "HOST:PORT, https://HOST:PORT or none", reason);
        if (!s_httpChanges.Contains(HttpChanges))
            return InvalidValue("httpChanges", HttpChanges, Or(s_httpChanges));
        return Data.Length == 0 ? "data: no data directory is specified" : null;
    }

    private string? CheckProtocol()
    {
        if (!Protocols.Contains(Protocol))
            return InvalidValue("protocol", Protocol, Or(Protocols));
        if ((Migration.Import.ImportStart.ValidateSettings(this) ?? CheckKeys()) is { } unsupported)
            return unsupported;
        if (Quorums != "majority" && GroupProtocol.Find(Protocol, Agreement()) is not { CountsByRule: true })
            return InvalidValue(
                "quorums",
                Quorums,
                $"'majority' when the protocol is {Protocol}; multi-paxos and zab support other quorum rules"
            );
        if (QuorumChoice.Parse(Quorums, EnsembleSettings.VotersOf(this), out string no) is null)
            return $"quorums: {Quorums}: {no}";
        if (!s_elections.Contains(Election))
            return InvalidValue("election", Election, Or(s_elections));
        if (Election != "fast" && Protocol != "zab")
            return InvalidValue("election", Election, $"'fast' when the protocol is {Protocol}: only zab supports other values");
        if (CheckTimeout() is { } late)
            return late;
        if (ElectionWaitMs is < 0 or > 10_000)
            return InvalidValue("electionWaitMs", ElectionWaitMs, "milliseconds from 0 to 10000");
        if (!s_totems.Contains(Totem))
            return InvalidValue("totem", Totem, Or(s_totems));
        if (IsRingAlone && Protocol != "totem")
            return InvalidValue("totem", Totem, $"'log' when the protocol is {Protocol}: only totem supports other values");
        if (!s_storages.Contains(Storage))
            return InvalidValue("storage", Storage, Or(s_storages));
        return IsRingAlone && Storage != "memory"
            ? InvalidValue("storage", Storage, $"'memory' when totem={Totem}: a ring without a log stores nothing")
            : null;
    }

    /// <summary>Validates the settings that a Byzantine fault-tolerant group requires or forbids (pbft.md §17 H6).</summary>
    internal string? CheckKeys()
    {
        if (GroupProtocol.Find(Protocol, Agreement()) is not { Keyed: true })
            return Keys.Length == 0
                ? null
                : InvalidValue("keys", Keys, $"empty when the protocol is {Protocol}, whose members trust each other");
        if (Keys.Length == 0)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"keys: {Protocol} needs the shared keys file, with {KeyedGroup.LeastMembers} or more lines from `quorate keys new`"
            );
        if (Members.Length > 0)
            return InvalidValue("members", Members, "empty when 'keys' is set, because the keys file lists the members");
        if (FormWithQuorum)
            return $"formWithQuorum: not supported with {Protocol}, because the cluster is formed from its keys file";
        if (Record.Length > 0)
            return InvalidValue("record", Record, $"empty when the protocol is {Protocol}: the flight recorder does not support keys");
        if (SuperDigest.Length > 0)
            return "DigestAuthenticationProvider.superDigest: "
                + $"not supported with the protocol {Protocol}, because a Byzantine member could claim the superuser's identity";
        return Storage == "memory"
            ? InvalidValue(
                "storage",
                Storage,
                $"'disk' or 'mapped' when the protocol is {Protocol}: a member that loses its state counts as faulty"
            )
            : null;
    }

    /// <summary>
    /// A member keeps serving during an election, but must stop before the shortest session could expire elsewhere (sessions.md §6.2). Four
    /// election timeouts must fit in that time.
    /// </summary>
    private string? CheckTimeout()
    {
        const int min = 50;
        int max = LongestElectionTimeoutMs;
        int usual = DefaultElectionTimeoutMs;
        if (ElectionTimeoutMs == usual)
            return null;
        if (!UsesElectionTimeout)
            return InvalidValue("electionTimeoutMs", ElectionTimeoutMs, $"{usual} (the default), because {Protocol} does not use it");
        return ElectionTimeoutMs >= min && ElectionTimeoutMs <= max
            ? null
            : InvalidValue(
                "electionTimeoutMs",
                ElectionTimeoutMs,
                $"milliseconds from {min} to {max} (at most one eighth of the minimum session timeout)"
            );
    }

    internal int LongestElectionTimeoutMs => (MinSessionTimeout < 0 ? 2 * TickTime : MinSessionTimeout) / 8;

    internal bool UsesElectionTimeout => Protocol is "raft" or "multi-paxos" or "zab";

    private string? CheckClients()
    {
        if (TickTime is < 1 or > 3_600_000)
            return InvalidValue("tickTime", TickTime, "milliseconds from 1 to 3600000");
        int min = MinSessionTimeout < 0 ? 2 * TickTime : MinSessionTimeout;
        int max = MaxSessionTimeout < 0 ? 20 * TickTime : MaxSessionTimeout;
        if (min > max)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"minSessionTimeout: {min} must not be larger than maxSessionTimeout, which is {max}"
            );
        int largest = Runtime.Membership.WindowCapacity.ShrinksWith(Protocol) ? Limits.MaxJuteBufferBytes : Limits.LargestRequestBytes;
        if (JuteMaxBuffer < 1024 || JuteMaxBuffer > largest)
            return InvalidValue("jute.maxbuffer", JuteMaxBuffer, $"bytes from 1024 to {largest}: a request becomes one {Protocol} entry");
        if (SuperDigest.Length > 0 && !SuperDigest.Contains(':', StringComparison.Ordinal))
            return "DigestAuthenticationProvider.superDigest: the value is not allowed; it must be user:BASE64";
        if (ContainerCheckIntervalMs is < 1 or > 3_600_000)
            return InvalidValue("znode.container.checkIntervalMs", ContainerCheckIntervalMs, "milliseconds from 1 to 3600000");
        if (ContainerMaxNeverUsedIntervalMs < 0)
            return InvalidValue("znode.container.maxNeverUsedIntervalMs", ContainerMaxNeverUsedIntervalMs, "0 or more");
        return ContainerMaxPerMinute < 1 ? InvalidValue("znode.container.maxPerMinute", ContainerMaxPerMinute, "1 or more") : null;
    }

    private string? CheckSizes()
    {
        long min = StorageOptions.MinSegmentBytes(EntryBytes);
        if (SegmentBytes < min || SegmentBytes % Limits.BlockBytes != 0)
            return InvalidValue(
                "segmentBytes",
                SegmentBytes,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"a multiple of {Limits.BlockBytes} and at least {min}, to hold four of the largest entries"
                )
            );
        if (Record.Length > 0 && Protocol == RegisterMember.Protocol)
            return InvalidValue(
                "record",
                Record,
                $"empty when the protocol is {Protocol}: the flight recorder supports only members with a client port"
            );
        if (Record.Length > 0 && IsRingAlone)
            return InvalidValue(
                "record",
                Record,
                $"empty when totem={Totem}: the flight recorder supports only members with a client port"
            );
        if (Record.Length > 0 && !Recording.IsSupported)
            return "record: " + Recording.Unsupported;
        if (RecordSize < 64 * 1024 * 1024)
            return InvalidValue("recordSize", RecordSize, "at least 67108864 bytes");
        if (CheckMemory() is { } budget)
            return budget;
        return SnapshotDueBytes < 64 * 1024 ? InvalidValue("snapshotDueBytes", SnapshotDueBytes, "at least 65536 bytes") : null;
    }

    private string? CheckLog() =>
        !s_logLevels.Contains(LogLevel) ? InvalidValue("logLevel", LogLevel, Or(s_logLevels))
        : !s_logFormats.Contains(LogFormat) ? InvalidValue("logFormat", LogFormat, Or(s_logFormats))
        : null;

    private static string Or(IReadOnlyList<string> words) => string.Join(", ", words.SkipLast(1)) + " or " + words[^1];

    private static string InvalidAddress(string key, string value, string allowed, string reason) =>
        $"{key}: '{value}' is not {allowed}: {reason}";

    internal static string InvalidValue(string key, object value, string allowed) =>
        string.Create(CultureInfo.InvariantCulture, $"{key}: '{value}' is not allowed; it must be {allowed}");
}
