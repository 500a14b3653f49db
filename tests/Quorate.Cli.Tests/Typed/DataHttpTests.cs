using System.Net.Http;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Quorate.Client;
using Quorate.Http;
using Quorate.Http.Data;
using Quorate.Http.Responses;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests maps, counters and locks over the HTTP API of <c>quorate serve</c>.</summary>
[Trait("Tier", "Slow")]
public sealed class DataHttpTests(ServedMember member) : IClassFixture<ServedMember>, IDisposable
{
    private readonly HttpClient _http = new() { BaseAddress = new Uri("http://" + member.Http), Timeout = TimeSpan.FromSeconds(60) };

    public void Dispose() => _http.Dispose();

    private async Task<(int Code, string Body, string Tag)> SendAsync(
        HttpMethod method,
        string path,
        string? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
            request.Content = new ByteArrayContent(Encoding.Latin1.GetBytes(body));
        foreach (var (name, value) in headers)
            if (!request.Headers.TryAddWithoutValidation(name, value))
                request.Content!.Headers.TryAddWithoutValidation(name, value);
        using var answer = await _http.SendAsync(request);
        return ((int)answer.StatusCode, await answer.Content.ReadAsStringAsync(), answer.Headers.ETag?.Tag ?? "");
    }

    [Fact]
    public async Task A_time_to_live_is_kept_with_a_warning_and_can_be_removed()
    {
        const string value = "/api/maps/seats/a1";
        const string entry = "/api/entries/seats/a1";
        Assert.Equal(404, (await SendAsync(HttpMethod.Put, entry + "?ttl=none")).Code);
        var stale = ("If-Match", (await SendAsync(HttpMethod.Put, value + "?ttl=1h", "1")).Tag);
        Assert.Equal((true, false), (await WarnsAsync(""), await WarnsAsync("?ttl=keep")));
        Assert.Equal(412, (await SendAsync(HttpMethod.Put, value + "?ttl=none", "3", stale)).Code);
        Assert.Equal(412, (await SendAsync(HttpMethod.Put, entry + "?ttl=none", null, stale)).Code);
        Assert.Equal(400, (await SendAsync(HttpMethod.Put, entry + "?ttl=none", "3")).Code);
        foreach (string wrong in (string[])[entry, entry + "?ttl=0", entry + "?ttl=none&kind=set", "/api/entries/seats?ttl=none"])
            Assert.Equal(400, (await SendAsync(HttpMethod.Put, wrong)).Code);
        Assert.Equal(3_600_000, await TtlAsync());

        var current = ("If-Match", (await SendAsync(HttpMethod.Get, value)).Tag);
        Assert.Equal((204, null), ((await SendAsync(HttpMethod.Put, entry + "?ttl=none", null, current)).Code, await TtlAsync()));
        Assert.Equal((204, 7_200_000), ((await SendAsync(HttpMethod.Put, entry + "?ttl=2h")).Code, await TtlAsync()));
        Assert.Equal((200, null), ((await SendAsync(HttpMethod.Put, value + "?ttl=none", "3", current)).Code, await TtlAsync()));
        Assert.False(await WarnsAsync(""));

        async Task<int?> TtlAsync() => (int?)JsonNode.Parse((await SendAsync(HttpMethod.Get, entry)).Body)!["ttlMs"];

        async Task<bool> WarnsAsync(string query)
        {
            using var body = new StringContent("2");
            using var response = await _http.PutAsync(new Uri(value + query, UriKind.Relative), body);
            return response.EnsureSuccessStatusCode().Headers.Contains("Quorate-Warning");
        }
    }

