using System.Net.Http;
using System.Text.Json.Nodes;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Tests the commands and routes of docs/run/managing.md against a real member.</summary>
[Trait("Tier", "Slow")]
public sealed class InventoryTests(ServedMember member) : IClassFixture<ServedMember>, IDisposable
{
    private readonly HttpClient _http = new();
    private readonly QuorateClient _client = QuorateClient.Create(member.Servers + ";clientName=ada");

    public void Dispose()
    {
        _http.Dispose();
        _client.Dispose();
    }

    [Fact]
    public async Task Primitives_are_listed_and_deleted()
    {
        const string Map = """{"kind":"map","name":"p/a","count":1,"bytes":7}""";
        await _client.GetMap<string, int>("p/a").SetAsync("k", 1);
        await _client.GetCounter("p/b").AddAsync(5);
        Assert.Matches(@"^KIND +COUNT +BYTES  NAME\nmap +1 +7  p/a\ncounter +1 +13  p/b$", Run("list --prefix p/"));
        Assert.Equal(Map, Run("list --prefix p/ --limit 1 --json"));
        Assert.Equal("5", Run("counter get p/b"));
        var first = await SendAsync("GET", "primitives?prefix=p/&limit=1");
        var second = await SendAsync("GET", $"primitives?prefix=p/&limit=1&from={first["next"]}");
        Assert.Equal($"[{Map}]", first["primitives"]!.ToJsonString());
        Assert.Equal("p/b", $"{second["primitives"]![0]!["name"]}{second["next"]}");
        Assert.Equal(Map, (await SendAsync("GET", "primitives/map/p%2Fa")).ToJsonString());

        Assert.Contains("--yes", Run("delete map p/a", 2), StringComparison.Ordinal);
        Assert.Contains("work-queue", Run("delete mop p/a", 2), StringComparison.Ordinal);
        Assert.Equal("""{"deleted":true}""", Run("delete map p/a --yes --json"));
        Run("delete map p/a --yes", 3);
        await SendAsync("DELETE", "primitives/counter/p%2Fb", 204);
        await SendAsync("GET", "primitives/counter/p%2Fb", 404);
    }

    [Fact]
    public async Task A_lease_and_its_waiter_are_shown_and_prevent_a_deletion()
    {
        var lease = await SendAsync("POST", "locks/l?holder=curl&lease=5m");
        var waiting = _client.GetLock("l").AcquireAsync();
        await using var permit = await _client.GetSemaphore("s", 2).AcquireAsync();
        Assert.Matches($@"^curl, token {lease["fence"]}, since \S+, lease\nada, waiting, session 0x\w+$", Run("holder lock l --all"));
        var requests = await SendAsync("GET", "locks/s/requests?kind=semaphore");
        Assert.Equal(requests["requests"]![0]!.ToJsonString(), Run("holder semaphore s --json"));
        var first = await SendAsync("GET", "locks/l/requests?limit=1");
        Assert.Equal("ada", (string?)(await SendAsync("GET", $"locks/l/requests?from={first["next"]}"))["requests"]![0]!["name"]);
        Assert.Contains("quorate break", Run("delete lock l", 1), StringComparison.Ordinal);
        await SendAsync("DELETE", "primitives/lock/l", 409);
        await SendAsync("DELETE", $"locks/l?fence={lease["fence"]}", 204);
        await (await waiting).DisposeAsync();
    }

    [Fact]
    public async Task Held_locks_and_waiters_are_exported_for_each_partition()
    {
        using var end = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await _client.Groups.CreateAsync("g", new QuorateGroupOptions { Partitions = 1, Storage = "memory" });
        var group = _client.GetGroup("g");
        await using var grant = await group.GetLock("l").AcquireAsync();
        await using var leader = await group.GetElection("e").CampaignAsync();
        var waiting = Task.WhenAll(group.GetLock("l").AcquireAsync(end.Token), group.GetLock("l").AcquireAsync(end.Token));
        int partition = (await group.ListLockRequestsAsync(QuoratePrimitiveKind.Lock, "l").FirstAsync()).Partition;
        string labels = $$"""{id="1",group="g",partition="{{partition}}"}""",
            metrics = "";
        await Wait.UntilAsync(async () =>
        {
            metrics = await _http.GetStringAsync($"http://{member.Http}/metrics");
            return metrics.Contains($"quorate_lock_waiters{labels} 2\n", StringComparison.Ordinal);
        });
        Assert.Contains($"quorate_locks_held{labels} 1\n", metrics, StringComparison.Ordinal);
        Assert.Contains("""quorate_locks_held{id="1",group="default",partition="0"}""", metrics, StringComparison.Ordinal);
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task Dead_letters_are_counted_listed_retried_and_removed()
    {
        var dead = _client.GetWorkQueue<int>("q").DeadLetters;
        for (int i = 0; i < 4; i++)
            await dead.AddAsync(i);
        var page = await SendAsync("GET", "queues/q/dead?limit=1");
        Assert.Equal(3, (await SendAsync("GET", $"queues/q/dead?from={page["next"]}"))["items"]!.AsArray().Count);
        await SendAsync("POST", $"queues/q/dead/{page["items"]![0]!["id"]}/retry", 204);
        await SendAsync("DELETE", $"queues/q/dead/{page["next"]}", 204);
        Assert.Equal("items 1, dead letters 2", Run("queue count q"));
        Run("queue dead remove q", 2);
        Assert.Equal("retried 2", Run("queue dead retry q --all"));
        await dead.AddAsync(4);
        Assert.Equal(1, (int)(await SendAsync("POST", "queues/q/dead/retry"))["count"]!);
        await dead.AddAsync(5);
        Assert.Equal(1, (int)(await SendAsync("DELETE", "queues/q/dead"))["count"]!);
        Assert.Equal("""{"count":4,"deadLetters":0}""", (await SendAsync("GET", "queues/q")).ToJsonString());
        Assert.Equal(4, (await SendAsync("GET", "queues/q/items"))["items"]!.AsArray().Count);
    }

    [Theory]
    [InlineData("GET", "primitives?limit=1000", 200), InlineData("GET", "primitives?limit=1001", 400)]
    [InlineData("GET", "primitives?from=xy", 400), InlineData("GET", "primitives?kind=mop", 400)]
    [InlineData("GET", "primitives?group=missing", 404), InlineData("DELETE", "primitives/map", 400)]
    [InlineData("GET", "locks/l/requests?kind=map", 400), InlineData("DELETE", "queues/q", 400)]
    [InlineData("DELETE", "queues/q/dead/", 400), InlineData("POST", "queues/q/dead/1/retry", 404)]
    public Task Requests_are_validated(string method, string path, int status) => SendAsync(method, path, status);

    private string Run(string line, int expected = 0)
    {
        var (code, output, error) = member.Run(line.Split(' '));
        Assert.True(code == expected, $"{line} exited with {code}: {error}");
        return (output + error).TrimEnd();
    }

    private async Task<JsonNode> SendAsync(string method, string path, int status = 200)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{member.Http}/api/{path}");
        using var response = await _http.SendAsync(request);
        string body = await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{method} {path} returned {response.StatusCode}: {body}");
        return body.Length == 0 ? new JsonObject() : JsonNode.Parse(body)!;
    }
}
