using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Quorate.Client;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Http.Data;
using Quorate.Http.SignIn;
using Quorate.Runtime.Frontends;
using Quorate.Typed;
using Quorate.Wire;

namespace Quorate.Tests.Security;

/// <summary>Tests the tokens, limits and defaults of HTTP sign-in without a member.</summary>
public sealed class SignInRulesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _time = new();

    private OperatorKey Key => new(_directory.Path);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_user_whose_requests_all_wait_out_an_outage_does_not_shut_out_another()
    {
        await using var clients = new UserClients<MemoryStream>(_ => new MemoryStream(), _time);
        bool isDown = false;
        var first = clients.Rent(UserOf("0"), () => isDown);
        for (int i = 1; i < UserClients<MemoryStream>.MaxClients; i++)
            clients.Rent(UserOf($"{i}"));
        Assert.Throws<QuorateUnavailableException>(() => clients.Rent(UserOf("new")));
        isDown = true;
        clients.Rent(UserOf("new"));
        Assert.False(first.Client.CanRead);
    }

    [Fact]
    public void A_token_is_valid_unchanged_and_until_it_expires()
    {
        var (token, expires) = Restart().Issue(UserOf("ann"));
        var tokens = Restart();
        for (int i = 0; i < token.Length; i++)
        {
            string[] changed = [token[..i], token[(i + 1)..], token.Remove(i, 1), token.Insert(i, "0"), token.Insert(i, "=")];
            Assert.All(changed, other => Assert.Null(tokens.Verify(other)));
        }
        _time.SetUtcNow(expires.AddTicks(-1));
        Assert.Equal("ann", tokens.Verify(token)?.Name);
        _time.SetUtcNow(expires);
        Assert.Null(tokens.Verify(token));
    }

    [Fact]
    public void Sign_outs_survive_a_restart_and_their_limit_revives_no_token()
    {
        var tokens = Restart();
        string other = tokens.Issue(UserOf("ann")).Token,
            oldest = tokens.Issue(User.Unrestricted).Token;
        string[] issued = [.. Enumerable.Range(0, SignOuts.MaxPerUser + 2).Select(_ => tokens.Issue(User.Unrestricted).Token)];
        Assert.All(issued[..^3], token => Assert.True(tokens.Revoke(token)));
        Assert.NotNull(tokens.Verify(oldest));
        Assert.All(issued[^3..^1], token => Assert.True(tokens.Revoke(token)));
        tokens = Restart();
        Assert.Equal([issued[^1], other], issued.Append(other).Append(oldest).Where(token => tokens.Verify(token) is not null));
        Assert.Equal(SignOuts.MaxPerUser, File.ReadAllLines(Path.Join(_directory.Path, SignOuts.FileName)).Length);
    }

    [Fact]
    public void Users_sign_in_and_out_when_no_file_can_be_written()
    {
        Directory.CreateDirectory(Key.File);
        Directory.CreateDirectory(Path.Join(_directory.Path, SignOuts.FileName));
        var tokens = Restart();
        string token = tokens.Issue(UserOf("ann")).Token;
        Assert.NotNull(tokens.Verify(token));
        Assert.Null(Restart().Verify(token));
        Assert.False(tokens.Revoke(token));
        Assert.Null(tokens.Verify(token));
    }

    [Fact]
    public void Protected_routes_that_serve_no_data_need_an_administrator()
    {
        var writer = UserOf("ann") with { Rights = new([([], Right.Read | Right.Write | Right.Hold)]) };
        foreach (var row in OperationTable.All.Where(row => row is { Path: RequestPath.Http, Permission: not Permission.None }))
        {
            Assert.Null(AccessGate.AuthorizeRoute(writer with { Rights = UserRights.All }, row));
            if (!row.Has(OperationTraits.ServesData))
                Assert.NotNull(AccessGate.AuthorizeRoute(writer, row));
        }
    }

    [Fact]
    public async Task The_clients_of_users_are_bounded_and_closed_only_when_idle_or_revoked()
    {
        await using var clients = new UserClients<MemoryStream>(_ => new MemoryStream(), _time);
        var leases = Enumerable.Range(0, UserClients<MemoryStream>.MaxClients).Select(i => clients.Rent(UserOf($"{i}"))).ToList();
        Assert.Same(leases[5].Client, clients.Rent(UserOf("5")).Client);
        Assert.Throws<QuorateUnavailableException>(() => clients.Rent(UserOf("ann")));
        leases[0].Dispose();
        Assert.True(clients.Rent(UserOf("ann")).Client.CanRead);
        leases[1].Dispose();
        leases[5].Dispose();
        _time.Advance(TimeSpan.FromMinutes(UserClients<MemoryStream>.IdleMinutes));
        leases[3].Dispose();
        clients.Sweep(name => name == "2" ? null : UserOf(name));
        Assert.Equal(leases[..3], leases.Where(lease => !lease.Client.CanRead));
    }

    [Fact]
    public async Task Only_a_few_sign_ins_wait_for_the_verifier()
    {
        var login = LoginOf(new QuorateOptions(), post: _ => { });
        using var leave = new CancellationTokenSource();
        var waiting = Enumerable.Range(0, LoginApi.MaxWaiting).Select(_ => PostAsync(login, c => c.RequestAborted = leave.Token)).ToList();
        Assert.Equal(503, await PostAsync(login, _ => { }));
        Assert.DoesNotContain(waiting, request => request.IsCompleted);
        await leave.CancelAsync();
        await Task.WhenAll(waiting);
    }

    [Theory]
    [InlineData("0.0.0.0:2181", "need", "10.0.0.5", "http", "", 200)]
    [InlineData("127.0.0.1:2181", "none", "10.0.0.5", "http", "", 403)]
    [InlineData("none", "none", "10.0.0.5", "http", "", 403)]
    [InlineData("none", "none", "10.0.0.5", "https", "", 200)]
    [InlineData("none", "none", "10.0.0.5", "http", "https", 200)]
    [InlineData("none", "none", "127.0.0.1", "http", "", 200)]
    [InlineData("none", "none", "127.0.0.1", "http", "http", 403)]
    [InlineData("none", "need", "10.0.0.5", "https", "", 403)]
    public async Task Passwords_need_what_the_client_port_needs(
        string plainPort,
        string certificates,
        string from,
        string scheme,
        string forwarded,
        int code
    )
    {
        var login = LoginOf(
            new()
            {
                ZooKeeper = plainPort,
                SecureClientPort = "2281",
                TlsClients = certificates,
            },
            action => action()
        );
        Assert.Equal(code, await PostAsync(login, context =>
            {
                (context.Connection.RemoteIpAddress, context.Request.Scheme) = (IPAddress.Parse(from), scheme);
                context.Request.Headers["X-Forwarded-Proto"] = forwarded;
            }));
    }

    [Theory]
    [InlineData("X-Forwarded-For")]
    [InlineData("Forwarded")]
    public async Task A_local_proxy_does_not_make_plain_HTTP_confidential(string header)
    {
        var login = LoginOf(
            new()
            {
                ZooKeeper = "none",
                SecureClientPort = "2281",
                TlsClients = "none",
            },
            action => action()
        );
        Assert.Equal(
            403,
            await PostAsync(login, context =>
                (context.Connection.RemoteIpAddress, context.Request.Headers[header]) = (IPAddress.Loopback, "10.0.0.5")
            )
        );
    }

    [Fact]
    public void An_application_with_users_must_opt_in_to_their_sign_in()
    {
        Assert.False(AuthenticationSettings.AllowsHttpUsers(new() { Users = "u" }));
        Assert.True(AuthenticationSettings.AllowsHttpUsers(new() { Users = "u", HttpChanges = "users" }));
    }

    [Theory]
    [InlineData("none", true)]
    [InlineData("need", false)]
    public void With_a_zoo_cfg_anyone_admits_users_unless_they_need_a_certificate(string certificates, bool admits)
    {
        var options = new QuorateOptions
        {
            Users = "u",
            HttpChanges = "anyone",
            ZooKeeper = "none",
            SecureClientPort = "2281",
            TlsClients = certificates,
            Compatibility = { DataDir = "d" },
        };
        Assert.Equal((false, admits), (AuthenticationSettings.IsHttpOpen(options), AuthenticationSettings.AllowsHttpUsers(options)));
    }

    [Theory]
    [InlineData("member.test", "http://member.test", "", 200)]
    [InlineData("printer.local", "http://printer.local", "", 403)]
    [InlineData("127.0.0.1", "https://proxy.test", "same-origin", 200)]
    [InlineData("127.0.0.1", "https://other.test", "", 403)]
    [InlineData("127.0.0.1", "http://127.0.0.1:81", "", 403)]
    public async Task A_page_writes_without_a_credential_only_if_it_cannot_be_rebound(string host, string origin, string site, int code)
    {
        var route = new HttpAccess(anyone: true, Key, ["member.test"], () => null).Guard(new("/api/transfer", _ => Task.CompletedTask));
        Assert.Equal(
            code,
            await PostAsync(route, context =>
                (context.Request.Host, context.Request.Headers.Origin, context.Request.Headers["Sec-Fetch-Site"]) = (
                    new(host),
                    origin,
                    site
                )
            )
        );
    }

    [Theory]
    [InlineData(ClosingReasons.WrongUser + ": ann", 503)]
    [InlineData("an older release's password is wrong: ann", 503)]
    [InlineData("user ann does not have permission to read map \"password is wrong: ann\"", 403)]
    public async Task A_login_that_another_member_refuses_is_not_a_missing_permission(string refusal, int code)
    {
        var route = new HttpRoute("/api/primitives", new DataRequestRunner(1).Wrap(_ => throw RefusalTexts.NotAllowed(refusal)));
        Assert.Equal(code, await PostAsync(route, context => context.Features.Set(HttpCaller.For(UserOf("ann")))));
    }

    private static User UserOf(string name) => new(name, Proof.Password, "hash", UserRights.None);

    private SignInTokens Restart() => new(Key, UserOf, _time);

    private HttpRoute LoginOf(QuorateOptions options, Action<Action> post)
    {
        options.Users = Path.Join(_directory.Path, "users");
        File.WriteAllText(options.Users, "ann " + QuickSecret.Of("right"));
        options.HttpChanges = AuthenticationSettings.DefaultHttpChanges(options);
        var users = new UsersFile(options.Users, new ClientLog(null), post);
        return new LoginApi(new HttpAccess(anyone: false, Key, [], () => null), options, () => users).Route;
    }

    private static async Task<int> PostAsync(HttpRoute route, Action<HttpContext> prepare)
    {
        var context = new DefaultHttpContext { Request = { Method = "POST", ContentType = "application/json" } };
        context.Request.Body = new MemoryStream("""{"user":"ann","password":"right"}"""u8.ToArray());
        prepare(context);
        await route.Handler(context);
        return context.Response.StatusCode;
    }
}