    [Fact]
    public async Task A_conditional_request_changes_only_the_version_that_was_read()
    {
        const string path = "/api/maps/stock/bolts";
        var created = await SendAsync(HttpMethod.Put, path, "5", ("If-None-Match", "*"));
        Assert.Equal((200, $"{{\"version\":{created.Tag}}}\n"), (created.Code, created.Body));
        Assert.Equal(412, (await SendAsync(HttpMethod.Put, path, "6", ("If-None-Match", "*"))).Code);
        Assert.Equal((200, "5", created.Tag), await SendAsync(HttpMethod.Get, path));
        Assert.Equal((304, "", created.Tag), await SendAsync(HttpMethod.Get, path, null, ("If-None-Match", created.Tag)));
        var next = await SendAsync(HttpMethod.Put, path, "4", ("If-Match", created.Tag));
        Assert.Equal(200, next.Code);
        Assert.Equal(412, (await SendAsync(HttpMethod.Put, path, "3", ("If-Match", created.Tag))).Code);
        Assert.Equal(412, (await SendAsync(HttpMethod.Delete, path, null, ("If-Match", created.Tag))).Code);
        Assert.Equal((204, "", ""), await SendAsync(HttpMethod.Delete, path, null, ("If-Match", next.Tag)));
        Assert.Equal(404, (await SendAsync(HttpMethod.Get, path)).Code);
        Assert.Equal(404, (await SendAsync(HttpMethod.Delete, path)).Code);
    }

    [Fact]
    public async Task Values_are_compatible_with_the_dotnet_client()
    {
        await using var client = QuorateClient.Create(member.Servers);
        await SendAsync(HttpMethod.Put, "/api/maps/a%2Fb/eu/c%252F%20d", "\"text\"");
        Assert.Equal("text", await client.GetMap<string, string>("a/b").GetValueOrDefaultAsync("eu/c%2F d"));
        await SendAsync(HttpMethod.Put, "/api/maps/a%2Fb/raw", "\u00ff\n", ("Content-Type", "application/octet-stream"));
        Assert.Equal([0xff, 10], await client.GetMap<string, byte[]>("a/b").GetValueOrDefaultAsync("raw"));
        string page = (await SendAsync(HttpMethod.Get, "/api/maps/a%2Fb?prefix=r")).Body;
        Assert.Equal("/wo=", JsonElement.Parse(page).GetProperty("entries")[0].GetProperty("bytes").GetString());
    }

    [Fact]
    public async Task A_lock_is_leased_renewed_and_released()
    {
        static string Fence((int Code, string Body, string) answer) => JsonElement.Parse(answer.Body).GetProperty("fence").GetString()!;
        const string path = "/api/locks/a%2Fb";
        var taken = await SendAsync(HttpMethod.Post, path + "?lease=60&holder=Ada");
        Assert.Equal(200, taken.Code);
        Assert.Equal(409, (await SendAsync(HttpMethod.Post, path)).Code);
        Assert.Contains("\"holder\":\"Ada\"", (await SendAsync(HttpMethod.Get, path)).Body, StringComparison.Ordinal);
        await using var client = QuorateClient.Create(member.Servers);
        Assert.Equal(Fence(taken), JsonLine.VersionOf((await client.GetLock("a/b").GetHolderAsync())!.Token));
        var waiting = client.GetLock("a/b").AcquireAsync();
        Assert.Equal(200, (await SendAsync(HttpMethod.Put, $"{path}?fence={Fence(taken)}&lease=1m")).Code);
        Assert.Equal(204, (await SendAsync(HttpMethod.Delete, $"{path}?fence={Fence(taken)}")).Code);
        Assert.Equal(404, (await SendAsync(HttpMethod.Put, $"{path}?fence={Fence(taken)}")).Code);
        await using (var next = await waiting.WaitAsync(TimeSpan.FromSeconds(30)))
            Assert.Equal(404, (await SendAsync(HttpMethod.Delete, $"{path}?fence={next.Fence.Token}")).Code); // a session holds it
        var brief = await SendAsync(HttpMethod.Post, path + "?lease=10ms&wait=30s");
        Assert.Equal(200, brief.Code);
        await using var last = await client.GetLock("a/b").AcquireAsync().WaitAsync(TimeSpan.FromSeconds(30)); // the lease has expired
        Assert.True(last.Fence.Token > long.Parse(Fence(brief), System.Globalization.CultureInfo.InvariantCulture));
    }

