using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Export;
using Quorate.Commands;
using Quorate.Kernel;
using static Quorate.Cli.Tests.Export.Exports;

namespace Quorate.Cli.Tests.Export;

public sealed partial class GroupExportTests
{
    private static readonly byte[][] s_values =
    [
        [],
        [0],
        [0xFF, 0xFE],
        .. new[]
        {
            "text",
            "007",
            "1.0",
            "1\n",
            "null",
            " {}",
            "{ \"a\" :\t1e2 }",
            "{\n}",
            "[1] [2]",
            "\"\\ud800\"",
            "\uFEFFé😀\u2028",
            "a\r\nb",
            new string('[', 64) + new string(']', 64),
            new string('[', 200) + new string(']', 200),
        }.Select(Encoding.UTF8.GetBytes),
    ];

    [Theory, Trait("Tier", "Slow")]
    [InlineData("copy=3:partition-by=key")]
    [InlineData("copy=2:zab")]
    public async Task Every_kind_works_in_a_group_with_other_settings(string groups)
    {
        await using var client = QuorateInMemory.Start(o => o.Groups = groups);
        await FillAsync(client);
        long id = await client.GetIdGenerator("ids").NextAsync();
        await using var held = await client.GetLock("night").AcquireAsync();
        await using var registered = await client.GetMap<string, int>("expiring").RegisterAsync("mine", 1);
        string export = await client.ExportAsync("default");
        Assert.Contains("""{"skipped":"lock","name":"night",""", export);
        Assert.Contains("""{"skipped":"map","name":"expiring","key":"mine",""", export);
        Assert.Contains("""{"key":["é",-5],"value":"readable"}""", export);
        Assert.Contains("""{"key":"k","value":1,"ttlMs":3600000,""", export);

        await client.LoadAsync(export, "copy");
        await client.LoadAsync(export, "copy", ExistingData.Replace);
        Assert.Equal(Comparable(export), Comparable(await client.ExportAsync("copy")));
        var copy = client.GetGroup("copy");
        for (int i = 0; i < s_values.Length; i++)
            Assert.Equal(s_values[i], await copy.GetMap<int, byte[]>("bytes").GetValueOrDefaultAsync(i));
        for (int i = 0; i < 10; i++)
            Assert.Equal([i], await copy.GetMultimap<string, int>("tags").GetAsync($"k\0{i}"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => copy.GetMap<string, int>("bytes").SetAsync("text", 1));
        Assert.Equal(await client.GetList<int>("list").GetAllAsync(), await copy.GetList<int>("list").GetAllAsync());
        Assert.Equal(0, await copy.GetQueue<int>("queue", 10).DequeueAsync());
        Assert.Equal(11, await copy.GetLog<int>("log").AppendAsync(0));
        Assert.Equal(1, await copy.GetCountdown("countdown", 3).SignalAsync());
        Assert.True(await copy.GetIdGenerator("ids").NextAsync() > id);
    }

    [Fact]
    public async Task Items_keep_their_state_and_reach_a_waiting_worker()
    {
        await using var client = QuorateInMemory.Start();
        var taking = client.GetWorkQueue<int>("q").TakeAsync();
        string[] body =
        [
            """{"kind":"work-queue","name":"q"}""",
            """{"value":1,"deadLetter":true,"attempts":5,"error":"failed"}""",
            """{"value":2,"delayMs":3600000}""",
            """{"value":3,"attempts":2}""",
            """{"kind":"custom","name":"a/b"}""",
            """{"keyBase64":"/w==","text":"row"}""",
        ];
        await client.LoadAsync(Lines([GroupHeader, .. body, End]), "default");
        await using var item = await taking;
        Assert.Equal((3, 3, 1), (item.Value, item.Attempt, await client.GetWorkQueue<int>("q").DeadLetters.CountAsync()));
        body[3] = """{"value":3,"attempts":3}""";
        Assert.Equal(body, Body(await client.ExportAsync("default")));
    }

    [Fact]
    public async Task An_entry_expires_after_what_remains_of_its_time_to_live()
    {
        await using var client = QuorateInMemory.Start();
        await client.LoadAsync(Lines(GroupHeader, Map, """{"key":"a","value":1,"ttlMs":3600000,"remainingMs":20}""", End), "default");
        await client
            .GetMap<string, int>("m")
            .FollowAsync("a")
            .FirstAsync(entry => entry is null)
            .AsTask()
            .WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task The_largest_values_are_copied()
    {
        await using var client = QuorateInMemory.Start(o => o.Groups = "copy=1");
        string name = new('n', 512);
        byte[] value = new byte[Limits.LargestRequestBytes - 5];
        await Assert.ThrowsAsync<ArgumentException>(() => client.GetList<byte[]>(name).AddAsync([.. value, 0]));
        await client.GetList<byte[]>(name).AddAsync([1]);
        await client.GetList<byte[]>(name).AddAsync(value);
        await client.GetLog<byte[]>(name).AppendAsync(value);
        await client.GetMap<string, byte[]>(name).SetAsync(new string('k', 4096), value[(27 + 4096)..]);
        string export = await client.ExportAsync("default");
        await client.LoadAsync(export, "copy");
        string[] copied = Body(await client.ExportAsync("copy"));
        Assert.True(Body(export).SequenceEqual(copied));
    }

    [Fact]
    public async Task Existing_data_is_refused_merged_or_replaced_and_ids_never_go_back()
    {
        await using var client = QuorateInMemory.Start();
        static string File(string key, int number) =>
            Lines(
                GroupHeader,
                Map,
                $$"""{"key":"{{key}}","value":1}""",
                """{"kind":"id-generator","name":"ids"}""",
                $$"""{"value":{{number}}}""",
                End
            );
        var map = client.GetMap<string, int>("m");
        await client.LoadAsync(File("a", 500), "default");
        await Assert.ThrowsAsync<CommandException>(() => client.LoadAsync(File("b", 900), "default"));
        await client.LoadAsync(File("c", 5), "default", ExistingData.Merge);
        Assert.Equal(["a", "c"], await map.ReadAllAsync().Select(entry => entry.Key).ToListAsync());
        await client.LoadAsync(File("d", 5), "default", ExistingData.Replace);
        Assert.Equal((1, 501), (await map.CountAsync(), await client.GetIdGenerator("ids").NextAsync()));

        await client.GetList<int>("m").AddAsync(1);
        foreach (string heading in (string[])["""{"kind":"list","name":"m"}""", Map.Replace("string", "guid")])
            await Assert.ThrowsAsync<CommandException>(() =>
                client.LoadAsync(Lines(GroupHeader, heading, End), "default", ExistingData.Merge)
            );
    }

    [Fact]
    public async Task A_user_with_few_permissions_gets_a_warning_and_deletes_nothing()
    {
        using var directory = new TemporaryDirectory();
        string users = Path.Combine(directory.Path, "users");
        InProcessCommand.Run("user", "add", "anyone", "--file", users, "--read", "m,n", "--write", "m").AssertSuccess();
        await using var client = QuorateInMemory.Start(o => o.ConfigureMember = member => member.Users = users);
        await client.GetMap<string, int>("m").SetAsync("kept", 1);
        string file = Lines(GroupHeader, Map, """{"kind":"counter","name":"n"}""", """{"value":1}""", End);
        await Assert.ThrowsAsync<QuorateNotAllowedException>(() => client.LoadAsync(file, "default", ExistingData.Replace));
        string export = await client.ExportAsync("default");
        Assert.Contains("kept", export);
        Assert.Contains("this user may read only some names", export);
    }

    [Fact]
    public async Task A_gossip_group_is_loaded_and_exported()
    {
        await using var client = QuorateInMemory.Start();
        await client.Groups.CreateAsync("g", new QuorateGroupOptions { Protocol = "gossip" });
        string[] body =
        [
            """{"kind":"map","name":"m"}""",
            """{"key":"a","value":1}""",
            """{"kind":"variable","name":"v"}""",
            """{"value":2}""",
            """{"kind":"counter","name":"c"}""",
            """{"value":-3}""",
            """{"kind":"set","name":"s"}""",
            """{"key":"x"}""",
            """{"kind":"flag","name":"f"}""",
            "{}",
        ];
        foreach (var existing in Enum.GetValues<ExistingData>())
        {
            await client.LoadAsync(Lines([GroupHeader, .. body, End]), "g", existing);
            Assert.Equal(body, Body(await client.ExportAsync("g")));
        }
        Assert.True(await client.GetGossip("g").GetFlag("f").SeeAsync());
        Task LoadAsync(string line) => client.LoadAsync(Lines(GroupHeader, Map, line, End), "g", ExistingData.Merge);
        static string Entry(int key, int value) => $$"""{"key":"{{new string('k', key)}}","text":"{{new string('v', value)}}"}""";
        await LoadAsync(Entry(4093, 1_048_567));
        string[] refused = [Entry(4094, 0), Entry(1, 1_048_568), """{"key":"a","value":1,"ttlMs":5}""", """{"kind":"log","name":"l"}"""];
        foreach (string line in refused)
            await Assert.ThrowsAsync<FormatException>(() => LoadAsync(line));
    }

    private static string[] Comparable(string export) =>
        [.. Body(Remaining().Replace(export, "")).Where(line => !line.Contains("skipped")).Order(StringComparer.Ordinal)];

    internal static async Task FillAsync(QuorateGroup client)
    {
        for (int i = 0; i < s_values.Length; i++)
            await client.GetMap<int, byte[]>("bytes").SetAsync(i, s_values[i]);
        await client.GetMap<(string, long), string>("tuples").SetAsync(("é", -5), "readable");
        await client.GetMap<DateTimeOffset, int>("times").SetAsync(DateTimeOffset.MaxValue, 1);
        await client.GetMap<string, int>("expiring").SetAsync("k", 1, TimeSpan.FromHours(1));
        await client.GetVariable<string>("variable").SetAsync("v");
        await client.GetCounter("counter").AddAsync(long.MinValue);
        await client.GetCountdown("countdown", 3).SignalAsync();
        await client.GetTree<int>("tree").SetAsync("/", 1);
        for (int i = 0; i < 10; i++)
        {
            await client.GetMultimap<string, int>("tags").AddAsync($"k\0{i}", i);
            await client.GetSet<int>("set").AddAsync(i);
            await client.GetTree<int>("tree").SetAsync($"/a/{i}", i);
            await client.GetCounterMap<Guid>("counts").AddAsync(Guid.NewGuid(), i + 1);
            await client.GetQueue<int>("queue", 10).EnqueueAsync(i);
            await client.GetLog<int>("log").AppendAsync(i);
        }
        await client.GetLog<int>("log").TrimAsync(4);
        await Task.WhenAll(Enumerable.Range(0, 2_100).Select(i => client.GetList<int>("list").AddAsync(i)));
        await Task.WhenAll(Enumerable.Range(0, 2_100).Select(i => client.GetWorkQueue<int>("work").AddAsync(i)));
    }

    [GeneratedRegex("\"remainingMs\":[0-9]+")]
    private static partial Regex Remaining();
}
