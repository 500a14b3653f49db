using Quorate.Cli.Export;
using Quorate.Commands;
using Quorate.ZooKeeper;
using static Quorate.Cli.Tests.Export.Exports;

namespace Quorate.Cli.Tests.Export;

public sealed class SubtreeExportTests
{
    private const int Ephemeral = 1, Sequential = 2;

    [Fact]
    public async Task A_subtree_keeps_its_data_types_and_access_lists_under_another_path()
    {
        await using var client = QuorateInMemory.Start();
        string acl = $$"""
            "acl":[{"scheme":"world","id":"anyone","perms":1},{"scheme":"digest","id":"{{ZooKeeperConnection.DigestOf("u:p")}}","perms":31}]
            """;
        string[] body =
        [
            $$"""{"path":"/app","text":"","sequence":7,{{acl}}}""", """{"path":"/app/box","sequence":1,"container":true}""",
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
        await using QuorateClient client = QuorateInMemory.Start(), other = QuorateInMemory.Start();
        await using var session = client.Session();
        await CreateAsync(session, "/app", 0);
        await CreateAsync(session, "/app/lock", Ephemeral);
        string export = await client.ExportAsync("/");
        Assert.Contains("""{"skipped":"znode","name":"/app/lock",""", export);
        Assert.Contains("""{"skipped":"znode","name":"/zookeeper",""", export);
        await Assert.ThrowsAsync<CommandException>(() => client.LoadAsync(export, "/", ExistingData.Replace));
        Assert.Equal(export, await client.ExportAsync("/"));
        await other.LoadAsync(export, "/");
        Assert.Equal(Body(export).Where(line => !line.Contains("lock")), Body(await other.ExportAsync("/")));
    }

    [Fact]
    public async Task An_invalid_subtree_writes_nothing()
    {
        await using var client = QuorateInMemory.Start();
        string[] faults =
        [
            """{"path":"/app/a/b"}""", """{"path":"/apple"}""", """{"path":"/app/.."}""", """{"path":"/app/a","acl":[]}""",
            """{"path":"/app/a","acl":[{"scheme":"sasl","id":"u","perms":1}]}""",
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
