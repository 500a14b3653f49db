namespace Quorate.Cli.Tests.Processes;

[Trait("Tier", "Slow")]
public sealed class EverydayCommandTests(ServedMember member) : IClassFixture<ServedMember>, IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory, InlineData("night --server x"), InlineData("--server=x night")]
    public void Lock_refuses_a_mistyped_option(string words)
    {
        var result = TestedCommand.Run(member.WithServers(["lock", .. words.Split(' '), "--", "true"]));

        Assert.Equal(
            (2, "quorate: unknown option --server; did you mean --servers? (see: quorate lock --help)\n"),
            (result.Code, result.Error)
        );
    }

    [Theory, InlineData("-night -- true"), InlineData("--night true")]
    public void A_lock_name_can_start_with_a_hyphen(string words) =>
        TestedCommand.Run(member.WithServers(["lock", .. words.Split(' ')])).AssertSuccess();

    [Fact]
    public async Task A_variable_is_shared_with_clients()
    {
        await using var client = QuorateClient.Create(member.Servers);
        Assert.Equal(3, member.Run("variable", "get", "limit").Code);

        member.Run("variable", "put", "limit", "5").AssertSuccess();

        Assert.True(await client.GetVariable<int>("limit").CompareAndSetAsync(5, 6));
        Assert.Equal("6\n", member.Run("variable", "get", "limit").Output);
    }

    [Fact]
    public void Users_are_listed_without_their_hashes()
    {
        string file = _directory.PathOf("users");
        File.WriteAllLines(file, ["web certificate hold=a", $"billing {Hosting.UserLine.Decoy} read=*"]);

        Assert.Equal("billing password read=*\nweb certificate hold=a\n", TestedCommand.Run("user", "list", "--file", file).Output);
        Assert.Equal(2, TestedCommand.Run("user", "list", "--file", file + "2").Code);
    }

    [Fact]
    public async Task An_appsettings_file_fills_the_settings_map()
    {
        string file = _directory.PathOf("appsettings.json");
        await File.WriteAllTextAsync(file, """{ /* tax */ "Billing": { "Rate": 0.19, "In": ["é"], }, "Quorate": { "Secret": "s" } }""");
        await using var client = QuorateClient.Create(member.Servers);
        var map = client.GetMap<string, string>("settings");
        await map.SetManyAsync([new("billing:rate", "1"), new("Old", "2")]);
        async Task<string> ReadAsync() =>
            string.Join(' ', await map.ReadAllAsync().Select(static e => $"{e.Key}={e.Value}").ToArrayAsync());

        Assert.Contains("is not empty", member.Run("load", file, "--settings").Error);
        member.Run("load", file, "--settings", "--merge").AssertSuccess();
        Assert.Equal("Billing:In:0=é Billing:Rate=0.19 Old=2", await ReadAsync());
        member.Run("load", file, "--settings", "--replace").AssertSuccess();
        await File.WriteAllTextAsync(file, "{");
        Assert.Contains("Nothing was written", member.Run("load", file, "--settings", "--replace").Error);
        Assert.Equal("Billing:In:0=é Billing:Rate=0.19", await ReadAsync());
    }

    [Theory, InlineData("one", """["a"]"""), InlineData("none", "[]")]
    public async Task Merging_a_shorter_array_warns_of_the_items_that_stay(string map, string array)
    {
        string file = _directory.PathOf("shorter.json");
        await File.WriteAllTextAsync(file, $$"""{ "Admins": {{array}} }""");
        await using var client = QuorateClient.Create(member.Servers);
        await client.GetMap<string, string>(map).SetManyAsync([new("Admins:0", "a"), new("Admins:1", "b"), new("Hosts:1", "c")]);

        string warnings = member.Run("load", file, "--settings", "--map", map, "--merge").Error;

        Assert.Contains("Admins:1", warnings);
        Assert.DoesNotContain("Hosts", warnings);
    }

    [Fact]
    public async Task Settings_in_a_legacy_encoding_are_refused()
    {
        string file = _directory.PathOf("latin1.json");
        await File.WriteAllTextAsync(file, """{ "Shop": "Café" }""", System.Text.Encoding.Latin1);

        Assert.Contains("as UTF-8. Nothing was written", member.Run("load", file, "--settings", "--map", "latin1").Error);
    }

    [Fact]
    public async Task The_history_does_not_take_the_member_for_the_author_of_an_HTTP_change()
    {
        member.Run("map", "history", "enable", "edited").AssertSuccess();
        using var http = new System.Net.Http.HttpClient();
        using var value = new System.Net.Http.StringContent("1");

        (await http.PutAsync($"http://{member.Http}/api/maps/edited/a", value)).EnsureSuccessStatusCode();

        Assert.Contains("console or HTTP, via member " + member.Servers, member.Run("map", "history", "list", "edited").Output);
    }

    [NeedsTheory(Needs.Namespaces), Trait("Platform", "Linux")]
    [InlineData("--http 127.0.0.1:5000", "status"), InlineData("--listen 10.0.0.1:2181", "map put a b c")]
    public void A_command_finds_the_local_member_through_the_other_default_port(string flags, string command)
    {
        string script = $"""
            ip link set lo up
            ip address add 10.0.0.1/32 dev lo
            "$0" serve --set storage=memory {flags} > log &
            trap "kill $!" EXIT
            until grep -qs ready: log; do kill -0 $!; sleep 0.1; done
            "$0" {command}
            """;

        ChildProcess
            .Run(["unshare", "--net", "bash", "-ec", script, TestedCommand.Path], options: new() { WorkingDirectory = _directory.Path })
            .AssertSuccess();
    }

    [Fact]
    public async Task A_wrong_cluster_secret_is_named_as_the_cause()
    {
        string[] peers = [$"127.0.0.1:{Ports.Free()}", $"127.0.0.1:{Ports.Free()}"];
        ChildProcess Serve(int i) =>
            TestedCommand.Start([
                .. $"serve --join {peers[0]},{peers[1]} --peer {peers[i]} --cluster-name shop --listen 127.0.0.1:0 --http none".Split(' '),
                "--set",
                $"clusterSecret=the-secret-number-{i}",
                "--data",
                _directory.PathOf($"{i}"),
            ]);
        using ChildProcess one = Serve(0),
            two = Serve(1);

        await one.WaitForOutputAsync("the peer has another clusterSecret");

        Assert.DoesNotContain("untrusted CA", one.Output + two.Output);
    }
}
