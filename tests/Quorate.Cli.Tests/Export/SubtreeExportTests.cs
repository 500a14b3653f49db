using Quorate.Cli.Export;
using Quorate.Commands;
using Quorate.ZooKeeper;
using static Quorate.Cli.Tests.Export.Exports;

namespace Quorate.Cli.Tests.Export;

public sealed class SubtreeExportTests
{
    private const int Ephemeral = 1,
        Sequential = 2;
    private const string ReadOnly = """ "acl":[{"scheme":"world","id":"anyone","perms":1}]""";

    private static readonly string[] s_protected =
    [
        """{"path":"/app"}""",
        """{"path":"/app/a"}""",
        $$"""{"path":"/app/p",{{ReadOnly}}}""",
        $$"""{"path":"/app/p/c","value":1,{{ReadOnly}}}""",
    ];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_load_of_read_only_nodes_can_be_repeated_before_and_after_it_completes(bool replaces)
    {
        await using var client = QuorateInMemory.Start();
        await using var session = client.Session();
        string header = replaces ? TreeHeader.Replace("}", ""","secret":"s"}""") : TreeHeader;
        string file = Lines([header, .. s_protected, """{"path":"/app/z"}""", """{"path":"/app/z/c"}""", End]);
        await CreateAsync(session, "/app", 0);
        await CreateAsync(session, "/app/z", Ephemeral); // it interrupts the load
        await Assert.ThrowsAsync<CommandException>(() => client.LoadAsync(file, "/app", ExistingData.Merge));
        Assert.Equal(2, (await session.SendAsync(ZnodeRequest.GetAcl("/app/p"))).Acl(out _).Length);
        await session.SendAsync(ZnodeRequest.Delete("/app/z"));
        for (int run = 0; run < 2; run++)
        {
            await client.LoadAsync(file, "/app", replaces ? ExistingData.Replace : ExistingData.Merge);
            string export = await client.ExportAsync("/app");
            Assert.Equal(6, Body(export).Length);
            Assert.Contains($$"""{"path":"/app/p","sequence":1,{{ReadOnly.Trim()}}}""", export);
        }
    }

    [Fact]
    public async Task A_replacement_that_an_access_list_forbids_names_its_node_and_deletes_nothing()
    {
        await using var client = QuorateInMemory.Start();
        await client.LoadAsync(Lines([TreeHeader, .. s_protected, End]), "/app");
        string[] before = Body(await client.ExportAsync("/app"));
        (string Lines, string Error)[] cases =
        [
            ("", "/app/p does not allow replacing /app/p/c"),
            (Lines(s_protected[3], """{"path":"/app/p/d"}"""), "/app/p does not allow creating"),
            ("""{"path":"/app/p/c","value":2}""", "/app/p/c does not allow writing"),
            ("""{"path":"/app/p/c","value":1}""", "/app/p/c does not allow changing"),
        ];
        foreach (var (lines, error) in cases)
        {
            string file = Lines([TreeHeader, .. s_protected[..3], lines, End]);
            var refusal = await Assert.ThrowsAsync<CommandException>(() => client.LoadAsync(file, "/app", ExistingData.Replace));
            Assert.Contains(error, refusal.Message);
            Assert.Equal(before, Body(await client.ExportAsync("/app")));
        }
    }

