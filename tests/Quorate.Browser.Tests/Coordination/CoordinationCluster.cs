using System.Net;
using System.Text.Json.Nodes;

namespace Quorate.Browser.Tests.Coordination;

/// <summary>One member with an audit log and the group "shop". The tests that share it use different names.</summary>
public sealed class CoordinationCluster : IAsyncLifetime, IDisposable
{
    public const string Hostile = "../<img src=x onerror=alert(1)>%2F?a=b&c#\"+é";

    internal TestCluster Members { get; } = new(1);

    public async Task InitializeAsync()
    {
        await Members.StartAsync("auditLog=" + Members.PathOf("audit"));
        await using var client = Connect("setup");
        await client.Groups.CreateAsync(
            "shop",
            new QuorateGroupOptions
            {
                Partitions = 4,
                Replicas = 1,
                PartitionBy = QuoratePartitionBy.Key,
            }
        );
    }

    public QuorateClient Connect(string name, int timeoutSeconds = 30) =>
        QuorateClient.Create(
            new QuorateClientOptions
            {
                ConnectionString = Members.Servers,
                ClientName = name,
                SessionTimeout = TimeSpan.FromSeconds(timeoutSeconds),
            }
        );

    internal Task<ConsoleTab> OpenAsync(string page) => ConsoleTab.OpenAsync($"{Members.Url()}#/{page}");

    public Task<JsonNode> ReadAsync(string route) => Members.GetAsync("api/coordination/" + route);

    /// <summary>Reads all pages of a list.</summary>
    public async Task<List<JsonNode>> ReadAllAsync(string route, Func<JsonNode, JsonNode?> list)
    {
        var all = new List<JsonNode>();
        for (string? from = ""; from is not null; )
        {
            JsonNode page = new JsonObject();
            await Members.WaitUntilAsync(
                async () => (page = await ReadAsync($"{route}&from={from}"))["unavailable"] is not JsonArray { Count: > 0 },
                "all partitions respond"
            );
            all.AddRange(list(page)!.AsArray().OfType<JsonNode>());
            from = (string?)page["next"];
        }
        return all;
    }

    public async Task<HttpStatusCode> SendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, $"{Members.Url()}api/{path}");
        using var response = await Members.Http.SendAsync(request);
        return response.StatusCode;
    }

    public Task WaitForWaitersAsync(string query, int count) =>
        Members.WaitUntilAsync(async () => (int)(await ReadAsync("lock?" + query))["waiters"]! == count, $"{count} requests wait");

    public Task WaitForAuditAsync(params string[] texts) =>
        Members.WaitUntilAsync(
            async () => (await File.ReadAllLinesAsync(Members.PathOf("audit"))).Any(line => texts.All(line.Contains)),
            "the audit log has a line with " + string.Join(" and ", texts)
        );

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => Members.Dispose();
}

[CollectionDefinition(nameof(CoordinationCluster))]
public sealed class SharedCoordinationCluster : ICollectionFixture<CoordinationCluster>;
