using System.Globalization;

namespace Quorate;

/// <summary>A setting: its name everywhere, what it is for, and how a text becomes its value.</summary>
/// <param name="Name">The key in a file, after --set, and (upper case, QUORATE_ before it) in the environment. Where ZooKeeper has the setting, the name is ZooKeeper's.</param>
/// <param name="Value">What to write for its value.</param>
/// <param name="About">One line.</param>
/// <param name="Put">Sets it; returns why it cannot, or null.</param>
/// <param name="Get">Its present value as text.</param>
public sealed record Setting(string Name, string Value, string About, Func<QuorateOptions, string, string?> Put, Func<QuorateOptions, string> Get)
{
    /// <summary>QUORATE_TICKTIME for tickTime, QUORATE_JUTE_MAXBUFFER for jute.maxbuffer.</summary>
    public string EnvironmentName => EnvironmentNameOf(Name);

    /// <summary>Another name for it: that of the property in .NET, or ZooKeeper's, where it has other letters.</summary>
    internal string Alias { get; init; } = "";

    /// <summary>It is about the process of `quorate serve`; an application that embeds a member has its own way.</summary>
    internal bool OfServe { get; init; }

    /// <summary>Its value is nobody's business on a screen.</summary>
    internal bool IsSecret { get; init; }

    /// <summary>Returns the value for a message or a listing; a secret is only reported as given.</summary>
    internal string Show(QuorateOptions options) => IsSecret && Get(options).Length > 0 ? "(given)" : Get(options);

    public static string EnvironmentNameOf(string name) => "QUORATE_" + name.ToUpperInvariant().Replace('.', '_').Replace('-', '_');
}

/// <summary>Every setting of a member. Flags, environment, files, --set and .NET's configuration all read this table.</summary>
public static class Settings
{
    private const string Members = "ID=HOST:PORT,...";

