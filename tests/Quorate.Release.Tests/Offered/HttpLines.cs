using System.Globalization;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Quorate.Commands;

namespace Quorate.Release.Tests.Offered;

/// <summary>
/// What members answer over HTTP: for each request the code, and each field of the JSON or name of a metric that comes with it.
/// </summary>
internal static class HttpLines
{
    private sealed record Wish(string Method, string Path, string? Body = null, string? IfMatch = null);

    private static readonly Wish[] s_ofEveryMember =
    [
        new("GET", "/health"),
        new("GET", "/health/live"),
        new("GET", "/health/ready"),
        new("HEAD", "/health"),
        new("GET", "/metrics"),
        new("GET", "/api/status"),
        new("GET", "/nowhere"),
        new("POST", "/health"),
    ];

    private static readonly Wish[] s_ofTheTree =
    [
        new("POST", "/api/members/promote?id=2"),
        new("POST", "/api/members/add?id=2&address=127.0.0.1:27902"),
        new("POST", "/api/members/remove?id=2"),
        new("POST", "/api/members/remove?id=2"),
        new("POST", "/api/members/remove?id=x"),
        new("POST", "/api/members/voters?ids=1"),
        new("POST", "/api/members/approve?without=2"),
        new("POST", "/api/members/keys"),
        new("POST", "/api/members/accept-loss?indexes=4711"),
        new("POST", "/api/transfer?to=2"),
        new("GET", "/api/transfer"),
    ];

    private static readonly Wish[] s_ofRegisters =
    [
        new("GET", "/registers/a"),
        new("PUT", "/registers/a", "one"),
        new("GET", "/registers/a"),
        new("PUT", "/registers/a", "two", "\"1\""),
        new("PUT", "/registers/a", "three", "\"1\""),
        new("HEAD", "/registers/a"),
        new("DELETE", "/registers/a"),
        new("POST", "/registers/a"),
        new("POST", "/api/members/promote?id=2"),
        new("POST", "/api/transfer"),
    ];

    private static readonly Wish[] s_ofData =
    [
        new("PUT", "/api/maps/m/a", "{\"n\":1}"),
        new("PUT", "/api/maps/m/b?ttl=5m", "2"),
        new("GET", "/api/maps/m/a"),
        new("HEAD", "/api/maps/m/a"),
        new("GET", "/api/maps/m?limit=1"),
        new("GET", "/api/maps/m?prefix=b&from=b"),
        new("PUT", "/api/maps/m/a", "3", "\"1\""),
        new("PUT", "/api/maps/m/a", "{"),
        new("DELETE", "/api/maps/m/b"),
        new("GET", "/api/maps/m/b"),
        new("PUT", "/api/maps/m/a?group=orders", "1"),
        new("GET", "/api/maps/m/a?group=orders"),
        new("POST", "/api/counters/c?add=2"),
        new("GET", "/api/counters/c"),
        new("GET", "/api/locks/l"),
        new("POST", "/api/locks/l?lease=60s&holder=me"),
        new("POST", "/api/locks/l?lease=60s"),
        new("GET", "/api/locks/l"),
        new("PUT", "/api/locks/l?fence=1&lease=60s"),
        new("DELETE", "/api/locks/l?fence=1"),
        new("GET", "/api/groups"),
        new("GET", "/api/members"),
        new("HEAD", "/api/openapi.json"),
        new("GET", "/"),
    ];

    private static readonly Wish[] s_ofTheRing = [new("POST", "/ring", "hello")];

    /// <summary>Of members that <paramref name="command"/> starts.</summary>
    public static async Task<IReadOnlyList<string>> OfAsync(string command)
    {
        string peers = string.Create(CultureInfo.InvariantCulture, $"1=127.0.0.1:{PortClaims.Claim(1)}");
        var tree = OfAsync(command, "raft", s_ofTheTree, "--members", peers);
        var registers = OfAsync(command, "caspaxos", s_ofRegisters);
        var ring = OfAsync(command, "totem", s_ofTheRing, "--totem", "agreed");
        var groups = OfGroupsAsync(command);
        return [.. await tree, .. await registers, .. await ring, .. await groups];
    }

