using System.Net;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Client;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Runtime.Frontends;
using Quorate.Runtime.Membership;
using Quorate.Shell;
using Quorate.Wire;

namespace Quorate.Tests.Security;

/// <summary>Sends every HTTP row of the operation table through the gate, as every kind of caller.</summary>
public sealed class HttpAccessTests : IDisposable, IAudit
{
    private const string Maps = "/api/maps/" + HttpRoute.CatchAll,
        From = "10.0.0.5:4000";

    /// <summary>What docs/run/security.md opens to every caller. It is written out here, so that a wrong row fails the matrix.</summary>
    private static readonly string[] s_openReads =
    [
        "/api/overview",
        "/api/login",
        "/console/" + HttpRoute.CatchAll,
        "/api/topology",
        "/api/topology/partitions",
        "/",
        "/health",
        "/health/live",
        "/health/ready",
        "/health/safe-to-stop",
        "/metrics",
        "/api/status",
        "/api/members",
        "/api/groups",
        "/api/openapi.json",
        "/registers/" + HttpRoute.CatchAll,
        "/ring",
    ];

    private readonly TemporaryDirectory _directory = new();
    private readonly List<AuditedChange> _lines = [];

    private static IEnumerable<Operation> Rows => OperationTable.All.Where(static row => row.Path == RequestPath.Http);

    public void Dispose() => _directory.Dispose();

    void IAudit.Changed(in AuditedChange change) => _lines.Add(change);

    [Theory]
    [InlineData("no key", false, "")]
    [InlineData("no key", true, From)]
    [InlineData("wrong key", false, "")]
    [InlineData("wrong key", true, From)]
    [InlineData("key", false, "operator")]
    [InlineData("key", true, "operator")]
    [InlineData("authorized", false, "ann")]
    [InlineData("authorized", true, "ann")]
    [InlineData("anonymous endpoint", false, "")]
    [InlineData("anonymous endpoint", true, From)]
    [InlineData("foreign page", false, "")]
    [InlineData("foreign page", true, "")]
    public void Each_route_is_allowed_exactly_with_its_permission_and_each_write_is_audited(string caller, bool anyone, string who)
    {
        var key = new OperatorKey(_directory.Path);
        var access = new HttpAccess(anyone, key, [], () => this);
        foreach (var row in Rows)
        {
            bool reads = row.Method is "GET" or "HEAD",
                ran = false;
            bool isOpen = reads
                ? s_openReads.Contains(row.Route)
                : row.Route is "/api/members/keys" or "/api/login" && caller != "foreign page";
            bool allowed = isOpen || who.Length > 0;
            _lines.Clear();
            var context = Request(row.Method);
            ActAs(caller, context, key);

            // A planted bug applies to one thread, and nothing here leaves it.
            var answered = access
                .Guard(new HttpRoute(row.Route, _ =>
                    {
                        ran = true;
                        return Task.CompletedTask;
                    }))
                .Handler(context);
            Assert.True(answered.IsCompletedSuccessfully);

            Assert.Equal((row, allowed, allowed ? 200 : 403), (row, ran, context.Response.StatusCode));
            (string, string, bool)[] lines = allowed && reads ? [] : [(row.Name, who.Length > 0 ? who : From, allowed)];
            Assert.Equal(lines, _lines.Select(line => (line.What, line.Who, line.Outcome == IAudit.Done)));
        }
    }

    [Fact]
    public async Task Members_serve_exactly_the_rows_of_the_table_and_each_behind_the_gate()
    {
        QuorateOptions Options(string protocol) =>
            new()
            {
                Data = _directory.Path,
                HttpChanges = "operator",
                Protocol = protocol,
            };
        var ringOptions = Options("totem");
        (ringOptions.Totem, ringOptions.Storage) = ("safe", "memory");
        await using var member = new QuorateMember(Options("raft"), NullLogger.Instance);
        await using var registers = new RegisterGroup(Options("caspaxos"), NullLogger.Instance);
        await using var ring = new RingGroup(ringOptions, NullLogger.Instance);
        var served = new IServed[] { member, registers, ring }
            .SelectMany(MemberHttp.RoutesOf)
            .SelectMany(route => route.Operations.Select(row => (Route: route, Row: row)))
            .ToList();

        Assert.Equal(Rows.ToHashSet(), served.Select(one => one.Row).ToHashSet());
        foreach (var (route, row) in served)
        {
            Assert.Equal((row, 405), (row, await AskAsync(route, Request("PATCH"))));
            if (row.Permission != Permission.None)
                Assert.Equal((row, 403), (row, await AskAsync(route, Request(row.Method))));
        }
    }

    [Fact]
    public async Task Deleting_the_file_of_the_key_revokes_it()
    {
        var key = new OperatorKey(_directory.Path);
        var route = new HttpAccess(anyone: false, key, [], () => null).Guard(new HttpRoute(Maps, _ => Task.CompletedTask));
        Task<int> ShowAsync(string shown)
        {
            var context = Request("GET");
            context.Request.Headers[OperatorKey.Header] = shown;
            return AskAsync(route, context);
        }
        string leaked = key.Open();
        Assert.Equal(200, await ShowAsync(leaked));
        File.Delete(key.File);
        Assert.Equal(403, await ShowAsync(leaked));
        Assert.Equal(200, await ShowAsync(await File.ReadAllTextAsync(key.File)));
    }