    public static IReadOnlyList<Setting> All { get; } =
    [
        Number("id", "N", "this member's number in its cluster, 1 to 254", (o, v) => o.Id = v, o => o.Id),
        Text("members", Members, "every member with the address where the others reach it; none: a cluster of one",
            (o, v) => o.Members = v, o => o.Members),
        Text("peer", "HOST:PORT", "where this member listens to the others; default: its own address in members",
            (o, v) => o.Peer = v, o => o.Peer),
        Text("data", "DIR", "the data directory: log, snapshots and identity",
            (o, v) => o.Data = v, o => o.Data) with { Alias = "dataDir" },
        Text("zookeeper", "HOST:PORT", "where ZooKeeper's clients connect; port 0 picks a free one",
            (o, v) => o.ZooKeeper = v, o => o.ZooKeeper),
        Text("secureClientPort", "PORT|HOST:PORT", "where clients connect with TLS; a port alone: on the host of zookeeper",
            (o, v) => o.SecureClientPort = v, o => o.SecureClientPort),
        Text("tlsCertificate", "FILE", "this member's certificate, PEM or PKCS12",
            (o, v) => o.TlsCertificate = v, o => o.TlsCertificate) with { Alias = "ssl.keyStore.location" },
        Text("tlsKey", "FILE", "its private key, PEM; default: it stands in tlsCertificate", (o, v) => o.TlsKey = v, o => o.TlsKey),
        Text("tlsPassword", "PASSWORD", "the password of the key, or of the PKCS12 file",
            (o, v) => o.TlsPassword = v, o => o.TlsPassword) with { Alias = "ssl.keyStore.password", IsSecret = true },
        Text("tlsAuthority", "FILE", "whose certificates are believed, PEM or PKCS12; default: those that the system knows",
            (o, v) => o.TlsAuthority = v, o => o.TlsAuthority) with { Alias = "ssl.trustStore.location" },
        Text("tlsAuthorityPassword", "PASSWORD", "the password of a PKCS12 file of authorities",
            (o, v) => o.TlsAuthorityPassword = v, o => o.TlsAuthorityPassword) with { Alias = "ssl.trustStore.password", IsSecret = true },
        Text("tlsClients", "none|want|need", "whether clients show a certificate; default: need when tlsAuthority is given, else none",
            (o, v) => o.TlsClients = v, o => o.TlsClients) with { Alias = "ssl.clientAuth" },
        Text("tlsMembers", "false|true|FILE",
            "members speak TLS with each other, too; FILE: the authority of their certificates, when it is another one",
            (o, v) => o.TlsMembers = v, o => o.TlsMembers) with { Alias = "sslQuorum" },
        Text("users", "FILE", "who may use typed primitives, and which: lines of `quorate user add`; default: everybody, all",
            (o, v) => o.Users = v, o => o.Users),
        Text("auditLog", "FILE", "a line of JSON for each change: who, what, name, outcome", (o, v) => o.AuditLog = v, o => o.AuditLog),
        Text("http", "HOST:PORT|https://HOST:PORT|none", "where /health, /metrics and the commands are answered; none: nowhere",
            (o, v) => o.Http = v, o => o.Http),
        Text("httpChanges", "anyone|operator",
            "who may change the cluster over HTTP: anyone who reaches the port, or who shows operator.key of the data directory; " +
            "with users it is operator, unless it is set",
            (o, v) => o.HttpChanges = v, o => o.HttpChanges),
        Text("protocol", string.Join('|', QuorateOptions.Protocols), "how decisions are made", (o, v) => o.Protocol = v, o => o.Protocol),
        Text("keys", "FILE", "pbft: the common keys file, with a line of `quorate keys new` for each member",
            (o, v) => o.Keys = v, o => o.Keys),
        Text("quorums", "majority|...",
            "whose votes decide, when a cluster is formed: weights:1=2,2=1,3=1 · zones:1=a,2=a,3=b · flexible:ELECT/DECIDE",
            (o, v) => o.Quorums = v, o => o.Quorums),
        Millis("electionTimeoutMs", "silence after which a leader is replaced; more for members in different regions",
            (o, v) => o.ElectionTimeoutMs = v, o => o.ElectionTimeoutMs),
        Text("election", "fast|leader|auth", "zab: how it finds its leader", (o, v) => o.Election = v, o => o.Election),
        Millis("electionWaitMs", "zab: how long a quorum's proposal of a leader must stay the best",
            (o, v) => o.ElectionWaitMs = v, o => o.ElectionWaitMs),
        Text("totem", "log|agreed|safe", "totem: a log with the tree, or messages for everybody in one order and no log",
            (o, v) => o.Totem = v, o => o.Totem),
        Text("labels", "KEY=VALUE,...",
            "what there is to say of this member: zone=a,rack=r3; replicas of partition groups stand in different zones, racks and hosts",
            (o, v) => o.Labels = v, o => o.Labels) with { Alias = "label" },
        Text("groups", "NAME=PARTITIONS[:PROTOCOL],...", "partition groups that are to exist: whoever leads makes those that are missing",
            (o, v) => o.Groups = v, o => o.Groups),
        Text("storage", "disk|mapped|memory", "what a write survives: the machine, the process, nothing",
            (o, v) => o.Storage = v, o => o.Storage),
        Flag("formWithQuorum",
            "form a new cluster when only a majority of members is there; should the others ever form without these, there are two",
            (o, v) => o.FormWithQuorum = v, o => o.FormWithQuorum),
        Millis("tickTime", "the unit of session time-outs", (o, v) => o.TickTime = v, o => o.TickTime),
        Millis("minSessionTimeout", "the shortest session time-out; -1: two ticks",
            (o, v) => o.MinSessionTimeout = v, o => o.MinSessionTimeout),
        Millis("maxSessionTimeout", "the longest session time-out; -1: twenty ticks",
            (o, v) => o.MaxSessionTimeout = v, o => o.MaxSessionTimeout),
        Number("maxClientCnxns", "N", "connections that one address may have; 0: any number",
            (o, v) => o.MaxClientCnxns = v, o => o.MaxClientCnxns),
        Text("4lw.commands.whitelist", "WORDS|*",
            "four-letter words that are answered; empty: all, but without wchc, wchp, crst and srst for other machines",
            (o, v) => o.FourLetterWords = v, o => o.FourLetterWords) with { Alias = nameof(QuorateOptions.FourLetterWords) },
        Bytes("jute.maxbuffer", "the largest request, up to 4186112; clients need the same value for nodes above 1 MiB",
            (o, v) => o.JuteMaxBuffer = (int)v, o => o.JuteMaxBuffer),
        Text("DigestAuthenticationProvider.superDigest", "USER:BASE64", "the digest identity that no access list binds",
            (o, v) => o.SuperDigest = v, o => o.SuperDigest) with { Alias = nameof(QuorateOptions.SuperDigest), IsSecret = true },
        Flag("extendedTypesEnabled", "container and TTL nodes may be made",
            (o, v) => o.ExtendedTypesEnabled = v, o => o.ExtendedTypesEnabled),
        Millis("znode.container.checkIntervalMs", "how often container and TTL nodes that are due are looked for",
            (o, v) => o.ContainerCheckIntervalMs = v, o => o.ContainerCheckIntervalMs)
                with { Alias = nameof(QuorateOptions.ContainerCheckIntervalMs) },
        Number("znode.container.maxPerMinute", "N", "how many of them go in a minute",
            (o, v) => o.ContainerMaxPerMinute = v, o => o.ContainerMaxPerMinute)
                with { Alias = nameof(QuorateOptions.ContainerMaxPerMinute) },
        Whole("znode.container.maxNeverUsedIntervalMs", "MS",
            "a container that never had a child goes so long after its last change; 0: it stays",
            SettingUnit.Millis, long.MaxValue, (o, v) => o.ContainerMaxNeverUsedIntervalMs = v, o => o.ContainerMaxNeverUsedIntervalMs)
                with { Alias = nameof(QuorateOptions.ContainerMaxNeverUsedIntervalMs) },
        Flag("enforceQuota", "refuse writes that would exceed a quota's hard limit", (o, v) => o.EnforceQuota = v, o => o.EnforceQuota),
        Bytes("segmentBytes", "the size of one file of the log", (o, v) => o.SegmentBytes = (int)v, o => o.SegmentBytes),
        Bytes("snapshotDueBytes", "how much log makes a snapshot due",
            (o, v) => o.SnapshotDueBytes = v, o => o.SnapshotDueBytes, long.MaxValue),
        Bytes("memoryBudget", "memory for data; above it, writes that add data are refused; 0: about 40% of what the process may use",
            (o, v) => o.MemoryBudget = v, o => o.MemoryBudget, long.MaxValue),
        Bytes("clientMemoryBudget",
            "memory for watches, subscriptions, HTTP streams and client buffers; 0: 25% of what the process may use",
            (o, v) => o.ClientMemoryBudget = v, o => o.ClientMemoryBudget, long.MaxValue),
        Text("record", "DIR", "keep everything that this member hears, for `quorate replay`", (o, v) => o.Record = v, o => o.Record),
        Bytes("recordSize", "how much of it is kept", (o, v) => o.RecordSize = v, o => o.RecordSize, long.MaxValue),
        Text("recordKey", "FILE", "the key that seals it; default: record.key in the data directory",
            (o, v) => o.RecordKey = v, o => o.RecordKey),
        Text("logLevel", "debug|info|warn|error", "the least important lines that the log has",
            (o, v) => o.LogLevel = v, o => o.LogLevel) with { OfServe = true },
        Text("logFormat", "text|json", "json: one object a line, for programs that collect logs",
            (o, v) => o.LogFormat = v, o => o.LogFormat) with { OfServe = true },
        Text("pidFile", "FILE", "a file that gets this process's own id", (o, v) => o.PidFile = v, o => o.PidFile) with { OfServe = true },
    ];

