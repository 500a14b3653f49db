using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Http;
using Quorate.Runtime.Faces;
using Quorate.Shell;

namespace Quorate.Cli.Tests.Http;

public sealed class ChangeGuardTests : IDisposable, IAudit
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<AuditedChange> _lines = [];

    public void Dispose() => _directory.Dispose();

    void IAudit.Changed(in AuditedChange change) => _lines.Add(change);

    private static async Task<int> AskAsync(RequestDelegate route, string method, string host = "10.0.0.1", string key = "")
    {
        var context = new DefaultHttpContext();
        (context.Request.Method, context.Request.Host, context.Request.Path) = (method, new HostString(host), "/api/maps/a/k");
        (context.Connection.RemoteIpAddress, context.Connection.RemotePort) = (IPAddress.Parse("10.0.0.5"), 4000);
        if (key.Length > 0) context.Request.Headers[OperatorKey.Header] = key;
        await route(context);
        return context.Response.StatusCode;
    }

    [Theory]
    [InlineData("members-0.members", 200)]
    [InlineData("quorate.default.svc", 200)]
    [InlineData("members-9.members", 403)]
    [InlineData("svc.example.com", 403)]
    public async Task Data_are_served_under_the_names_of_the_members(string host, int code)
    {
        var options = new QuorateOptions { Id = 1, Data = _directory.Path, HttpChanges = "anyone", Members = "1=members-0.members:7101" };
        await using var member = new QuorateMember(options, NullLogger.Instance);
        Assert.Equal(code, await AskAsync(ChangeGuard.Of(member, options).Data(_ => Task.CompletedTask), "GET", host));
    }

    [Fact]
    public async Task Every_route_that_changes_something_or_serves_data_needs_the_key()
    {
        var options = new QuorateOptions { Data = _directory.Path, HttpChanges = "operator" };
        await using var member = new QuorateMember(options, NullLogger.Instance);
        var requests = MemberHttp.RoutesOf(member).Where(route => route.Path != "/api/members/keys") // it lists public keys
            .SelectMany(route => route.Methods.Where(m => route.Folder is not null || !HttpRoute.Reads.Contains(m)).Select(m => (route, m)))
            .ToList();
        Assert.NotEmpty(requests);
        foreach (var (route, method) in requests) Assert.Equal((route.Path, 403), (route.Path, await AskAsync(route.Answer, method)));
    }

    [Fact]
    public async Task Changes_and_refusals_are_audited_with_the_address_of_the_caller()
    {
        var key = new OperatorKey(_directory.Path);
        var route = new ChangeGuard(anyone: false, key, [], () => this).Data(context =>
        {
            context.Response.Headers.ETag = "\"18\"";
            return Task.CompletedTask;
        });
        Assert.Equal(200, await AskAsync(route, "GET", key: key.Open()));
        Assert.Equal(200, await AskAsync(route, "PUT", key: key.Open()));
        Assert.Equal(403, await AskAsync(route, "GET", key: "wrong"));
        Assert.Equal(2, _lines.Count);
        Assert.Equal(new AuditedChange("operator", "10.0.0.5:4000", "http put", "/api/maps/a/k", "done", 18), _lines[0]);
        Assert.Equal(("10.0.0.5:4000", "http get"), (_lines[1].Who, _lines[1].What));
        Assert.StartsWith("refused: that is not the operator's key", _lines[1].Outcome, StringComparison.Ordinal);
    }
}