    [Fact]
    public async Task An_entry_with_a_time_to_live_expires()
    {
        var created = await SendAsync(HttpMethod.Put, "/api/maps/lives/a?ttl=1h", "1", ("If-None-Match", "*"));
        Assert.Equal(200, (await SendAsync(HttpMethod.Put, "/api/maps/lives/a?ttl=10ms", "2", ("If-Match", created.Tag))).Code);
        await Wait.UntilAsync(async () => (await SendAsync(HttpMethod.Get, "/api/maps/lives/a")).Code == 404);
    }

    [Fact]
    public async Task Pages_have_everything_once_and_are_bounded()
    {
        string large = "\"" + new string('x', 300_000) + "\"";
        for (int i = 0; i < 7; i++)
            Assert.Equal(200, (await SendAsync(HttpMethod.Put, $"/api/maps/pages/{i}", large)).Code);
        var keys = new List<string?>();
        int pages = 0;
        for (string? next = "0"; next is not null; pages++)
        {
            string body = (await SendAsync(HttpMethod.Get, "/api/maps/pages?from=" + next)).Body;
            Assert.InRange(body.Length, 1, 1_500_000);
            var page = JsonElement.Parse(body);
            keys.AddRange(page.GetProperty("entries").EnumerateArray().Select(e => e.GetProperty("key").GetString()));
            next = page.TryGetProperty("next", out var more) ? more.GetString() : null;
        }
        Assert.Equal(["0", "1", "2", "3", "4", "5", "6"], keys);
        Assert.Equal(2, pages);
    }

