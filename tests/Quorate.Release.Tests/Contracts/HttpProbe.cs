using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Quorate.Release.Tests.Contracts;

/// <summary>Sends requests to one member, and describes each response by its status code, ETag, JSON fields and metrics.</summary>
internal sealed partial class HttpProbe(ClusterMember member) : IDisposable
{
    private readonly HttpClient _client = member.CreateHttpClient();

    /// <summary>Gets the values of the placeholders in requests. Each JSON response sets those that are named like its fields.</summary>
    public Dictionary<string, string> Values { get; } = [];

    /// <summary>Lists the name and type of each metric in Prometheus's text format.</summary>
    public static IEnumerable<string> MetricsIn(string text) =>
        text.Split('\n').Where(l => l.StartsWith("# TYPE ", StringComparison.Ordinal)).Select(l => l["# TYPE ".Length..].Trim());

    /// <summary>Sends the requests in order, and returns lines of the form "REQUEST → FACT".</summary>
    public async Task<List<string>> DescribeAsync(IEnumerable<Request> requests)
    {
        var lines = new List<string>();
        foreach (var request in requests)
            lines.AddRange((await FactsOfAsync(request)).Distinct().Select(fact => $"{request} → {fact}"));
        return lines;
    }

    /// <summary>Repeats a GET request until its response has the specified field or metric.</summary>
    public Task WaitForAsync(string path, string fact) =>
        Wait.UntilAsync(async () => (await FactsOfAsync(new Request("GET", path))).Contains(fact), $"{path} → {fact}");

    /// <summary>Lists the operations in the member's OpenAPI document.</summary>
    public async Task<List<string>> DescribeOpenApiAsync()
    {
        using var document = JsonDocument.Parse(await _client.GetStringAsync("/api/openapi.json"));
        var root = document.RootElement;
        var lines = new List<string>();
        foreach (var path in root.GetProperty("paths").EnumerateObject())
        foreach (var operation in path.Value.EnumerateObject().Where(static field => field.Name != "parameters"))
        {
            string route = $"{operation.Name.ToUpperInvariant()} {path.Name}";
            lines.Add(route);
            lines.AddRange(ParametersOf(path.Value).Concat(ParametersOf(operation.Value)).Select(name => $"{route} takes {name}"));
        }
        return lines;

        IEnumerable<string?> ParametersOf(JsonElement owner) =>
            owner.TryGetProperty("parameters", out var list)
                ? list.EnumerateArray().Select(p => Resolve(p).GetProperty("name").GetString())
                : [];

        JsonElement Resolve(JsonElement element) =>
            element.TryGetProperty("$ref", out var reference)
                ? reference.GetString()!.Split('/')[1..].Aggregate(root, static (parent, name) => parent.GetProperty(name))
                : element;
    }

    public void Dispose() => _client.Dispose();

    private async Task<List<string>> FactsOfAsync(Request request)
    {
        using var message = CreateMessage(request);
        using var response = await _client.SendAsync(message);
        string body = await response.Content.ReadAsStringAsync();
        List<string> facts = [$"{(int)response.StatusCode}"];
        if (response.Headers.ETag is { } tag)
            facts.Add(Requests.Registers.Contains(request) ? $"ETag: {tag}" : "ETag"); // Other versions depend on the log.
        if (request.Path == "/metrics")
            facts.AddRange(MetricsIn(body));
        else if (response.Content.Headers.ContentType?.MediaType == "application/json" && body.Length > 0)
            facts.AddRange(FieldsOf(body, request));
        return facts;
    }

    private HttpRequestMessage CreateMessage(Request request)
    {
        var message = new HttpRequestMessage(new HttpMethod(request.Method), Fill(request.Path));
        if (request.Body is { } body)
            message.Content = new StringContent(Fill(body), null, IsJsonApi(request) ? "application/json" : "text/plain");
        if (request.IfMatch is { } tag)
            message.Headers.IfMatch.Add(EntityTagHeaderValue.Parse(tag));
        return message;
    }

    private static bool IsJsonApi(Request request) => request.Path.StartsWith("/api/znodes") || request.Path == "/api/login";

    private string Fill(string text) => Placeholder().Replace(text, match => Values[match.Groups[1].Value]);

    private List<string> FieldsOf(string body, Request request)
    {
        using var document = JsonDocument.Parse(body);
        var fields = Flatten("", document.RootElement).ToList();
        foreach (var (path, value) in Enumerable.Reverse(fields))
            Values[path[(path.LastIndexOf('.') + 1)..]] = value.ToString();

        // The oldest recordings describe null as text. Management responses have fields that are null only for a while.
        if (Requests.Management.Contains(request))
            fields.RemoveAll(static field => field.Value.ValueKind == JsonValueKind.Null);
        return [.. fields.Select(static field => $"{field.Path} is {TypeOf(field.Value)}")];
    }

    private static IEnumerable<(string Path, JsonElement Value)> Flatten(string path, JsonElement element) =>
        element.ValueKind switch
        {
            JsonValueKind.Object => element.EnumerateObject().SelectMany(field => Flatten($"{path}.{field.Name}", field.Value)),
            JsonValueKind.Array => element.EnumerateArray().SelectMany(item => Flatten(path + "[]", item)),
            _ => [(path, element)],
        };

    private static string TypeOf(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.True or JsonValueKind.False => "true or false",
            JsonValueKind.Number => "a number",
            _ => "text",
        };

    [GeneratedRegex(@"\{(\w+)\}")]
    private static partial Regex Placeholder();
}