    /// <summary>
    /// Null when there is none of that name. Case does not count, nor what stands between the letters: tickTime, TickTime and TICKTIME are
    /// one name.
    /// </summary>
    public static Setting? Find(string name)
    {
        string letters = SettingValues.Letters(name), plain = SettingValues.Letters(ZooKeeperSettings.WithoutPrefix(name));
        return letters.Length == 0 ? null : All.FirstOrDefault(s => Is(s, letters)) ?? All.FirstOrDefault(s => Is(s, plain));
    }

    /// <summary>The known name that looks most like this one, when one does.</summary>
    public static string? Nearest(string name, IEnumerable<string> known)
    {
        var (nearest, distance) = known.Select(k => (k, Distance(k.ToUpperInvariant(), name.ToUpperInvariant())))
            .OrderBy(p => p.Item2).ThenBy(p => p.k, StringComparer.Ordinal).FirstOrDefault();
        return nearest is not null && distance <= Math.Max(1, name.Length / 3) ? nearest : null;
    }

    private static bool Is(Setting setting, string letters) =>
        SettingValues.Letters(setting.Name) == letters || SettingValues.Letters(setting.Alias) == letters;

    private static Setting Text(string name, string value, string about, Action<QuorateOptions, string> put,
        Func<QuorateOptions, string> get) =>
        new(name, value, about, (o, v) =>
        {
            put(o, SettingValues.Plain(v));
            return null;
        }, get);

    private static Setting Number(string name, string value, string about, Action<QuorateOptions, int> put,
        Func<QuorateOptions, int> get) =>
        Whole(name, value, about, SettingUnit.None, int.MaxValue, (o, v) => put(o, (int)v), o => get(o));

    private static Setting Millis(string name, string about, Action<QuorateOptions, int> put, Func<QuorateOptions, int> get) =>
        Whole(name, "MS", about, SettingUnit.Millis, int.MaxValue, (o, v) => put(o, (int)v), o => get(o));

    private static Setting Bytes(string name, string about, Action<QuorateOptions, long> put, Func<QuorateOptions, long> get,
        long most = int.MaxValue) =>
        Whole(name, "BYTES", about, SettingUnit.Bytes, most, put, get);

    private static Setting Whole(string name, string value, string about, SettingUnit unit, long most, Action<QuorateOptions, long> put,
        Func<QuorateOptions, long> get) =>
        new(name, value, about, (o, v) =>
        {
            if (SettingValues.Number(v, unit, int.MinValue, most, out long number) is { } wrong) return wrong;
            put(o, number);
            return null;
        }, o => get(o).ToString(CultureInfo.InvariantCulture));

    private static Setting Flag(string name, string about, Action<QuorateOptions, bool> put, Func<QuorateOptions, bool> get) =>
        new(name, "true|false", about, (o, v) =>
        {
            if (SettingValues.Flag(v, out bool flag) is { } wrong) return wrong;
            put(o, flag);
            return null;
        }, o => get(o) ? "true" : "false");

    /// <summary>Levenshtein's.</summary>
    private static int Distance(string a, string b)
    {
        int[] row = [.. Enumerable.Range(0, b.Length + 1)];
        for (int i = 1; i <= a.Length; i++)
        {
            int corner = row[0];
            row[0] = i;
            for (int j = 1; j <= b.Length; j++)
            {
                int above = row[j];
                row[j] = Math.Min(Math.Min(above, row[j - 1]) + 1, corner + (a[i - 1] == b[j - 1] ? 0 : 1));
                corner = above;
            }
        }
        return row[^1];
    }
}