    [Fact]
    public async Task A_watch_reports_the_initial_state_and_each_change()
    {
        await SendAsync(HttpMethod.Put, "/api/maps/news/a", "1");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/maps/news");
        request.Headers.Add("Accept", "text/event-stream");
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync());
        Assert.Equal(["put a 1", "whole"], await ReadEventsAsync(lines, 2));
        await SendAsync(HttpMethod.Put, "/api/maps/news/b", "{\n\"x\": 2 }");
        await SendAsync(HttpMethod.Delete, "/api/maps/news/a");
        Assert.Equal(["put b { \"x\": 2 }", "whole", "remove a", "whole"], await ReadEventsAsync(lines, 4));
    }

    [Fact]
    public async Task A_member_stops_although_a_watch_is_open()
    {
        using var own = new ServedMember();
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{own.Http}/api/maps/news");
        request.Headers.Add("Accept", "text/event-stream");
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync());
        Assert.Equal(["whole"], await ReadEventsAsync(lines, 1));
        Assert.Equal(0, own.Stop());
    }

    private static async Task<List<string>> ReadEventsAsync(StreamReader lines, int count)
    {
        var events = new List<string>();
        string name = "";
        while (events.Count < count && await lines.ReadLineAsync() is { } line)
        {
            if (line.StartsWith("event: ", StringComparison.Ordinal))
                name = line[7..];
            if (!line.StartsWith("data: ", StringComparison.Ordinal))
                continue;
            var data = JsonElement.Parse(line[6..]);
            string key = data.TryGetProperty("key", out var k) ? " " + k.GetString() : "";
            events.Add(name + key + (data.TryGetProperty("value", out var value) ? " " + value.GetRawText() : ""));
        }
        return events;
    }

    [Theory]
    [InlineData("PUT", "/api/maps/bad/key", "blue", "strings need quotes")]
    [InlineData("PUT", "/api/maps/bad", "5", "the key is missing")]
    [InlineData("GET", "/api/maps/", null, "the name is missing")]
    [InlineData("GET", "/api/maps/bad/", null, "the key is missing")]
    [InlineData("GET", "/api/maps/bad?limit=0", null, "a number from 1 to 1000")]
    [InlineData("GET", "/api/counters/a/b", null, "a counter has no entries")]
    [InlineData("POST", "/api/counters/a?add=much", null, "a whole number")]
    [InlineData("PUT", "/api/maps/bad/a?ttl=soon", "5", "a duration such as")]
    [InlineData("POST", "/api/locks/a?lease=2y", null, "a duration such as")]
    [InlineData("POST", "/api/locks/a?lease=2d", null, "lease must be between 1 and")]
    [InlineData("POST", "/api/queues/empty/take?lease=86400001ms", null, "lease must be between 1 and")]
    [InlineData("POST", "/api/queues/empty/take?lease=0", null, "lease must be between 1 and")]
    [InlineData("POST", "/api/queues/empty/items?dealy=1h", "5", "'dealy' is unknown")]
    [InlineData("POST", "/api/topics/news?knid=quick", "5", "'knid' is unknown")]
    [InlineData("POST", "/api/elections/a?holder=me", null, "'holder' is unknown")]
    [InlineData("DELETE", "/api/locks/a", null, "the value that POST returned")]
    public async Task An_invalid_request_is_refused_with_the_reason(string method, string path, string? body, string message)
    {
        var answer = await SendAsync(new HttpMethod(method), path, body);
        Assert.Equal(400, answer.Code);
        Assert.Contains(message, JsonElement.Parse(answer.Body).GetProperty("error").GetString(), StringComparison.Ordinal);
    }

    [Theory, InlineData(0, 204), InlineData(1, 413)]
    public async Task A_quick_message_has_at_most_256_KiB(int excess, int code) =>
        Assert.Equal(code, (await SendAsync(HttpMethod.Post, "/api/topics/news?kind=quick", new string('1', 256 * 1024 + excess))).Code);

    [Fact]
    public async Task The_longest_name_and_key_work_when_every_byte_is_percent_encoded()
    {
        string map = "/api/maps/" + Uri.EscapeDataString(new string('ä', 256)),
            key = Uri.EscapeDataString(new string('ä', 2048));
        Assert.Equal(200, (await SendAsync(HttpMethod.Put, $"{map}/{key}", "5")).Code);
        Assert.Equal("5", (await SendAsync(HttpMethod.Get, $"{map}/{key}")).Body);
        var page = await SendAsync(HttpMethod.Get, $"{map}?prefix={key}&from={key}");
        Assert.Equal(200, page.Code);
        using var listed = JsonDocument.Parse(page.Body);
        Assert.Equal(1, listed.RootElement.GetProperty("entries").GetArrayLength());
        Assert.Equal(400, (await SendAsync(HttpMethod.Put, $"{map}/{key}x", "5")).Code);
    }

    [Theory]
    [InlineData(0, 404)]
    [InlineData(1, 414)]
    public async Task A_request_line_may_have_32_KiB(int excess, int code)
    {
        const string path = "/api/maps/absent/a?padding=";
        int padding = 32 * 1024 - $"GET {path} HTTP/1.1\r\n".Length + excess;
        Assert.Equal(code, (await SendAsync(HttpMethod.Get, path + new string('x', padding))).Code);
    }

    /// <summary>The second size exceeds all socket buffers, so the client is still sending when the member refuses it.</summary>
    [Theory]
    [InlineData(MapApi.MaxBodyBytes + 1)]
    [InlineData(40 * 1024 * 1024)]
    public async Task A_value_that_is_too_large_is_refused(int bytes)
    {
        var answer = await SendAsync(HttpMethod.Put, "/api/maps/large/a", new string('1', bytes));
        Assert.Equal(413, answer.Code);
        Assert.Contains("exceeds the limit of 1048576 bytes", answer.Body, StringComparison.Ordinal);
    }

    /// <summary>With DNS rebinding, another site's name resolves to the member, and its page can read like a program.</summary>
    [Theory]
    [InlineData("example.com", "", 403)]
    [InlineData("quorate-0.quorate.default.svc.cluster.local", "", 200)]
    [InlineData("quorate:8080", "", 200)]
    [InlineData("10.0.0.1:8080", "", 200)]
    [InlineData("localhost", "https://example.com", 403)]
    public async Task A_page_of_another_site_reads_nothing(string host, string origin, int code)
    {
        (string, string)[] headers = origin.Length > 0 ? [("Host", host), ("Origin", origin)] : [("Host", host)];
        Assert.Equal(code, (await SendAsync(HttpMethod.Get, "/api/maps/secrets", null, headers)).Code);
    }

    [Fact]
    public async Task Requests_beyond_the_concurrency_limit_get_status_503()
    {
        var answers = new DataRequestRunner(1);
        var gate = new TaskCompletionSource();
        var first = answers.RunAsync(new DefaultHttpContext(), _ => gate.Task);
        var second = new DefaultHttpContext();
        await answers.RunAsync(second, _ => throw new InvalidOperationException("it ran"));
        Assert.Equal(503, second.Response.StatusCode);
        gate.SetResult();
        await first;
        var third = new DefaultHttpContext();
        await answers.RunAsync(third, context =>
        {
            context.Response.StatusCode = 204;
            return Task.CompletedTask;
        });
        Assert.Equal(204, third.Response.StatusCode);
    }

    [Fact]
    public async Task A_request_whose_client_was_disposed_is_told_that_the_member_has_stopped()
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = body } };

        await new DataRequestRunner(1).RunAsync(context, static _ => throw ConnectedClient.Closed());

        Assert.Equal(503, context.Response.StatusCode);
        Assert.Contains("this member has stopped", Encoding.UTF8.GetString(body.ToArray()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_group_has_maps_counters_and_locks_of_its_own()
    {
        var missing = await SendAsync(HttpMethod.Get, "/api/maps/stock/nuts?group=none");
        Assert.Equal(404, missing.Code);
        Assert.Contains("quorate groups create none", missing.Body, StringComparison.Ordinal);
        Assert.Equal(0, member.Run("groups", "create", "web", "--partitions", "2").Code);
        Assert.Equal(200, (await SendAsync(HttpMethod.Put, "/api/maps/stock/nuts?group=web", "7")).Code);
        Assert.Equal("7", (await SendAsync(HttpMethod.Get, "/api/maps/stock/nuts?group=web")).Body);
        Assert.Equal(404, (await SendAsync(HttpMethod.Get, "/api/maps/stock/nuts")).Code);
        Assert.Equal("{\"value\":3}\n", (await SendAsync(HttpMethod.Post, "/api/counters/nuts?add=3&group=web")).Body);
        Assert.Equal(200, (await SendAsync(HttpMethod.Post, "/api/locks/nuts?group=web")).Code);
        Assert.Equal(404, (await SendAsync(HttpMethod.Get, "/api/locks/nuts")).Code);
        var listed = JsonElement.Parse((await SendAsync(HttpMethod.Get, "/api/groups")).Body).GetProperty("groups")[0];
        Assert.Equal(
            ("web", "serving", 2),
            (listed.GetProperty("name").GetString(), listed.GetProperty("state").GetString(), listed.GetProperty("partitions").GetInt32())
        );
    }

    /// <summary>Compares the routes and methods of the OpenAPI description with those of the member, except for the console.</summary>
    [Fact]
    public async Task The_description_lists_exactly_the_existing_routes()
    {
        var described = JsonElement
            .Parse((await SendAsync(HttpMethod.Get, "/api/openapi.json")).Body)
            .GetProperty("paths")
            .EnumerateObject()
            .SelectMany(path =>
                path.Value.EnumerateObject()
                    .Where(o => o.Name != "parameters")
                    .Select(o => (Path: path.Name, Method: o.Name.ToUpperInvariant()))
            )
            .ToArray();
        await using var cluster = EmbeddedCluster.Create();
        var routes = MemberHttp.RoutesOf(cluster[1]).Where(r => r.Path != "/" && r.Folder != "/console/").ToArray();
        static bool Matches(HttpRoute route, string path) =>
            route.Folder is { } folder ? path.StartsWith(folder, StringComparison.Ordinal) : route.Path == path;
        Assert.All(described, one => Assert.Contains(routes, r => Matches(r, one.Path) && r.Methods.Contains(one.Method)));
        foreach (var route in routes)
            Assert.Equal(
                route.Methods.Where(m => m != "HEAD").Order(),
                described.Where(d => Matches(route, d.Path)).Select(d => d.Method).Distinct().Order()
            );
    }
}