    /// <summary>Lists the answers of a member that has typed data and a partition group.</summary>
    private static async Task<IReadOnlyList<string>> OfGroupsAsync(string command)
    {
        using var member = await ServedCommand.StartAsync(command);
        await member.RunAsync("groups", "create", "orders", "--partitions", "2");
        await AwaitFirstMeasurementAsync(member.Client);
        await AwaitPartitionMetricsAsync(member.Client);
        var lines = new List<string>();
        foreach (var wish in s_ofData.Concat(s_ofEveryMember))
            lines.AddRange((await AnswerAsync(member.Client, wish)).Select(line => $"groups: {line}"));
        return lines;
    }

    private static async Task<IReadOnlyList<string>> OfAsync(string command, string protocol, Wish[] wishes, params string[] flags)
    {
        using var member = await ServedCommand.StartAsync(command, ["--protocol", protocol, .. flags]);
        if (protocol == "raft")
            await AwaitFirstMeasurementAsync(member.Client);
        var lines = new List<string>();
        foreach (var wish in s_ofEveryMember.Concat(wishes))
            lines.AddRange((await AnswerAsync(member.Client, wish)).Select(line => $"{protocol}: {line}"));
        return lines;
    }

    /// <summary>Waits until the status has the member's load, whose fields are null for about a second after the start.</summary>
    private static async Task AwaitFirstMeasurementAsync(HttpClient client)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!FieldsIn(await client.GetStringAsync("/api/status", limit.Token)).Contains(".members[].freeBytes is a number"))
            await Task.Delay(50, limit.Token);
    }

    /// <summary>Waits until the metrics, which the member samples periodically, include the new partitions.</summary>
    private static async Task AwaitPartitionMetricsAsync(HttpClient client)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!MetricsIn(await client.GetStringAsync("/metrics", limit.Token)).Contains("quorate_partition_serving gauge"))
            await Task.Delay(50, limit.Token);
    }

    private static async Task<IEnumerable<string>> AnswerAsync(HttpClient client, Wish wish)
    {
        using var request = new HttpRequestMessage(new HttpMethod(wish.Method), wish.Path);
        if (wish.Body is not null)
            request.Content = new StringContent(wish.Body);
        if (wish.IfMatch is not null)
            request.Headers.IfMatch.Add(EntityTagHeaderValue.Parse(wish.IfMatch));
        using var response = await client.SendAsync(request);
        string body = await response.Content.ReadAsStringAsync(),
            asked = $"{wish.Method} {wish.Path}";
        if (wish.Body is not null)
            asked += " " + wish.Body;
        if (wish.IfMatch is not null)
            asked += " If-Match: " + wish.IfMatch;
        var found = new List<string> { $"{asked} → {(int)response.StatusCode}" };
        bool isData = s_ofData.Contains(wish); // versions of typed data depend on the log, so their values are not promised
        if (response.Headers.ETag is { } tag)
            found.Add($"{asked} → ETag{(isData ? "" : ": " + tag)}");
        if (wish.Path == "/metrics")
            found.AddRange(MetricsIn(body).Select(metric => $"{asked} → {metric}"));
        else if (IsJson(response) && (isData || wish.Method == "GET" || !response.IsSuccessStatusCode))
            found.AddRange(FieldsIn(body).Select(field => $"{asked} → {field}"));
        return found;
    }

    private static bool IsJson(HttpResponseMessage response) => response.Content.Headers.ContentType?.MediaType == "application/json";

    /// <summary>Names and kinds, as monitors ask for them.</summary>
    public static IEnumerable<string> MetricsIn(string text) =>
        text.Split('\n').Where(l => l.StartsWith("# TYPE ", StringComparison.Ordinal)).Select(l => l["# TYPE ".Length..].Trim());

    private static IEnumerable<string> FieldsIn(string body)
    {
        if (body.Length == 0)
            return []; // of a HEAD
        using var document = JsonDocument.Parse(Encoding.UTF8.GetBytes(body));
        return [.. Fields("", document.RootElement).Distinct()];
    }

    private static IEnumerable<string> Fields(string path, JsonElement element) =>
        element.ValueKind switch
        {
            JsonValueKind.Object => element.EnumerateObject().SelectMany(p => Fields($"{path}.{p.Name}", p.Value)),
            JsonValueKind.Array => element.EnumerateArray().SelectMany(e => Fields(path + "[]", e)),
            JsonValueKind.True or JsonValueKind.False => [path + " is true or false"],
            JsonValueKind.Number => [path + " is a number"],
            _ => [path + " is text"],
        };
}
