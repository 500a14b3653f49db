using System.Net;

namespace Quorate.Interop.Tests.Memory;

/// <summary>Seeded requests with hostile names, queries, headers and bodies, against a real member with a small heap.</summary>
public sealed class HttpFuzzTests
{
    private static readonly string[] s_methods = ["GET", "GET", "PUT", "PUT", "POST", "POST", "DELETE", "HEAD", "PATCH"];

    private static readonly string[] s_routes =
    [
        "/api/maps/*/*",
        "/api/maps/*/*",
        "/api/maps/*",
        "/api/counters/*",
        "/api/locks/*",
        "/api/locks/*",
        "/api/groups",
        "/api/status",
        "/api/members",
        "/api/members/promote",
        "/api/*",
        "/metrics",
        "/*",
    ];

    private static readonly string[] s_parameters = ["ttl", "limit", "prefix", "after", "group", "add", "lease", "fence", "holder", "id"];
    private static readonly string[] s_headers = ["If-Match", "If-None-Match", "Content-Type", "Accept", "Authorization", "Origin"];

    private static readonly string[] s_words =
    [
        "",
        "a",
        "a",
        "b",
        "b",
        "0",
        "1",
        "-1",
        "1s",
        "0s",
        "-1s",
        "1e308",
        "NaN",
        "9223372036854775807",
        "-9223372036854775808",
        "99999999999999999999",
        "9223372036854775807s",
        "999999999999d",
        "0.0000001ms",
        "%00",
        "%ff",
        "%",
        "%2F",
        "%2E%2E",
        "%ED%A0%80",
        "%F0%9F%98%80",
        "*",
        "\"1\"",
        "\"-1\"",
        "\"\"",
        "W/\"1\"",
        "\"1\",\"2\"",
        "application/octet-stream",
        "text/event-stream",
        new('n', 512),
        new('n', 513),
        new('k', 3_000),
        new('k', 4_097),
        new(',', 3_000),
    ];

    private static readonly string[] s_bodies =
    [
        "",
        "1",
        "{}",
        "\"\\ud800\"",
        "\u00ff\u00fe",
        "{\"a\":",
        new('[', 200_000),
        new('9', 200_000),
        $"\"{new string('x', 1_048_574)}\"",
        new(' ', 1_048_577),
    ];

    [Fact]
    public void Every_request_gets_a_deliberate_answer_and_the_member_stays_healthy()
    {
        using var member = new LimitedMember(192);
        var (random, codes, wrong) = (new Random(23), new HashSet<int>(), new List<string>());
        string Pick(string[] choices) => choices[random.Next(choices.Length)];
        string Several(Func<string> one) => string.Concat(Enumerable.Range(0, random.Next(3)).Select(_ => one()));
        for (int i = 0; i < 2_000; i++)
        {
            string method = Pick(s_methods),
                body = method is "PUT" or "POST" && random.Next(3) == 0 ? Pick(s_bodies) : "1";
            string path = string.Concat(
                Pick(s_routes)
                    .Select(c =>
                        c == '*'
                            ? random.Next(2) == 0
                                ? "a"
                                : Pick(s_words)
                            : c.ToString()
                    )
            );
            string request = $"{method} {path}?{Several(() => $"{Pick(s_parameters)}={Pick(s_words)}&")}";
            if (request.Length > 8_000)
                continue; // refused before the body is read, which may reset the connection
            string headers = Several(() => $"{Pick(s_headers)}: {Pick(s_words)}\r\n");
            if (path.Contains("%00", StringComparison.Ordinal))
                body = ""; // likewise
            using var socket = member.Send(request, $"{headers}Content-Length: {body.Length}\r\n", body);
            int code = LimitedMember.StatusOf(socket);
            codes.Add(code);
            if (code is 500 or 502 or 504)
                wrong.Add($"{code}: {request[..Math.Min(200, request.Length)]} {headers.Length}");
        }
        Assert.True(wrong.Count == 0, string.Join('\n', wrong.Take(20)));
        Assert.Superset(new HashSet<int> { 200, 204, 400, 404, 405, 409, 413 }, codes);
        Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Get, "/health").Code);
        Assert.Equal(HttpStatusCode.OK, member.Ask(HttpMethod.Put, "/api/maps/after/all", "1").Code);
    }
}