    [Fact]
    public async Task A_subtree_keeps_its_data_types_and_access_lists_under_another_path()
    {
        await using var client = QuorateInMemory.Start();
        string acl = $$"""
            "acl":[{"scheme":"world","id":"anyone","perms":1},{"scheme":"digest","id":"{{PasswordDigest.Of("u:p")}}","perms":31}]
            """;
        string[] body =
        [
            $$"""{"path":"/app","text":"","sequence":7,{{acl}}}""",
            """{"path":"/app/box","sequence":1,"container":true}""",
            """{"path":"/app/box/é","base64":"AP8=","ttlMs":3600000}""",
            $$"""{"path":"/app/large","text":"{{new string('x', 1_048_575 - 30)}}",{{acl}}}""",
        ];
        string file = Lines([TreeHeader, .. body, End]);
        await client.LoadAsync(file, "/a/b");
        Assert.Contains("--auth", (await Assert.ThrowsAsync<CommandException>(() => client.ExportAsync("/a/b"))).Message);
        await Assert.ThrowsAsync<CommandException>(() => client.LoadAsync(file, "/a/b", auth: "u:p"));
        Assert.Equal(body, Body((await client.ExportAsync("/a/b", auth: "u:p")).Replace("\"/a/b", "\"/app")));
        foreach (var existing in (ExistingData[])[ExistingData.Merge, ExistingData.Replace])
        {
            await client.LoadAsync(file, "/a/b", existing, "u:p");
            Assert.Equal(body[1..], Body((await client.ExportAsync("/a/b", auth: "u:p")).Replace("\"/a/b", "\"/app"))[1..]);
        }
    }

    [Fact]
    public async Task Sequential_nodes_continue_after_the_loaded_ones_or_the_load_warns()
    {
        await using var client = QuorateInMemory.Start();
        await using var session = client.Session();
        static string File(int next) =>
            Lines(TreeHeader, $$"""{"path":"/app","sequence":{{next}}}""", """{"path":"/app/n-0000000003"}""", End);
        Assert.Empty((await client.LoadAsync(File(5_001), "/q")).Warnings);
        await CreateAsync(session, "/q/n-", Sequential);
        Assert.Equal(["n-0000000003", "n-0000005001"], (await session.SendAsync(ZnodeRequest.Read(OpCode.GetChildren2, "/q"))).Children());
        Assert.Contains("--max-sequence-gap 5001", Assert.Single((await client.LoadAsync(File(5_002), "/far")).Warnings));
    }

    [Fact]
    public async Task Ephemeral_nodes_are_reported_and_never_replaced()
    {
        await using QuorateClient client = QuorateInMemory.Start(),
            other = QuorateInMemory.Start();
        await using var session = client.Session();
        await CreateAsync(session, "/app", 0);
        await CreateAsync(session, "/app/lock", Ephemeral);
        string export = await client.ExportAsync("/");
        Assert.Contains("""{"skipped":"znode","name":"/app/lock",""", export);
        Assert.Contains("""{"skipped":"znode","name":"/zookeeper",""", export);
        await Assert.ThrowsAsync<CommandException>(() => client.LoadAsync(export, "/", ExistingData.Replace));
        Assert.Equal(Body(export), Body(await client.ExportAsync("/")));
        await other.LoadAsync(export, "/");
        Assert.Equal(Body(export).Where(line => !line.Contains("lock")), Body(await other.ExportAsync("/")));
    }

    [Fact]
    public async Task An_invalid_subtree_writes_nothing()
    {
        await using var client = QuorateInMemory.Start();
        string[] faults =
        [
            """{"path":"/app/a/b"}""",
            """{"path":"/apple"}""",
            """{"path":"/app/.."}""",
            """{"path":"/app/a","acl":[]}""",
            """{"path":"/app/a","acl":[{"scheme":"sasl","id":"a@b@c","perms":1}]}""",
        ];
        foreach (string line in faults)
            await Assert.ThrowsAsync<FormatException>(() => client.LoadAsync(Lines(TreeHeader, """{"path":"/app"}""", line, End), "/app"));
        Assert.Equal(3, (await Assert.ThrowsAsync<CommandException>(() => client.ExportAsync("/app"))).Code);
    }

    private static async Task CreateAsync(ZnodeSession session, string path, int flags)
    {
        var request = ZnodeRequest.Create(new(path, [], [ZnodeAcl.Open]));
        request.Body.PatchInt32Big(request.Body.Length - sizeof(int), flags);
        (await session.SendAsync(request)).Checked();
    }
}
