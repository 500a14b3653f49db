using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using Quorate.Http.Znodes;
using Quorate.TestKit.Jute;

namespace Quorate.Browser.Tests.Znodes;

/// <summary>Calls the znode routes of one member with fixed headers.</summary>
internal sealed class ZnodeClient(HttpClient http, string url, params (string Name, string Value)[] headers)
{
    public ZnodeClient With(string name, string value) => new(http, url, [.. headers, (name, value)]);

    public ZnodeClient As(string scheme, string userAndPassword) => With(ZnodeAccess.Header, $"{scheme} {Base64(userAndPassword)}");

    public static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    public static object Data(string text) => new { base64 = Base64(text) };

    public static object AclOf(params Acl[] acl) => new { acl };

    public static string DigestOf(string userAndPassword) => ZooKeeper.PasswordDigest.Of(userAndPassword);

    public Task<JsonNode> GetAsync(string target) => SendAsync(200, "GET", target);

    public async Task<JsonNode> SendAsync(int expected, string method, string target, object? body = null)
    {
        var (status, text) = await TrySendAsync(method, target, body);
        Assert.True(status == expected, $"{method} {target} returned {status} instead of {expected}: {text}");
        return JsonNode.Parse(text)!;
    }

    public async Task<(int Status, string Text)> TrySendAsync(string method, string target, object? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), $"{url}api/znodes{target}");
        if (body is not null)
            request.Content = JsonContent.Create(body);
        foreach (var (name, value) in headers)
            request.Headers.Add(name, value);
        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
