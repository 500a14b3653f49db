using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Microsoft.Extensions.Options;
using Quorate.Shell;

namespace Quorate.Tests.Hosting;

public sealed class RegistrationTests : HostTestBase
{
    private const string Two = "1=127.0.0.1:1,2=127.0.0.1:2";

    [Theory]
    [InlineData("services", "Members", Two)]
    [InlineData("member", "join", "127.0.0.1:1")]
    [InlineData("other section", "Members:0", Two)]
    [InlineData("before the source", "Join", "127.0.0.1:1")]
    public async Task A_member_that_runs_alone_beside_an_unread_cluster_reports_it(string way, string key, string value)
    {
        var options = new QuorateOptions();
        InMemory(options);
        var host = await StartAsync(
            Build(b =>
            {
                _ = way switch
                {
                    "services" => b.Services.AddQuorate(InMemory),
                    "member" => b.Services.AddQuorate(new QuorateMember(options, new FakeLogger(Log))),
                    "other section" => b.Services.AddQuorate(b.Configuration.GetSection("Cluster")).AddQuorate(InMemory),
                    _ => b.AddQuorate(InMemory).Services,
                };
                b.Configuration["Quorate:" + key] = value;
            })
        );

        Assert.Equal(HealthStatus.Degraded, await HealthOfAsync(host, "quorate-configuration"));
        string error = await WaitForLogAsync(LogLevel.Error, "This member runs alone");
        Assert.Contains(error, (await host.Services.GetRequiredService<QuorateMember>().StatusAsync()).MembershipWarnings);
    }

    [Theory, InlineData("Staging", false, true), InlineData("Production", true, false), InlineData("Development", false, false)]
    public async Task A_lone_member_outside_Development_warns_or_is_refused_unless_it_is_intended(
        string stage,
        bool isIntended,
        bool isReported
    )
    {
        IHost BuildAt(QuorateStrictLevel level, string? settingsMap) =>
            Build(b =>
            {
                b.Environment.EnvironmentName = stage;
                b.AddQuorate(
                    o =>
                    {
                        (o.Data, o.Listen) = (Path.Join(Data.Path, $"{level}{settingsMap}"), "127.0.0.1:0");
                        if (isIntended)
                            o.AllowRunningAlone();
                    },
                    settingsMap
                );
                b.Services.AddQuorateClient(o => o.Strict = level);
            });

        foreach (string? settingsMap in (string?[])[null, "settings"])
        {
            var refusal = await Record.ExceptionAsync(() => StartAsync(BuildAt(QuorateStrictLevel.V0_5, settingsMap)));
            Assert.Equal(isReported ? typeof(QuorateStrictException) : null, refusal?.GetType());
            Assert.Equal(!isReported, Directory.Exists(Path.Join(Data.Path, $"V0_5{settingsMap}")));
        }
        var member = (await StartAsync(BuildAt(QuorateStrictLevel.None, null))).Services.GetRequiredService<QuorateMember>();
        await member.Serving;
        string[] expected = isReported ? [await WaitForLogAsync(LogLevel.Warning, "call AllowRunningAlone()")] : [];
        Assert.Equal(expected, (await member.StatusAsync()).MembershipWarnings);
    }

    [Fact]
    public Task The_strict_level_refuses_an_unread_cluster_even_if_one_instance_is_allowed() =>
        Assert.ThrowsAsync<QuorateStrictException>(() =>
            StartAsync(
                Build(b =>
                {
                    b.Configuration["Quorate:Members"] = Two;
                    b.Services.AddQuorate(InMemory).AddQuorateClient(static o => o.Strict = QuorateStrictLevel.V0_5);
                })
            )
        );

    [Fact]
    public async Task Code_may_remove_the_cluster_that_it_has_read()
    {
        var host = await StartAsync(
            Build(b =>
            {
                b.Configuration["Quorate:Members"] = Two;
                b.AddQuorate(InMemory).Services.AddQuorate(static o => o.Members = "");
            })
        );

        Assert.Null(await HealthOfAsync(host, "quorate-configuration"));
        await host.StopAsync();
        Assert.DoesNotContain(Log.Messages(), static line => line.Contains("This member runs alone"));
    }

    [Fact]
    public void A_connection_string_in_code_outlasts_later_registrations()
    {
        var host = Build(b =>
        {
            b.Configuration["ConnectionStrings:quorate"] = "127.0.0.1:1";
            b.Services.AddQuorateClient("127.0.0.1:2", static o => o.ClientName = "shop");
            b.Services.AddQuorateClient(null).AddQuorateClient(default); // these calls must not become ambiguous
        });

        var options = host.Services.GetRequiredService<IOptionsMonitor<QuorateClientOptions>>().Get("quorate");
        Assert.Equal(("127.0.0.1:2", "shop"), (options.ConnectionString, options.ClientName));
    }
}
