using System.Text;

namespace Quorate.Browser.Tests.Account;

/// <summary>Sends requests to one member with a token.</summary>
internal sealed class ApiCaller(TestCluster cluster, string token, int id = 1)
{
    public async Task<(int Code, string Body)> SendAsync(string method, string path, string? json = null)
    {
        using var request = Request(method, path);
        if (json is not null)
            request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await cluster.Http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<string> ExpectAsync(int code, string method, string path, string? json = null)
    {
        var response = await SendAsync(method, path, json);
        Assert.True(response.Code == code, $"{method} {path}: expected {code}, but got {response}");
        return response.Body;
    }

    public async Task<HttpResponseMessage> WatchAsync(string map)
    {
        using var request = Request("GET", "maps/" + map);
        request.Headers.Add("Accept", "text/event-stream");
        return await cluster.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private HttpRequestMessage Request(string method, string path) =>
        new(new HttpMethod(method), cluster.Url(id) + "api/" + path) { Headers = { { "Quorate-Token", token } } };
}
