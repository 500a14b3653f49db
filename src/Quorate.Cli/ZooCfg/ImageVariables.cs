namespace Quorate.Cli.ZooCfg;

/// <summary>Reads the <c>ZOO_*</c> variables of ZooKeeper's official container image, and guards those of Bitnami's image.</summary>
internal sealed class ImageVariables(Dictionary<string, string> environment)
{
    public const string Origin = "the ZOO_* variables";
    private const string Id = "ZOO_MY_ID";
    private const string Servers = "ZOO_SERVERS";
    private const string Extra = "ZOO_CFG_EXTRA";
    private const string Directory = "ZOO_CONF_DIR";

    /// <summary>The variables that stand for one key, with the image's defaults.</summary>
    public static readonly (string Variable, string Key, string? Default)[] Keys =
    [
        ("ZOO_DATA_DIR", "dataDir", "/data"),
        ("ZOO_DATA_LOG_DIR", "dataLogDir", "/datalog"),
        ("ZOO_TICK_TIME", "tickTime", "2000"),
        ("ZOO_INIT_LIMIT", "initLimit", null),
        ("ZOO_SYNC_LIMIT", "syncLimit", "2"),
        ("ZOO_PORT", "clientPort", null),
        ("ZOO_AUTOPURGE_SNAPRETAINCOUNT", "autopurge.snapRetainCount", null),
        ("ZOO_AUTOPURGE_PURGEINTERVAL", "autopurge.purgeInterval", null),
        ("ZOO_MAX_CLIENT_CNXNS", "maxClientCnxns", null),
        ("ZOO_STANDALONE_ENABLED", "standaloneEnabled", null),
        ("ZOO_ADMINSERVER_ENABLED", "admin.enableServer", null),
        ("ZOO_4LW_COMMANDS_WHITELIST", "4lw.commands.whitelist", null),
    ];

    /// <summary>The settings in deploy/Dockerfile. They are defaults, so they must not override a ZooKeeper configuration.</summary>
    public static readonly string[] OwnDefaults =
    [
        "QUORATE_DATA=/var/lib/quorate/data",
        "QUORATE_ZOOKEEPER=[::]:2181",
        "QUORATE_HTTP=[::]:8080",
    ];

    /// <summary>Bitnami's security switches, with the test of whether the member provides that protection.</summary>
    private static readonly Dictionary<string, Func<QuorateOptions, bool>> s_bitnami = new()
    {
        ["ZOO_ENABLE_AUTH"] = static o => o.Compatibility.HasSasl,
        ["ZOO_ENABLE_QUORUM_AUTH"] = static o => o.PeerTlsFiles is not null || SecretSettings.AuthenticatesMembers(o),
        ["ZOO_TLS_CLIENT_ENABLE"] = static o => o.TlsFiles is not null,
        ["ZOO_TLS_QUORUM_ENABLE"] = static o => o.PeerTlsFiles is not null,
    };

    private bool IsOwnImage => this[EnvironmentSettings.Image] is not null;

    /// <summary>Gets whether the environment describes a ZooKeeper server.</summary>
    public bool DescribesServer =>
        MountedFile is not null
        || Names.Any(name => (IsOfficial(name) && name != "ZOO_PORT") || name == "ZOO_SERVER_ID" || IsBitnamiSwitch(name));

    /// <summary>Gets the zoo.cfg that the official image would use instead of its variables.</summary>
    public string? MountedFile =>
        (this[Directory] ?? (IsOwnImage ? "/conf" : null)) is { } directory
        && Path.Join(directory, "zoo.cfg") is var path
        && File.Exists(path)
            ? path
            : null;

    /// <summary>Gets the directory of the scripts when there is no zoo.cfg.</summary>
    public string? ScriptDirectory => this[Directory] ?? (IsOwnImage ? "/conf" : null);

    private IEnumerable<string> Names =>
        environment
            .Keys.Where(name => name.StartsWith("ZOO_", StringComparison.Ordinal) && this[name] is not null)
            .Order(StringComparer.Ordinal);

