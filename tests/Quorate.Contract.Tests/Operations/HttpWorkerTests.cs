using System.Net;
using System.Text.Json.Nodes;

namespace Quorate.Contract.Tests.Operations;

/// <summary>Checks work items, elections and topics over HTTP, together with .NET clients.</summary>
public sealed class HttpWorkerTests
{
    [Theory, InlineData("raft"), FullData("totem"), FullData("zab")]
    public async Task Leases_outlast_the_member_that_granted_them(string protocol)
    {
        await using var cluster = await ProcessCluster.StartAsync(3, new ClusterOptions { Protocol = protocol });
        await using var client = QuorateClient.Create(cluster.Servers);
        using HttpClient first = cluster[0].CreateHttpClient(),
            second = cluster[1].CreateHttpClient();
        var queue = client.GetWorkQueue<string>("mails");
        await queue.AddAsync(new string('x', 10_000));
        var item = await SendAsync(first, "POST /api/queues/mails/take?lease=5m", 200);
        var term = await SendAsync(first, "POST /api/elections/boss?candidate=script&lease=5m", 200);
        string session = (await client.Sessions.ListAsync().FirstAsync(static one => one.ClientName.StartsWith("HTTP of"))).Id;

        cluster[0].Kill();
        await Wait.UntilAsync(async () => await client.Sessions.GetAsync(session) is null, "the member's session ends");

        string held = $"/api/queues/mails/items/{item["id"]}?token={item["token"]}";
        await SendAsync(second, "POST /api/queues/mails/take", 204);
        Assert.Equal(60, (int)(await SendAsync(second, $"PUT {held}&lease=1m", 200))["seconds"]!);
        await SendAsync(second, $"DELETE {held}", 204);
        await SendAsync(second, $"DELETE {held}", 404);
        Assert.Equal((10_000, 0), (((string)item["value"]!).Length, await queue.CountAsync()));
        await SendAsync(second, $"PUT /api/elections/boss?fence={term["fence"]}", 200);
        Assert.Equal("script", (await client.GetElection("boss").GetLeaderAsync())!.Name);
    }

    [Fact]
    public async Task An_item_whose_lease_ends_is_retried_and_then_becomes_a_dead_letter()
    {
        await using var cluster = await ProcessCluster.StartAsync(1, "groups=shop=2");
        await using var client = QuorateClient.Create(cluster.Servers);
        await Wait.UntilAsync(async () => await client.Groups.ListAsync() is [{ State: QuorateGroupState.Serving }]);
        using var http = cluster[0].CreateHttpClient();
        const string take = "POST /api/queues/mails/take?group=shop&wait=1m&maxAttempts=2&retryDelay=0&lease=";
        await SendAsync(http, "POST /api/queues/mails/items?group=shop&delay=200ms", 204, """{"to":"ada"}""");

        var expired = await SendAsync(http, take + "200ms", 200);
        var current = await SendAsync(http, take + "1d", 200);

        string item = $"/api/queues/mails/items/{current["id"]}";
        Assert.Equal((2, "ada"), ((int)current["attempt"]!, (string?)current["value"]!["to"]));
        await SendAsync(http, $"PUT {item}?group=shop&token={expired["token"]}", 404);
        await SendAsync(http, $"DELETE {item}?group=shop&token={expired["token"]}", 404);
        await SendAsync(http, $"POST {item}/retry?group=shop&token={current["token"]}&error=no+such+user", 204);
        var dead = await client.GetGroup("shop").GetWorkQueue<byte[]>("mails").DeadLetters.ReadAllAsync().SingleAsync();
        Assert.Equal("no such user", dead.LastError);
    }

    [Fact]
    public async Task An_invalid_request_takes_nothing()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        using var http = cluster[0].CreateHttpClient();
        await SendAsync(http, "POST /api/queues/mails/items", 204, "1");

        foreach (string query in (string[])["lease=86401s", "lease=0", "wait=61s", "maxAttempts=0", "retryDelay=soon"])
            await SendAsync(http, "POST /api/queues/mails/take?" + query, 400);
        await SendAsync(http, "POST /api/queues/mails/items", 400, "no JSON");
        await SendAsync(http, "POST /api/queues/mails/items", 413, $"\"{new string('x', 1024 * 1024 - 1)}\"");
        await SendAsync(http, "DELETE /api/queues/mails/items/1", 400);
        await SendAsync(http, "POST /api/topics/news?kind=fast", 400, "1");
        await SendAsync(http, "POST /api/topics/news?kind=quick", 413, $"\"{new string('x', 256 * 1024 - 1)}\"");

