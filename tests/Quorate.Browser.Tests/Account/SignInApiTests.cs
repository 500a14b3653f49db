using System.Text.Json.Nodes;
using Quorate.Hosting;

namespace Quorate.Browser.Tests.Account;

/// <summary>Signs in at real members, and checks that a user has the permissions of the client port.</summary>
public sealed class SignInApiTests
{
    /// <summary>Writes the users file. Each line is a name and its permissions.</summary>
    internal static string WriteUsers(string path, params string[] lines)
    {
        File.WriteAllLines(path, lines.Select(line => line.Split(' ', 2)).Select(line => TestCluster.UserLineOf(line[0], line[1])));
        return path;
    }

    [Fact]
    public async Task A_user_has_its_permissions_at_every_member_and_signs_in_without_a_quorum()
    {
        using var cluster = new TestCluster(2);
        string users = WriteUsers(cluster.PathOf("users"), "ann read=own,shared write=own hold=own", "root read=* write=* manage=*");
        await cluster.StartAsync("users=" + users, "auditLog=" + cluster.PathOf("audit{id}"));
        await using (var client = QuorateClient.Create($"{cluster.Servers};user=root;password={TestCluster.PasswordOf("root")}"))
            await client.Groups.CreateAsync("single", new QuorateGroupOptions { Partitions = 1, Replicas = 1 });
        var root = new ApiCaller(cluster, await cluster.SignInAsync("root"));
        foreach (string group in (string[])["?group=default", "?group=single"])
        {
            await root.ExpectAsync(200, "PUT", "maps/secret/k" + group, "1");
            foreach (int id in cluster.Ids)
                await CheckPermissionsAsync(new(cluster, await cluster.SignInAsync("ann", id), id), group);
        }
        await root.ExpectAsync(200, "GET", "sessions");
        await root.ExpectAsync(409, "POST", "members/remove?id=9");
        await new ApiCaller(cluster, await cluster.SignInAsync("root"), 2).ExpectAsync(403, "GET", "sessions");
        var lines = await ReadAuditAsync(cluster, "/api/members/remove?id=9");
        Assert.Contains("ann|map change|own|done", lines);
        Assert.Contains("ann|http post|/api/login|done", lines);
        Assert.Contains(lines, line => line.StartsWith("root|member remove|", StringComparison.Ordinal));

        foreach (int id in cluster.Ids)
            cluster.Kill(id);
        cluster.Start(1);
        await cluster.WaitUntilAsync(async () => await Record.ExceptionAsync(() => cluster.SignInAsync("ann")) is null, "ann signs in");
        Assert.True((bool)JsonNode.Parse(await root.ExpectAsync(200, "GET", "login"))!["mayAdminister"]!);
    }

    [Fact]
    public async Task Every_kind_of_revocation_ends_the_open_watches_of_that_user_only()
    {
        using var cluster = new TestCluster(1);
        string[] names = ["removed", "renewed", "reduced", "leaving", "staying"];
        string users = WriteUsers(cluster.PathOf("users"), [.. names.Select(name => name + " read=m write=m")]);
        await cluster.StartAsync("users=" + users);
        var callers = await Task.WhenAll(names.Select(async name => new ApiCaller(cluster, await cluster.SignInAsync(name))));
        var responses = await Task.WhenAll(callers.Select(caller => caller.WatchAsync("m")));
        var streams = responses.Select(response => response.EnsureSuccessStatusCode().Content.ReadAsStringAsync()).ToArray();
        Task EndsAsync(int i) => Assert.ThrowsAsync<HttpRequestException>(() => streams[i].WaitAsync(TimeSpan.FromSeconds(60)));

        string[] lines = await File.ReadAllLinesAsync(users);
        await File.WriteAllLinesAsync(
            users,
            [$"renewed {QuickSecret.Of("new")} read=m", lines[2].Replace("read=m", "read=x", StringComparison.Ordinal), .. lines[3..]]
        );
        await callers[3].ExpectAsync(204, "DELETE", "login");
        for (int i = 0; i < 4; i++)
        {
            await EndsAsync(i);
            await callers[i].ExpectAsync(403, "GET", "maps/m");
        }
        await callers[2].ExpectAsync(200, "GET", "maps/x");
        Assert.False(streams[4].IsCompleted);
        File.Delete(cluster.KeyFile());
        await callers[4].ExpectAsync(403, "GET", "maps/m");
        await EndsAsync(4);
    }