    [Fact]
    public void A_route_without_a_row_cannot_be_created() =>
        Assert.Throws<InvalidOperationException>(() => new HttpRoute("/api/new", _ => Task.CompletedTask));

    [Theory]
    [InlineData("members-0.members", 200)]
    [InlineData("quorate.default.svc", 200)]
    [InlineData("members-9.members", 403)]
    [InlineData("svc.example.com", 403)]
    public async Task Data_are_served_under_the_names_of_the_members(string host, int code)
    {
        var options = new QuorateOptions
        {
            Id = 1,
            Data = _directory.Path,
            HttpChanges = "anyone",
            Members = "1=members-0.members:7101",
        };
        await using var member = new QuorateMember(options, NullLogger.Instance);
        var access = HttpAccess.Of(member, options);
        Assert.Equal(code, await AskAsync(access.Guard(new HttpRoute(Maps, _ => Task.CompletedTask)), Request("GET", host)));
        Assert.Equal(200, await AskAsync(access.Guard(new HttpRoute("/health", _ => Task.CompletedTask)), Request("GET", host)));
    }

    [Fact]
    public async Task A_change_is_audited_with_its_version_and_the_address_of_the_caller()
    {
        await AskAsync(Audited(Maps, context =>
            {
                context.Response.Headers.ETag = "\"18\"";
                return Task.CompletedTask;
            }), Request("PUT"));
        Assert.Equal(new AuditedChange(From, From, "http put", "/api/maps/a/k", "done", 18), Assert.Single(_lines));
    }

    [Theory]
    [InlineData(null, null, "done")]
    [InlineData(ChangeFailure.NotLeader, "this member does not lead", "refused: this member is not the leader")]
    [InlineData(ChangeFailure.Unknown, "timeout; it may happen yet", "unknown: timeout; the operation may still take effect")]
    [InlineData(ChangeFailure.Refused, "Totem has no leadership to transfer", "refused: Totem has no leadership to transfer")]
    [InlineData(ChangeFailure.Refused, "member 4 is being drained", "refused: member 4 is being drained")]
    [InlineData(ChangeFailure.Draining, "member 3 is being drained", "started: member 3 is being drained")]
    public async Task A_change_of_the_members_is_audited_with_its_own_outcome_whatever_the_response(
        ChangeFailure? kind,
        string? failure,
        string outcome
    )
    {
        var change = failure is null ? Task.CompletedTask : Task.FromException(AdminErrors.Create(new ChangeError(kind!.Value, failure)));
        var route = Audited("/api/members/remove", context => Reply.HandleAsync(context, 409, async () =>
            {
                await HttpAudit.TrackAsync(context, change);
                throw new QuorateException("the member has stopped");
            }));
        Assert.Equal(409, await AskAsync(route, Request("POST")));
        Assert.Equal(outcome, Assert.Single(_lines).Outcome);
    }

    [Theory, InlineData("the rule book"), InlineData("nobody leads"), InlineData("all others hold it")]
    public async Task Errors_keep_the_names_that_users_chose(string name)
    {
        using var body = new MemoryStream();
        var context = Request("GET");
        context.Response.Body = body;

        await Reply.ErrorAsync(context, 404, $"the znode /{name} does not exist");

        Assert.Contains(name, Encoding.UTF8.GetString(body.ToArray()));
        Assert.Contains(name, RefusalTexts.NotAllowed($"user ann does not have permission to write map \"{name}\"").Message);
    }

    private HttpRoute Audited(string path, RequestDelegate answer) =>
        new HttpAccess(anyone: true, new OperatorKey(_directory.Path), [], () => this).Guard(new HttpRoute(path, answer));

    private static void ActAs(string caller, HttpContext context, OperatorKey key)
    {
        if (caller is "key" or "foreign page")
            context.Request.Headers[OperatorKey.Header] = key.Open();
        if (caller == "wrong key")
            context.Request.Headers[OperatorKey.Header] = "wrong";
        if (caller == "foreign page")
            context.Request.Headers.Origin = "https://other.test";
        if (caller is not ("authorized" or "anonymous endpoint"))
            return;
        object[] metadata = caller == "authorized" ? [new AuthorizeAttribute()] : [new AuthorizeAttribute(), new AllowAnonymousAttribute()];
        context.SetEndpoint(new Endpoint(null, new EndpointMetadataCollection(metadata), null));
        context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ann")], "test"));
    }

    private static DefaultHttpContext Request(string method, string host = "10.0.0.1")
    {
        var context = new DefaultHttpContext();
        (context.Request.Method, context.Request.Host, context.Request.Path) = (method, new HostString(host), "/api/maps/a/k");
        (context.Connection.RemoteIpAddress, context.Connection.RemotePort) = (IPAddress.Parse("10.0.0.5"), 4000);
        return context;
    }

    private static async Task<int> AskAsync(HttpRoute route, HttpContext context)
    {
        await route.Handler(context);
        return context.Response.StatusCode;
    }
}
