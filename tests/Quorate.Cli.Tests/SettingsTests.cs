using System.Globalization;
using System.Text;
using Quorate.Cli.Serve;
using Quorate.Commands;

namespace Quorate.Cli.Tests;

/// <summary>Tests the parsing of settings from every source.</summary>
public class SettingsTests
{
    private static QuorateOptions Read(
        string? json = null,
        Dictionary<string, string>? environment = null,
        string[]? sets = null,
        params GivenSetting[] flags
    )
    {
        using var directory = new TemporaryDirectory();
        string? file = json is null ? null : Path.Combine(directory.Path, "c.json");
        if (file is not null)
            File.WriteAllText(file, json);
        return ServeSettings.Read(file, environment ?? [], sets ?? [], flags);
    }

    private static string ErrorOf(Action read)
    {
        var error = Assert.Throws<CommandException>(read);
        Assert.Equal(2, error.Code);
        Assert.DoesNotContain('\n', error.Message);
        return error.Message;
    }

    private static string[] NoticesOf(QuorateOptions options) => [.. options.Notices.Select(n => n.Text)];

    [Fact]
    public void Later_layers_win_over_earlier_ones()
    {
        var options = Read(
            """{ "tickTime": 100, "maxClientCnxns": 1, "data": "from-file", "id": 7, "http": "none" } // a comment is fine""",
            new()
            {
                ["QUORATE_MAXCLIENTCNXNS"] = "2",
                ["QUORATE_DATA"] = "from-environment",
                ["QUORATE_ID"] = "8",
                ["PATH"] = "/bin",
            },
            ["data=from-set", "id=9"],
            new GivenSetting("id", "10", "--id")
        );
        Assert.Equal((100, 2, "from-set", 10, "none"), (options.TickTime, options.MaxClientCnxns, options.Data, options.Id, options.Http));
        Assert.Empty(options.Notices);
    }

    /// <summary>Accepts the names of ZooKeeper and of .NET in any case.</summary>
    [Theory]
    [InlineData("tickTime")]
    [InlineData("ticktime")]
    [InlineData("TickTime")]
    [InlineData("TICK_TIME")]
    [InlineData("zookeeper.tickTime")]
    public void A_name_is_found_however_it_is_written(string name) => Assert.Equal(500, Read(sets: [name + "=500"]).TickTime);

    [Fact]
    public void Listen_is_another_name_of_the_client_address()
    {
        Assert.Equal("127.0.0.1:1", Read("""{ "Listen": "127.0.0.1:1" }""").ZooKeeper);
        Assert.Equal("127.0.0.1:2", Read(environment: new() { ["QUORATE_LISTEN"] = "127.0.0.1:2" }).ZooKeeper);
        Assert.Equal("127.0.0.1:3", Read(sets: ["zookeeper=127.0.0.1:3"]).Listen);
    }

    [Fact]
    public void Every_setting_has_the_name_of_its_property_too()
    {
        foreach (var p in typeof(QuorateOptions).GetProperties().Where(p => p.CanWrite))
            Assert.NotNull(Settings.Find(p.Name));
        Assert.Equal("4lw.commands.whitelist", Settings.Find("FourLetterWords")!.Name);
        Assert.Equal(Settings.All.Count, Settings.All.Select(s => SettingValues.Normalize(s.Name)).Distinct().Count());
    }

    [Theory]
    [InlineData("QUORATE_TICKTIME")]
    [InlineData("Quorate__TickTime")]
    [InlineData("QUORATE__TICKTIME")]
    [InlineData("Quorate:TickTime")]
    public void Environment_variables_use_Quorate_names_or_dotnet_names(string variable) =>
        Assert.Equal(500, Read(environment: new() { [variable] = "500" }).TickTime);

    [Fact]
    public void Members_may_be_a_list_or_an_object_in_every_place()
    {
        const string both = "1=a:7101,2=b:7102";
        Assert.Equal(both, Read("""{ "members": { "1": "a:7101", "2": "b:7102" } }""").Members);
        Assert.Equal(both, Read("""{ "Members": ["1=a:7101", "2=b:7102"] }""").Members);
        Assert.Equal(both, Read(environment: new() { ["Quorate__Members__1"] = "a:7101", ["Quorate__Members__2"] = "b:7102" }).Members);
    }