    [Fact]
    public async Task Only_password_users_sign_in_and_failures_are_audited_without_secrets()
    {
        using var cluster = new TestCluster(1);
        string users = WriteUsers(cluster.PathOf("users"), "ann read=*", "anyone read=*", "(http) read=*");
        await File.AppendAllTextAsync(users, "machine certificate read=*\n");
        await cluster.StartAsync("users=" + users, "auditLog=" + cluster.PathOf("audit1"));
        var guest = new ApiCaller(cluster, "");
        foreach (string name in (string[])["anyone", "(http)", "machine", "password-of-ann", ""])
            await guest.ExpectAsync(403, "POST", "login", $$"""{"user":"{{name}}","password":"{{TestCluster.PasswordOf(name)}}"}""");
        await guest.ExpectAsync(403, "POST", "login?password=password-of-ann", """{"key":"password-of-ann"}""".PadRight(4096));
        await guest.ExpectAsync(413, "POST", "login", "{}".PadRight(4097));
        await guest.ExpectAsync(415, "POST", "login");
        foreach (string body in (string[])["", "[]", "{}", """{"key":1}""", """{"key":"\ud800"}""", """{"user":"ann"}"""])
            await guest.ExpectAsync(400, "POST", "login", body);
        await guest.ExpectAsync(200, "GET", "login");
        await guest.ExpectAsync(403, "GET", "maps/last");
        var lines = await ReadAuditAsync(cluster, "/api/maps/last");
        Assert.Contains(lines, line => line.EndsWith("the password is wrong: machine", StringComparison.Ordinal));
        Assert.DoesNotMatch(@"password-of|get\|/api/login", string.Concat(lines));

        await using (var client = QuorateClient.Create($"{cluster.Servers};user=ann;password={new HttpLogin().DelegatedPassword}"))
            await Assert.ThrowsAsync<QuorateNotAllowedException>(() => client.GetCounter("c").GetAsync());

        var ann = new ApiCaller(cluster, await cluster.SignInAsync("ann"));
        cluster.Kill(1);
        await cluster.StartAsync("httpChanges=operator");
        await ann.ExpectAsync(403, "GET", "maps/m");
        await Assert.ThrowsAsync<HttpRequestException>(() => cluster.SignInAsync("ann"));
        Assert.Equal("""["key"]""", (await cluster.GetAsync("api/login"))["methods"]!.ToJsonString());
    }

    private static async Task CheckPermissionsAsync(ApiCaller ann, string group)
    {
        await ann.ExpectAsync(200, "PUT", "maps/own/k" + group, "1");
        await ann.ExpectAsync(200, "GET", "maps/shared" + group);
        string fence = (string)JsonNode.Parse(await ann.ExpectAsync(200, "POST", "locks/own" + group))!["fence"]!;
        await ann.ExpectAsync(204, "DELETE", $"locks/own{group}&fence={fence}");
        var listed = JsonNode.Parse(await ann.ExpectAsync(200, "GET", $"primitives{group}&kind=map"))!["primitives"]!.AsArray();
        Assert.Equal("own", (string?)Assert.Single(listed)!["name"]);
        string[] refused =
        [
            "GET maps/secret",
            "GET maps/secret/k",
            "PUT maps/shared/k",
            "DELETE maps/shared/k",
            "GET counters/secret",
            "POST counters/shared",
            "GET locks/secret",
            "GET locks/secret/requests",
            "POST locks/shared",
            "DELETE locks/shared",
            "GET queues/secret",
            "GET queues/secret/items",
            "DELETE queues/shared/dead",
            "DELETE primitives/map/secret",
            "GET sessions",
            "POST break/lock/own",
            "POST transfer",
        ];
        foreach (string[] request in refused.Select(line => line.Split(' ')))
            await ann.ExpectAsync(403, request[0], $"{request[1]}{group}&fence=1", "1");
        using var watch = await ann.WatchAsync("secret" + group);
        Assert.Equal(403, (int)watch.StatusCode);
    }

    private static async Task<List<string>> ReadAuditAsync(TestCluster cluster, string lastName)
    {
        string text = "";
        await cluster.WaitUntilAsync(
            async () =>
                (text = await File.ReadAllTextAsync(cluster.PathOf("audit1"))).EndsWith('\n')
                && text.Contains(lastName, StringComparison.Ordinal),
            "the audit log is written"
        );
        return
        [
            .. text.TrimEnd()
                .Split('\n')
                .Select(line => JsonNode.Parse(line)!)
                .Select(line => $"{line["who"]}|{line["what"]}|{line["name"]}|{line["outcome"]}"),
        ];
    }
}
