using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Quorate.Hosting;
using Quorate.Http;
using Quorate.Http.SignIn;
using Quorate.Http.Znodes;

namespace Quorate.Cli.Tests.Instances;

/// <summary>Tests the HTTP port of an instance that is no member (joining.md §9).</summary>
[Trait("Tier", "Slow")]
public sealed class StandbyTests
{
    [Fact]
    public async Task A_standby_exports_nothing_that_raises_an_alert()
    {
        await using var apps = new Applications();
        void Configure(QuorateOptions o) => (o.MaxMembers, o.BackupDirectory) = (1, apps.BackupDirectory);
        await apps.StartAsync(Configure);
        var standby = await apps.StartAsync(Configure);

        string metrics = await standby.Http.GetStringAsync("/metrics");

        Assert.Contains("quorate_status_level{id=\"0\"} 0", metrics);
        Assert.DoesNotContain("quorate_backup_age", metrics); // it would hide that the members' backups are overdue
    }

    [Fact]
    public async Task A_standby_reaches_members_that_have_only_a_TLS_port()
    {
        using var authority = new Authority();
        string certificate = authority.Issue("CN=shop");
        await using var apps = new Applications();
        void Configure(QuorateOptions o)
        {
            (o.MaxMembers, o.SecureClientPort, o.ZooKeeper) = (1, o.ZooKeeper, "none");
            (o.TlsCertificate, o.TlsAuthority, o.HttpChanges) = (certificate, authority.File, "operator");
        }
        await apps.StartAsync(Configure);
        var standby = await apps.StartAsync(Configure);
        string key = await File.ReadAllTextAsync(new OperatorKey(standby.Member.Options.Data).File);
        standby.Http.DefaultRequestHeaders.Add(OperatorKey.Header, key.Trim());

        (await standby.Http.PostAsync("/api/counters/visits", null)).EnsureSuccessStatusCode();
    }

    [Fact]
    public async Task A_standby_serves_znodes_with_the_identities_and_limits_of_a_member()
    {
        await using var apps = new Applications();
        static void Configure(QuorateOptions o) => (o.MaxMembers, o.AuditLog) = (1, o.Data + ".audit");
        var first = await apps.StartAsync(Configure);
        var standby = (await apps.StartAsync(Configure)).Http;
        standby.DefaultRequestHeaders.Add(ZnodeAccess.Header, "digest " + Convert.ToBase64String("ann:pw"u8));
        int limit = first.Member.Options.JuteMaxBuffer;
        Task<HttpResponseMessage> CreateAsync(int bytes) =>
            standby.PostAsJsonAsync(
                "/api/znodes?path=/big",
                new
                {
                    base64 = new byte[bytes],
                    acl = new[]
                    {
                        new
                        {
                            scheme = "auth",
                            id = "",
                            perms = 31,
                        },
                    },
                }
            );

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, (await CreateAsync(limit)).StatusCode);
        Assert.NotNull((await CreateAsync(limit - 200)).EnsureSuccessStatusCode().Headers.ETag);

        var znode = await standby.GetFromJsonAsync<JsonElement>("/api/znodes?path=/big");
        Assert.Equal(limit - 200, znode.GetProperty("base64").GetBytesFromBase64().Length);
        Assert.Contains("\"big\"", await standby.GetStringAsync("/api/znodes/children?path=/"));
        standby.DefaultRequestHeaders.Remove(ZnodeAccess.Header);
        Assert.Equal(HttpStatusCode.Forbidden, (await standby.GetAsync("/api/znodes?path=/big")).StatusCode);
        await first.StopAsync();
        Assert.Contains(" as digest:ann", await File.ReadAllTextAsync(first.Member.Options.AuditLog));
    }

    [Fact]
    public async Task A_user_has_its_permissions_at_a_standby_that_joins_and_departs()
    {
        await using var apps = new Applications();
        string users = apps.Cluster.PathOf("users");
        await File.WriteAllTextAsync(users, $"ann {UserLine.SecretOf("a long password")} read=visits write=visits\n");
        void Configure(QuorateOptions o) => (o.MaxMembers, o.Users, o.HttpChanges, o.AuditLog) = (1, users, "users", o.Data + ".audit");
        var first = await apps.StartAsync(Configure);
        var app = await apps.StartAsync(Configure);
        Assert.Equal(HttpStatusCode.Forbidden, (await app.Http.PostAsync("/api/counters/visits", null)).StatusCode);
        using var login = await app.Http.PostAsJsonAsync(LoginApi.Path, new { user = "ann", password = "a long password" });
        var token = (await login.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>()).GetProperty("token");
        app.Http.DefaultRequestHeaders.Add(SignInTokens.Header, token.GetString());

        await AssertCountsAsync(1);
        await first.StopAsync();
        Assert.Contains("\"who\":\"ann\"", await File.ReadAllTextAsync(first.Member.Options.AuditLog));
        await AssertCountsAsync(2);
        await apps.StartAsync(Configure);
        app.BlockInStoppingCallback();
        await apps.Cluster.WaitUntilAsync(() => app.Member.Options.Id == 0);
        await AssertCountsAsync(3);

        async Task AssertCountsAsync(int expected)
        {
            using var allowed = await app.Http.PostAsync("/api/counters/visits", null);
            Assert.Equal($"{{\"value\":{expected}}}", (await allowed.Content.ReadAsStringAsync()).Trim());
            Assert.Equal(HttpStatusCode.Forbidden, (await app.Http.PostAsync("/api/counters/other", null)).StatusCode);
            Assert.Equal(HttpStatusCode.Forbidden, (await app.Http.GetAsync("/api/znodes?path=/")).StatusCode);
        }
    }
}