    [Theory]
    [InlineData("1=a:7101,2=b:7102,")]
    [InlineData(" 1 = a:7101 , 2 = b:7102 ")]
    [InlineData("1=a:7101\n2=b:7102\n")]
    [InlineData("1=a:7101;2=b:7102")]
    [InlineData("\"1=a:7101,2=b:7102\"")]
    public void Members_are_parsed_in_every_common_notation(string members) =>
        Assert.Equal([((byte)1, "a:7101"), ((byte)2, "b:7102")], Read(sets: ["members=" + members]).ParseMembers());

    [Theory]
    [InlineData("orders=8,cache=4:primary-backup,")]
    [InlineData(" orders = 8 ; cache = 4 : Primary_Backup ")]
    [InlineData("orders:8\ncache:protocol=primary-backup:partitions=4")]
    public void Groups_are_parsed_in_every_common_notation(string groups) => AssertBothGroups(Read(sets: ["groups=" + groups]));

    [Fact]
    public void A_group_is_partitioned_by_key_however_the_option_is_spelled()
    {
        QuorateOptions[] spellings =
        [
            Read(sets: ["groups=carts=16:partition-by=key,orders=8"]),
            Read("""{ "groups": { "carts": { "partitions": 16, "partitionBy": "Key" }, "orders": 8 } }"""),
            Read(environment: new() { ["Quorate__Groups__carts__PartitionBy"] = "key", ["Quorate__Groups__orders"] = "8" }),
        ];
        Assert.All(spellings, options => Assert.Equal([true, null], options.WantedGroups().Select(static g => g.IsByKey)));
        Assert.EndsWith(
            "partition-by is name or key, not 'hash'",
            ErrorOf(() => Read(sets: ["groups=carts=2:partition-by=hash"])),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Groups_may_be_a_list_or_an_object_in_every_place()
    {
        AssertBothGroups(Read("""{ "groups": { "orders": 8, "cache": { "partitions": 4, "protocol": "primary-backup" } } }"""));
        AssertBothGroups(Read("""{ "Quorate": { "Groups": ["orders=8", "cache=4:primary-backup"] } }"""));
        AssertBothGroups(
            Read(
                environment: new()
                {
                    ["Quorate__Groups__orders"] = "8",
                    ["Quorate__Groups__cache__Partitions"] = "4",
                    ["Quorate__Groups__cache__Protocol"] = "primary-backup",
                }
            )
        );
        Assert.Equal(["shop.eu", "2024"], Read("""{ "groups": { "shop.eu": {}, "2024": 3 } }""").WantedGroups().Select(g => g.Name));
        Assert.Equal(
            ["memory", null],
            Read("""{ "groups": { "cache": { "storage": "Memory" }, "orders": 8 } }""").WantedGroups().Select(g => g.Storage)
        );
        Assert.Equal(["mapped"], Read(sets: ["groups=cache=4:storage=mapped"]).WantedGroups().Select(g => g.Storage));
        Assert.Empty(Read(environment: new() { ["QUORATE_GROUPS"] = " " }).WantedGroups());
        Assert.StartsWith(
            "groups: 'cache:partition=4': unknown group option 'partition': use partitions, ",
            ErrorOf(() => Read("""{ "groups": { "cache": { "partition": 4 } } }""")),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("films=4:label=disk=ssd:label=zone=a:label=zone=b,orders=8")]
    [InlineData("films=4 : Labels = Disk = SSD : label = zone=b : label=zone=a; orders:8")]
    public void Labels_of_a_group_are_parsed_in_every_common_notation(string groups) => AssertGroupLabels(Read(sets: ["groups=" + groups]));

    [Fact]
    public void Labels_of_a_group_may_be_a_string_a_list_or_an_object()
    {
        AssertGroupLabels(Read("""{ "groups": { "films": { "partitions": 4, "labels": "disk=ssd zone=a,b" }, "orders": {} } }"""));
        AssertGroupLabels(Read("""{ "groups": { "films": { "label": ["zone=a,b", "disk=ssd"] }, "orders": 8 } }"""));
        AssertGroupLabels(Read("""{ "groups": { "films": { "labels": { "disk": "ssd", "zone": ["a", "b"] } }, "orders": 8 } }"""));
        AssertGroupLabels(Read("""{ "groups": ["films=4:label=disk=ssd:label=zone=a:label=zone=b", "orders=8"] }"""));
        AssertGroupLabels(
            Read(
                environment: new()
                {
                    ["Quorate__Groups__films__Labels__zone"] = "a,b",
                    ["Quorate__Groups__films__Labels__disk"] = "ssd",
                    ["Quorate__Groups__orders"] = "8",
                }
            )
        );
    }

    private static void AssertGroupLabels(QuorateOptions options) =>
        Assert.Equal(
            [("films", "disk=ssd,zone=a,b"), ("orders", "")],
            options.WantedGroups().Select(static g => (g.Name, Wire.Labels.Text(g.Labels)))
        );

    private static void AssertBothGroups(QuorateOptions options) =>
        Assert.Equal(
            [("orders", 8, null), ("cache", 4, "primary-backup")],
            options.WantedGroups().Select(g => (g.Name, g.Partitions!.Value, g.Protocol))
        );

    [Theory]
    [InlineData("groups: '8': a group needs a name: write NAME=PARTITIONS, as in orders=8", "groups=orders 8")]
    [InlineData("groups: 'orders=257': A group must have 1 to 256 partitions, but 257 were requested.", "groups=orders=257")]
    [InlineData("groups: 'orders=8:rafft': A group cannot use the protocol \"rafft\". Use one of raft, ", "groups=orders=8:rafft")]
    [InlineData("groups: 'orders=8:colour=red': unknown group option 'colour': use partitions, ", "groups=orders=8:colour=red")]
    [InlineData("groups: 'orders=8:storage=tape': A group cannot use the storage \"tape\". Use \"disk\"", "groups=orders=8:storage=tape")]
    [InlineData("groups: 'orders=8:replicas=two': 'two' is not a valid number of replicas", "groups=orders=8:replicas=two")]
    [InlineData("groups: 'films:label=ssd': 'ssd' is not a valid label: write KEY=VALUE, as in zone=a", "groups=films:label=ssd")]
    [InlineData("groups: 'b' after 'films:label=zone=a' may be a label or a group: ", "groups=films:label=zone=a,b")]
    [InlineData("groups: 'rack=3' after 'films:label=disk=ssd' may be a label", "groups=films:label=disk=ssd,rack=3")]
    [InlineData("groups: 'default=8': The name \"default\" is reserved for the built-in group", "groups=default=8")]
    [InlineData("groups: ORDERS appears twice in orders,ORDERS=4", "groups=orders,ORDERS=4")]
    [InlineData("groups: 'orders' is not allowed; it must be empty when the protocol is totem", "groups=orders", "protocol=totem")]
    public void An_invalid_group_is_refused_in_one_line(string error, params string[] sets) =>
        Assert.StartsWith(error, ErrorOf(() => Read(sets: sets)), StringComparison.Ordinal);

    [Theory]
    [InlineData("zone=a,rack=r3")]
    [InlineData(" Zone = A ; RACK = r3 ")]
    [InlineData("rack=r3\nzone=a\nzone=a\n")]
    [InlineData("\"zone=a rack=r3\"")]
    public void Labels_are_parsed_in_every_common_notation(string labels) => AssertLabels(Read(sets: ["labels=" + labels]));

    [Fact]
    public void Labels_may_be_a_list_or_an_object_in_every_place()
    {
        AssertLabels(Read("""{ "labels": { "zone": "a", "rack": "R3" } }"""));
        AssertLabels(Read("""{ "Quorate": { "Labels": ["zone=a", "rack=r3"] } }"""));
        AssertLabels(Read(environment: new() { ["QUORATE_LABELS"] = "zone=a,rack=r3" }));
        AssertLabels(Read(environment: new() { ["QUORATE_LABELS_ZONE"] = "a", ["Quorate__Labels__Rack"] = "r3" }));
        Assert.Equal("", Read(environment: new() { ["QUORATE_LABELS"] = " " }).Labels);
    }

    private static void AssertLabels(QuorateOptions options) => Assert.Equal("rack=r3,zone=a", options.Labels);

    [Theory]
    [InlineData("labels: 'a' is not a valid label: write KEY=VALUE, as in zone=a", "labels=a")]
    [InlineData("labels: 'b' is not a valid label: write KEY=VALUE", "labels=zone=a,b")]
    [InlineData("labels: 'zone=' is not a valid label: keys and values need 1 to 63 letters, ", "labels=zone=")]
    [InlineData("labels: 'zone=a=b' is not a valid label: ", "labels=zone=a=b")]
    [InlineData("labels: the label 'zone' can have only one value, but both 'a' and 'b' were given", "labels=zone=a,zone=B")]
    [InlineData("labels: 'zone=a' is not allowed; it must be empty when the protocol is caspaxos", "labels=zone=a", "protocol=caspaxos")]
    public void Invalid_labels_are_refused_in_one_line(string error, params string[] sets) =>
        Assert.StartsWith(error, ErrorOf(() => Read(sets: sets)), StringComparison.Ordinal);

    [Theory]
    [InlineData("storage=Disk", "disk")]
    [InlineData("storage= MAPPED ", "mapped")]
    [InlineData("storage=\"memory\"", "memory")]
    [InlineData("protocol=Multi_Paxos", "multi-paxos")]
    [InlineData("protocol=ZAB", "zab")]
    [InlineData("extendedTypesEnabled=False", "false")]
    [InlineData("extendedTypesEnabled=no", "false")]
    [InlineData("formWithQuorum=yes", "true")]
    [InlineData("formWithQuorum=1", "true")]
    [InlineData("tickTime=2s", "2000")]
    [InlineData("tickTime=500 ms", "500")]
    [InlineData("tickTime=00:00:03", "3000")]
    [InlineData("tickTime=2000.0", "2000")]
    [InlineData("maxSessionTimeout=5min", "300000")]
    [InlineData("segmentBytes=64MiB", "67108864")]
    [InlineData("recordSize=2GiB", "2147483648")]
    [InlineData("recordSize=2_000_000_000", "2000000000")]
    [InlineData("jute.maxbuffer=2MiB", "2097152")]
    [InlineData("maxClientCnxns=-1", "-1")]
    [InlineData("logLevel=Warning", "warn")]
    [InlineData("4lw.commands.whitelist=ruok, mntr", "ruok,mntr")]
    public void A_value_is_parsed_in_every_common_notation(string set, string value)
    {
        var options = Read(sets: [set]);
        Assert.Equal(value, Settings.Find(set.Split('=')[0])!.Get(options));
    }

    [Theory]
    [InlineData("segmentBytes=64MB", "write 64MiB or 64000000")]
    [InlineData("recordSize=2g", "write 2GiB or 2000000000")]
    [InlineData("tickTime=2.000", "is not a number of milliseconds, as in 2000 or 2s")]
    [InlineData("tickTime=1,000", "is not a number of milliseconds")]
    [InlineData("maxSessionTimeout=24:00:00", "is not a number of milliseconds")]
    [InlineData("segmentBytes=3GiB", "is too large")]
    [InlineData("id=7x", "is not a number")]
    [InlineData("extendedTypesEnabled=maybe", "is neither true nor false")]
    [InlineData("zookeeper=2181", "the host is missing; did you mean 127.0.0.1:2181?")]
    [InlineData("zookeeper=*:2181", "write 0.0.0.0:2181")]
    [InlineData("http=http://0.0.0.0:8080/", "write 0.0.0.0:8080")]
    [InlineData("peer=fe80::1:7101", "[fe80::1]:7101")]
    public void An_ambiguous_value_is_refused_with_what_to_write(string set, string hint) =>
        Assert.Contains(hint, ErrorOf(() => Read(sets: [set])), StringComparison.Ordinal);

    [Fact]
    public void An_unknown_key_is_an_error_that_names_the_nearest_known_one()
    {
        Assert.Equal("there is no setting 'tickTme' (--set); did you mean tickTime?", ErrorOf(() => Read(sets: ["tickTme=1"])));
        Assert.Equal("there is no setting 'colour' (--set)", ErrorOf(() => Read(sets: ["colour=red"])));
        Assert.EndsWith(
            "c.json line 2); did you mean maxClientCnxns?",
            ErrorOf(() => Read("{\n\"maxClientCnxn\": 1 }")),
            StringComparison.Ordinal
        );
        Assert.EndsWith("did you mean initLimit?", ErrorOf(() => Read(sets: ["initLimt=5"])), StringComparison.Ordinal);
    }

    /// <summary>Images and orchestrators add environment variables, which must not keep a member from starting.</summary>
    [Fact]
    public void An_unknown_variable_is_a_warning_and_those_of_Kubernetes_are_ignored()
    {
        var options = Read(
            environment: new()
            {
                ["QUORATE_SERVICE_HOST"] = "10.0.0.1",
                ["QUORATE_SERVICE_PORT"] = "2181",
                ["QUORATE_SERVICE_PORT_CLIENT"] = "2181",
                ["QUORATE_PORT"] = "tcp://10.0.0.1:2181",
                ["QUORATE_PORT_2181_TCP"] = "tcp://10.0.0.1:2181",
                ["QUORATE_PORT_2181_TCP_PROTO"] = "tcp",
                ["QUORATE_PORT_2181_TCP_PORT"] = "2181",
                ["QUORATE_PORT_2181_TCP_ADDR"] = "10.0.0.1",
                ["QUORATE_PEERS_SERVICE_HOST"] = "10.0.0.2",
                ["QUORATE_PEERS_PORT_7101_TCP"] = "tcp://10.0.0.2:7101",
                ["QUORATE_TEST_DIRECTORY"] = "x",
            }
        );
        Assert.Empty(options.Notices);
        Assert.Single(Read(environment: new() { ["QUORATE_CLIENTPORT"] = "2182" }).Notices);
        options = Read(environment: new() { ["QUORATE_HOME"] = "/opt", ["QUORATE_TICKTIMES"] = "1" });
        Assert.Equal(2000, options.TickTime);
        Assert.Equal(
            [
                "there is no setting 'QUORATE_HOME' (the environment), so it is ignored",
                "there is no setting 'QUORATE_TICKTIMES' (the environment), so it is ignored; did you mean QUORATE_TICKTIME?",
            ],
            NoticesOf(options)
        );
        Assert.All(options.Notices, n => Assert.Equal(Severity.Warning, n.Level));
    }

    /// <summary>Settings that are copied from a ZooKeeper configuration must not keep a member from starting.</summary>
    [Fact]
    public void ZooKeeper_settings_without_effect_are_accepted_with_one_notice()
    {
        var options = Read(
            sets:
            [
                "initLimit=10",
                "syncLimit=5",
                "autopurge.purgeInterval=1",
                "admin.idleTimeout=800",
                "zookeeper.snapCount=100000",
                "tickTime=3000",
            ]
        );
        Assert.Equal(3000, options.TickTime);
        var notice = Assert.Single(options.Notices);
        Assert.Equal(
            (
                Severity.Info,
                "initLimit, syncLimit, autopurge.purgeInterval, admin.idleTimeout, zookeeper.snapCount: "
                    + "these ZooKeeper settings have no effect in Quorate"
            ),
            (notice.Level, notice.Text)
        );
        Assert.All(
            Read(sets: ["secureClientPort=2281", "ssl.keyStore.location=/k", "authProvider.1=x", "enforce.auth.enabled=true"]).Notices,
            n => Assert.Equal(Severity.Warning, n.Level)
        );
        foreach (string name in ZooKeeperSettings.All)
            Assert.True(Settings.Find(name) is not null || Read(sets: [name + "=1"]).Notices.Count == 1, name);
    }

    [Theory]
    [InlineData("clientPort=2181", "write zookeeper=HOST:PORT")]
    [InlineData("server.1=zoo1:2888:3888", "write all servers as members=1=HOST:PORT")]
    [InlineData("weight.1=2", "write quorums=")]
    public void A_renamed_ZooKeeper_setting_is_refused_with_its_new_name(string set, string hint) =>
        Assert.Contains(hint, ErrorOf(() => Read(sets: [set])), StringComparison.Ordinal);

    [Fact]
    public void The_data_directory_has_the_name_of_ZooKeeper_too() => Assert.Equal("d", Read(sets: ["dataDir=d"]).Data);

    [Fact]
    public void One_setting_with_two_values_in_one_place_is_refused_with_both()
    {
        string error = ErrorOf(() => Read(environment: new() { ["QUORATE_ID"] = "1", ["Quorate__Id"] = "2" }));
        Assert.All(["QUORATE_ID", "Quorate__Id", "'1'", "'2'"], word => Assert.Contains(word, error, StringComparison.Ordinal));
        Assert.Equal(2, Read(environment: new() { ["QUORATE_ID"] = "2", ["Quorate__Id"] = "2" }).Id);
        Assert.Contains("c.json line 2", ErrorOf(() => Read("{\"id\": 1,\n\"Id\": 2}")), StringComparison.Ordinal);
    }

    [Fact]
    public void An_empty_list_of_members_is_accepted_with_a_notice()
    {
        var options = Read(environment: new() { ["QUORATE_MEMBERS"] = "" });
        Assert.Equal("'members' is empty (the environment): this member forms a single-member cluster", Assert.Single(NoticesOf(options)));
    }

    [Fact]
    public void An_empty_value_is_ignored_with_a_notice()
    {
        var options = Read(environment: new() { ["QUORATE_STORAGE"] = "", ["QUORATE_TICKTIME"] = " " });
        Assert.Equal(("disk", 2000), (options.Storage, options.TickTime));
        Assert.Equal("QUORATE_STORAGE is empty (the environment): keeping the value disk", NoticesOf(options)[0]);
    }

    [Theory]
    [InlineData("id", "0")]
    [InlineData("id", "255")]
    [InlineData("id", "one")]
    [InlineData("members", "1")]
    [InlineData("members", "1=127.0.0.1:7101,1=127.0.0.1:7102")]
    [InlineData("members", "1=127.0.0.1:7101,2=127.0.0.1:7101")]
    [InlineData("members", "2=127.0.0.1:7101")]
    [InlineData("members", "1=127.0.0.1:0")]
    [InlineData("zookeeper", "localhost")]
    [InlineData("zookeeper", "127.0.0.1:70000")]
    [InlineData("zookeeper", ":2181")]
    [InlineData("zookeeper", "::1:2181")]
    [InlineData("peer", "x y:1")]
    [InlineData("http", "8080")]
    [InlineData("protocol", "gossip")]
    [InlineData("storage", "tape")]
    [InlineData("totem", "loud")]
    [InlineData("totem", "agreed")]
    [InlineData("tickTime", "0")]
    [InlineData("minSessionTimeout", "99999999")]
    [InlineData("jute.maxbuffer", "10")]
    [InlineData("jute.maxbuffer", "8388609")]
    [InlineData("segmentBytes", "5000")]
    [InlineData("logLevel", "loud")]
    [InlineData("logFormat", "xml")]
    [InlineData("data", "")]
    public void A_wrong_value_is_one_line_that_names_its_key(string key, string value) =>
        Assert.StartsWith(key, ErrorOf(() => Read(sets: [key + "=" + value])), StringComparison.Ordinal);

    [Fact]
    public void An_invalid_value_is_reported_with_its_source() =>
        Assert.EndsWith("c.json line 3)", ErrorOf(() => Read("{\n\n\"tickTime\": 0}")), StringComparison.Ordinal);

    /// <summary>A standalone ring stores nothing, and only totem supports one.</summary>
    [Theory]
    [InlineData(
        "totem: 'agreed' is not allowed; it must be 'log' when the protocol is raft: only totem supports other values",
        "totem=agreed",
        "storage=memory"
    )]
    [InlineData(
        "storage: 'disk' is not allowed; it must be 'memory' when totem=safe: a ring without a log stores nothing",
        "protocol=totem",
        "totem=safe"
    )]
    [InlineData(
        "record: 'r' is not allowed; it must be empty when totem=agreed",
        "protocol=totem",
        "totem=agreed",
        "storage=memory",
        "record=r"
    )]
    public void Unsupported_settings_of_a_standalone_ring_are_refused(string error, params string[] sets) =>
        Assert.StartsWith(error, ErrorOf(() => Read(sets: sets)), StringComparison.Ordinal);

    [Fact]
    public void Every_setting_returns_the_value_that_was_set()
    {
        foreach (var setting in Settings.All)
        {
            var options = new QuorateOptions();
            string before = setting.Get(options),
                after = setting.Name is "rollbackWindow" ? "3.00:00:00"
                : before is "true" ? "false"
                : before is "false" ? "true"
                : before is "wait" ? "empty"
                : int.TryParse(before, out int number) ? (number + 4096).ToString(CultureInfo.InvariantCulture)
                : before + "x";
            Assert.Null(setting.Put(options, after));
            Assert.Equal(after, setting.Get(options));
        }
    }

    [Theory]
    [InlineData("[1]", "c.json must be one JSON object; expected a file such as {\"id\": 1, \"data\": \"d1\"}")]
    [InlineData("", "c.json is empty; expected a file such as")]
    [InlineData("{ id: 1 }", "c.json is not valid JSON (line 1, column 3); expected a file such as {\"id\": 1, \"data\": \"d1\"}")]
    [InlineData("{\n\"id\": 1\n\"data\": \"d\" }", "(line 3, column 1)")]
    [InlineData("{ \"id\": 1 } x", "(line 1, column 13)")]
    [InlineData("tickTime=2000", "is not valid JSON (line 1, column 2)")]
    [InlineData("{ \"id\": [1, 2] }", "id: '1,2'")]
    [InlineData("{ \"id\": [{}] }", "id: '[{}]'")]
    public void Invalid_JSON_is_refused_with_line_and_column(string json, string message) =>
        Assert.Contains(message, ErrorOf(() => Read(json)), StringComparison.Ordinal);

    [Fact]
    public void A_file_may_be_an_appsettings_json_and_have_any_encoding()
    {
        const string json = """
            { "Logging": { "LogLevel": { "Default": "Information" } }, "Sinks": [{ "Name": "x" }],
              "Quorate": { "Id": 3, "TickTime": 500, "JuteMaxBuffer": 2048, "Data": null } }
            """;
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "appsettings.json");
        foreach (
            var encoding in new[]
            {
                new UTF8Encoding(false),
                Encoding.UTF8,
                Encoding.Unicode,
                Encoding.BigEndianUnicode,
                Encoding.UTF32,
                new UnicodeEncoding(false, false),
            }
        )
        {
            File.WriteAllText(file, json.ReplaceLineEndings("\r\n"), encoding);
            var options = ServeSettings.Read(file, [], [], []);
            Assert.Equal((3, 500, 2048, "quorate-data"), (options.Id, options.TickTime, options.JuteMaxBuffer, options.Data));
        }
        File.WriteAllText(file, """{ "Logging": {}, "Quorate": {} }""");
        Assert.Equal(1, ServeSettings.Read(file, [], [], []).Id);
    }

    [Fact]
    public void HTTP_changes_require_a_sign_in_by_default_if_there_are_users()
    {
        Assert.Equal("anyone", Read().HttpChanges);
        Assert.Equal("users", Read(sets: ["users=u"]).HttpChanges);
        Assert.Equal("operator", Read(sets: ["users=u", "httpChanges=operator"]).HttpChanges);
        Assert.Equal("anyone", Read(sets: ["users=u", "httpChanges=anyone"]).HttpChanges);
    }

    [Fact]
    public void The_table_of_settings_has_every_one_with_its_default()
    {
        string page = SettingsCommand.Markdown();
        foreach (var setting in Settings.All)
            Assert.Contains($"| {setting.Name} | ", page, StringComparison.Ordinal);
        Assert.Contains("| http | `127.0.0.1:8080` | ", page, StringComparison.Ordinal);
        Assert.Contains(
            "| storage | `disk` | durability: 'disk' survives a machine crash, 'mapped' survives a process crash, "
                + "and 'memory' survives neither (`disk\\|mapped\\|memory`) |",
            page,
            StringComparison.Ordinal
        );
    }
}