        Assert.Equal(1, (int)(await SendAsync(http, "POST /api/queues/mails/take", 200))["attempt"]!);
        await SendAsync(http, "POST /api/queues/mails/take?wait=100ms", 204);
    }

    [Fact]
    public async Task Leased_items_are_listed_in_pages_without_a_session()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        using var http = cluster[0].CreateHttpClient();
        for (int i = 0; i < 2; i++)
        {
            await SendAsync(http, "POST /api/queues/mails/items", 204, "1");
            await SendAsync(http, "POST /api/queues/mails/take?lease=5m", 200);
        }
        const string list = "GET /api/coordination/queue?name=mails&show=taken&limit=1&from=";

        var first = await SendAsync(http, list, 200);
        var second = await SendAsync(http, list + first["next"], 200);

        Assert.NotEqual((string?)first["items"]![0]!["id"], (string?)second["items"]![0]!["id"]);
        Assert.Equal((null, null), (second["items"]![0]!["session"], second["next"]));
    }

    [Fact]
    public async Task A_leader_that_was_asked_to_resign_or_broken_cannot_renew_and_no_other_leads_before_it_ends()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using var client = QuorateClient.Create(cluster.Servers);
        using var http = cluster[0].CreateHttpClient();
        var election = client.GetElection("boss", "service");
        string fence = (string)(await SendAsync(http, "POST /api/elections/boss?candidate=script&lease=5m", 200))["fence"]!;
        var next = election.CampaignAsync();
        await SendAsync(http, "POST /api/elections/boss", 409);

        await Wait.UntilAsync(() => election.TransferLeadershipAsync("service"));
        await SendAsync(http, $"PUT /api/elections/boss?fence={fence}", 404);
        await SendAsync(http, $"POST /api/break/election/boss?token={fence}", 202);

        Assert.Equal("script", (string?)(await SendAsync(http, "GET /api/elections/boss", 200))["holder"]);
        Assert.True((bool)(await SendAsync(http, "GET /api/coordination/lock?kind=election&name=boss", 200))["holder"]!["revoked"]!);
        await SendAsync(http, $"DELETE /api/elections/boss?fence={fence}", 204);
        await using var leadership = await next.WaitAsync(Wait.Timeout);
        Assert.True(leadership.Term > long.Parse(fence));
    }

    [Theory, InlineData(TopicKind.Ordered), InlineData(TopicKind.Quick)]
    public async Task Messages_pass_between_HTTP_and_NET_clients(TopicKind kind)
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using var client = QuorateClient.Create(cluster.Servers);
        using var http = cluster[0].CreateHttpClient();
        string path = $"/api/topics/news?kind={kind.ToString().ToLowerInvariant()}";
        var topic = client.GetTopic<string>("news", kind);
        await topic.PublishAsync("too early");
        await using var messages = (await topic.SubscribeAsync()).GetAsyncEnumerator();
        using var events = new StreamReader(await http.GetStreamAsync(path));
        Assert.Equal("synchronized", (await ReadEventAsync(events))["event"]);

        await topic.PublishAsync("one");
        await SendAsync(http, "POST " + path, 204, "\"two\"");

        var first = await ReadEventAsync(events);
        Assert.Equal(("message", """{"missed":0,"value":"one"}"""), (first["event"], first["data"]));
        Assert.Equal(("one", "two"), ((await messages.NextAsync()).Value, (await messages.NextAsync()).Value));
        using var resumed = kind == TopicKind.Quick ? events : new StreamReader(await http.GetStreamAsync($"{path}&after={first["id"]}"));
        Assert.Equal("""{"missed":0,"value":"two"}""", (await ReadEventAsync(resumed, "message"))["data"]);
    }

    private static async Task<Dictionary<string, string>> ReadEventAsync(StreamReader events, string? name = null)
    {
        var fields = new Dictionary<string, string>();
        while (await events.ReadLineAsync().WaitAsync(Wait.Timeout) is { Length: > 0 } line)
            fields[line.Split(':')[0]] = line.Split(": ", 2)[^1];
        return name is null || fields["event"] == name ? fields : await ReadEventAsync(events, name);
    }

    private static async Task<JsonNode> SendAsync(HttpClient http, string line, int expected, string? body = null)
    {
        using var request = new HttpRequestMessage(new(line.Split(' ')[0]), line.Split(' ')[1]);
        request.Content = body is null ? null : new StringContent(body);
        using var response = await http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == (HttpStatusCode)expected, $"{line}: {response.StatusCode} {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }
}
