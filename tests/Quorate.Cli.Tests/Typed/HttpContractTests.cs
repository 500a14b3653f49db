using System.Net.Http;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Http.Data;

namespace Quorate.Cli.Tests.Typed;

/// <summary>Checks the data routes against what HTTP clients and proxies expect of them.</summary>
public sealed class HttpContractTests(ServedMember member) : IClassFixture<ServedMember>, IDisposable
{
    private readonly HttpClient _http = new() { Timeout = TimeSpan.FromSeconds(60) };

    public void Dispose() => _http.Dispose();

    /// <summary>TAG stands for the entry's tag.</summary>
    [Theory]
    [InlineData("GET", "If-None-Match", "W/TAG", 304)]
    [InlineData("GET", "If-None-Match", "*", 304)]
    [InlineData("GET", "If-None-Match", "\"other\"", 200)]
    [InlineData("GET", "If-Match", "\"1\"", 412)]
    [InlineData("GET", "If-Match", "\"1\", TAG", 200)]
    [InlineData("PUT", "If-Match", "*", 200)]
    [InlineData("PUT", "If-Match", "W/TAG", 200)]
    [InlineData("PUT", "If-Match", "\"1\", TAG", 200)]
    [InlineData("PUT", "If-Match", "\"1\", \"0\"", 412)]
    [InlineData("PUT", "If-Match", "soon", 400)]
    [InlineData("PUT", "If-Match", ",", 400)]
    [InlineData("PUT", "If-None-Match", "TAG", 412)]
    [InlineData("PUT", "If-None-Match", "\"1\"", 200)]
    [InlineData("DELETE", "If-Match", "*", 204)]
    [InlineData("DELETE", "If-Match", "\"1\", \"0\"", 412)]
    public async Task Preconditions_are_evaluated(string method, string header, string value, int code)
    {
        const string path = "/api/maps/conditions/k";
        await SendAsync("PUT", path, "0");
        string tag = (await SendAsync("PUT", path, "1")).Tag;
        value = value.Replace("TAG", tag, StringComparison.Ordinal);
        var answer = await SendAsync(method, path, method == "PUT" ? "2" : null, (header, value));
        Assert.Equal(code, answer.Code);
        Assert.Equal(method != "GET" && code < 300, (await SendAsync("GET", path)).Tag != tag);
    }

    [Fact]
    public async Task If_Match_with_a_star_creates_nothing()
    {
        Assert.Equal(412, (await SendAsync("PUT", "/api/maps/conditions/none", "1", ("If-Match", "*"))).Code);
        Assert.Equal(412, (await SendAsync("DELETE", "/api/maps/conditions/none", null, ("If-Match", "*"))).Code);
        Assert.Equal(404, (await SendAsync("GET", "/api/maps/conditions/none")).Code);
    }

    [Fact]
    public async Task A_dot_segment_does_not_lead_to_another_map()
    {
        Assert.Equal(400, (await SendAsync("PUT", "/api/maps/m/%2E%2E/other/k", "1")).Code);
        Assert.Equal(400, (await SendAsync("PUT", "/api/maps/m/../other/k", "1")).Code);
        Assert.Equal(200, (await SendAsync("PUT", "/api/maps/m/..%2Fother%2Fk", "1")).Code);
        Assert.Equal(404, (await SendAsync("GET", "/api/maps/other/k")).Code);
        Assert.Contains("\"../other/k\"", (await SendAsync("GET", "/api/maps/m")).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task JSON_may_have_a_byte_order_mark_and_64_levels()
    {
        const string path = "/api/maps/json/k";
        Assert.Equal(200, (await SendAsync("PUT", path, "\uFEFF[1]")).Code);
        Assert.Equal("[1]", (await SendAsync("GET", path)).Body);
        Assert.Equal(200, (await SendAsync("PUT", path, new string('[', 64) + new string(']', 64))).Code);
        var deep = await SendAsync("PUT", path, new string('[', 65) + new string(']', 65));
        Assert.Contains("nested deeper than 64 levels", deep.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_counter_that_JavaScript_would_round_is_also_a_string()
    {
        Assert.Equal("{\"value\":9007199254740991}\n", (await SendAsync("POST", "/api/counters/large?add=9007199254740991")).Body);
        Assert.Equal(
            "{\"value\":9007199254740992,\"exact\":\"9007199254740992\"}\n",
            (await SendAsync("POST", "/api/counters/large")).Body
        );
    }

    [Theory]
    [InlineData("", "/")]
    [InlineData("/quorate", "/quorate")]
    public async Task The_description_names_the_prefix_as_its_server(string prefix, string url)
    {
        using var body = new MemoryStream();
        await OpenApi.HandleAsync(new DefaultHttpContext { Request = { Path = prefix + OpenApi.Path }, Response = { Body = body } });
        using var description = JsonDocument.Parse(body.ToArray());
        Assert.Equal(url, description.RootElement.GetProperty("servers")[0].GetProperty("url").GetString());
    }

    [Fact]
    public async Task A_watch_is_not_buffered_by_a_proxy()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{member.Http}/api/maps/news");
        request.Headers.Add("Accept", EventStream.ContentType);
        using var answer = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal("no", Assert.Single(answer.Headers.GetValues("X-Accel-Buffering")));
    }

    [Fact]
    public async Task A_watch_that_cannot_begin_tells_an_EventSource_to_retry()
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = body } };
        await new MapWatch(null!, new DataRequestRunner(0)).HandleAsync(context);
        Assert.Equal((200, EventStream.ContentType), (context.Response.StatusCode, context.Response.ContentType));
        Assert.StartsWith(
            "retry: 1000\nevent: unavailable\ndata: {\"error\":",
            Encoding.UTF8.GetString(body.ToArray()),
            StringComparison.Ordinal
        );
    }

    private async Task<(int Code, string Body, string Tag)> SendAsync(
        string method,
        string path,
        string? body = null,
        (string Name, string Value)? header = null
    )
    {
        var asWritten = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri($"http://{member.Http}{path}", asWritten));
        if (body is not null)
            request.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        if (header is var (name, value))
            request.Headers.TryAddWithoutValidation(name, value);
        using var answer = await _http.SendAsync(request);
        byte[] bytes = await answer.Content.ReadAsByteArrayAsync();
        return ((int)answer.StatusCode, Encoding.UTF8.GetString(bytes), answer.Headers.ETag?.Tag ?? "");
    }
}
