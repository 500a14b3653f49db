using System.Globalization;
using System.Text.Json;

namespace Quorate.Contract.Tests.Operations;

/// <summary>An HTTP response. The code is 0 if the member could not be reached, as while it starts or stops.</summary>
internal sealed record Response(int Code, string Body)
{
    public JsonElement Json => JsonSerializer.Deserialize<JsonElement>(Body);

    public string Text(string property) => Json.GetProperty(property).GetString()!;

    public Response Expect(int code, string text = "")
    {
        Assert.True(
            Code == code && Body.Contains(text, StringComparison.Ordinal),
            $"Expected {code} and '{text}', got {Code}: {Body[..Math.Min(Body.Length, 500)]}"
        );
        return this;
    }
}

/// <summary>Observes a member as a monitoring system does: over HTTP, and through its log.</summary>
internal static class MemberProbes
{
    private static readonly HttpClient s_http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Wait.Timeout };

    /// <summary>Sends a request such as <c>GET /health</c>.</summary>
    public static async Task<Response> SendAsync(
        this ClusterMember member,
        string line,
        string? body = null,
        params (string Name, string Value)[] headers
    )
    {
        string[] words = line.Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), $"http://127.0.0.1:{member.HttpPort}{words[1]}");
        if (body is not null)
            request.Content = new StringContent(body);
        request.Headers.ConnectionClose = true;
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        try
        {
            using var response = await s_http.SendAsync(request);
            return new Response((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (Exception unreachable) when (unreachable is HttpRequestException or System.Net.Sockets.SocketException)
        {
            return new Response(0, unreachable.Message);
        }
    }

    /// <summary>Repeats a GET until its response satisfies the condition.</summary>
    public static async Task<Response> UntilAsync(this ClusterMember member, string path, Func<Response, bool> condition)
    {
        var last = new Response(0, "");
        await Wait.UntilAsync(
            async () => (last = await member.SendAsync("GET " + path)).Code != 0 && condition(last),
            $"member {member.Id} returns the expected {path}",
            details: () => $"{last}\n{member.Output()}"
        );
        return last;
    }

    public static async Task<JsonElement> UntilStatusAsync(this ClusterMember member, Func<JsonElement, bool> condition) =>
        (await member.UntilAsync("/api/status", response => response.Code == 200 && condition(response.Json))).Json;

    public static Task UntilLevelAsync(this ClusterMember member, string level, string summary = "") =>
        member.UntilStatusAsync(status =>
            status.GetProperty("level").GetString() == level && status.GetProperty("summary").GetString()!.Contains(summary)
        );

    /// <summary>Waits until a group serves and the member holds a number of its partitions, none of which is moving.</summary>
    public static Task UntilHoldsAsync(this ClusterMember member, string group, Func<int, bool> count) =>
        member.UntilStatusAsync(status =>
            status
                .GetProperty("groups")
                .EnumerateArray()
                .Any(g =>
                    g.GetProperty("name").GetString() == group
                    && g.GetProperty("state").GetString() == "serving"
                    && g.GetProperty("moving").GetInt32() == 0
                    && count(g.GetProperty("held").GetInt32())
                )
        );

    public static Task UntilMetricAsync(this ClusterMember member, string name, int value) =>
        member.UntilAsync("/metrics", response =>
            response.Body.Contains(string.Create(CultureInfo.InvariantCulture, $"\n{name}{{id=\"{member.Id}\"}} {value}\n"))
        );

    public static Task UntilLogAsync(this ClusterMember member, string text) =>
        Wait.UntilAsync(() => member.Process.Output.Contains(text), $"member {member.Id} has logged '{text}'", details: member.Output);
}