    // Kubernetes sets ZOO_PORT=tcp://... if there is a Service named zoo.
    private string? this[string name] =>
        SettingValues.Unquote(environment.GetValueOrDefault(name, "")) is { Length: > 0 } value
        && !value.StartsWith("tcp://", StringComparison.Ordinal)
            ? value
            : null;

    public bool IsOwnDefault(KeyValuePair<string, string> variable) =>
        IsOwnImage && OwnDefaults.Contains($"{variable.Key}={variable.Value}");

    /// <summary>Returns the ID that the official image would write to a missing myid file.</summary>
    public ZooEntry? FallbackId(bool hasFile) =>
        this[Id] is { } id ? new ZooEntry("myid", id, Id)
        : !hasFile || IsOwnImage ? new ZooEntry("myid", "1", $"the default of {Id}")
        : null;

    /// <summary>Returns the lines of the zoo.cfg that the official image would generate.</summary>
    public IEnumerable<ZooEntry> Lines(ZooConfiguration zoo)
    {
        foreach (var (variable, key, fallback) in Keys)
        {
            if ((this[variable] ?? fallback) is { } value)
                yield return new ZooEntry(key, value, this[variable] is null ? $"the default of {variable}" : variable);
        }
        string[] servers = ConfigText.Words(this[Servers] ?? $"server.1=localhost:2888:3888;{this["ZOO_PORT"] ?? "2181"}");
        if (!servers.All(static line => line.Contains('=', StringComparison.Ordinal)))
            zoo.Refuse($"{Servers}: write each server as server.N=HOST:2888:3888;2181, with spaces between the servers");
        foreach (var entry in JavaProperties.Parse(string.Join('\n', servers), static _ => Servers))
            yield return entry;
        foreach (var entry in JavaProperties.Parse(string.Join('\n', ConfigText.Words(this[Extra] ?? "")), static _ => Extra))
            yield return entry;
    }

    /// <summary>Reports the variables that were not applied, and refuses those whose protection would be lost.</summary>
    public void Conclude(ZooConfiguration zoo, bool hasFile)
    {
        foreach (string name in Names.Where(name => name is not (Id or Directory) && (hasFile || !IsOfficial(name))))
        {
            var entry = new ZooEntry(name, this[name]!, EnvironmentSettings.Source);
            zoo.Report(entry);
            bool isLost =
                IsBitnamiSwitch(name) ? !s_bitnami[name](zoo.Options)
                : name != Extra && name.StartsWith("ZOO_CFG_", StringComparison.Ordinal) ? !HasKey(zoo, name["ZOO_CFG_".Length..])
                : !hasFile && name is "ZOO_SERVER_ID" or "ZOO_SERVER_USERS";
            if (isLost)
                entry.Refuse("Bitnami's variables are not read; use the zoo.cfg, java.env and JAAS file that its image has generated");
            else if (IsOfficial(name))
                entry.Mark(ZooStatus.NoEffect, "ignored, because there is a zoo.cfg", isWarning: name == Extra);
            else if (hasFile || name.StartsWith("ZOO_LOG", StringComparison.Ordinal))
                entry.Mark(ZooStatus.NoEffect, "not read");
            else
            {
                string? near = Settings.Nearest(name, [Id, Servers, Extra, .. Keys.Select(static k => k.Variable)]);
                entry.Mark(
                    ZooStatus.Unknown,
                    "ignored, because the official image has no such variable" + (near is null ? "" : $"; did you mean {near}?"),
                    isWarning: true
                );
            }
        }
    }

    private static bool HasKey(ZooConfiguration zoo, string name) =>
        zoo.Entries.Any(entry => SettingValues.Normalize(entry.Key) == SettingValues.Normalize(name));

    private static bool IsOfficial(string name) => name is Id or Servers or Extra || Keys.Any(k => k.Variable == name);

    private bool IsBitnamiSwitch(string name) =>
        s_bitnami.ContainsKey(name) && (SettingValues.Flag(this[name]!, out bool isOn) is not null || isOn);
}
