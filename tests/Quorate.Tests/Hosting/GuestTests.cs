using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Shell;

namespace Quorate.Tests.Hosting;

/// <summary>Tests identical instances of an application that embeds Quorate with one call (docs/build/embedding.md).</summary>
[Trait("Tier", "Slow")]
public sealed class GuestTests : IAsyncLifetime
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeLogCollector _log = new();
    private readonly List<IHost> _hosts = [];
    private readonly int _port = Ports.FreeRange(2);

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(static host => ((IAsyncDisposable)host).DisposeAsync().AsTask()));
        _directory.Dispose();
    }

    [Fact]
    public async Task One_call_gives_a_member_and_a_standby_a_client_and_health_checks()
    {
        var member = await StartAsync(b => b.Services.AddQuorate(o => Configure(o, 1, voters: 1)));
        await member.Services.GetRequiredService<QuorateClient>().GetCounter("visits").IncrementAsync();

        var standby = await StartAsync(b => b.Services.AddQuorate(o => Configure(o, 2, voters: 1)).AddHealthChecks().AddQuorate());

        Assert.Equal(2, await standby.Services.GetRequiredService<QuorateClient>().GetCounter("visits").IncrementAsync());
        foreach (var host in _hosts)
            await Wait.UntilAsync(async () => await HealthOfAsync(host) == "quorate-live Healthy, quorate-ready Healthy");
        Assert.Equal("standby", (await standby.Services.GetRequiredService<QuorateMember>().StatusAsync()).Role);
    }

    [Fact]
    public async Task Without_join_the_client_is_added_but_the_health_endpoint_stays_as_it_was()
    {
        var host = await StartAsync(static b => b.Services.AddQuorate(static o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0")));

        Assert.Equal(1, await host.Services.GetRequiredService<QuorateClient>().GetCounter("visits").IncrementAsync());
        Assert.Equal("", await HealthOfAsync(host));
    }

    [Fact]
    public async Task A_client_port_that_standbys_could_not_reach_is_refused()
    {
        var host = await StartAsync(b =>
            b.Services.AddQuorate(o =>
            {
                Configure(o, 1, voters: 1);
                (o.Peer, o.ClusterSecret) = ($"0.0.0.0:{_port}", "sixteen letters!");
            })
        );

        var refused = Assert.Throws<QuorateConfigurationException>(host.Services.GetRequiredService<QuorateClient>);

        Assert.Contains("is on loopback, so the client of a standby instance could reach no member", refused.Message);
    }

    [Fact]
    public async Task No_service_reads_a_default_in_place_of_a_stored_setting()
    {
        var first = await StartAsync(b => b.AddQuorate(o => Configure(o, 1, voters: 1), settingsMap: "settings"));
        await first.Services.GetRequiredService<QuorateClient>().GetMap<string, string>("settings").SetAsync("Rate", "0.19");
        await Wait.UntilAsync(() => first.Services.GetRequiredService<IConfiguration>()["Rate"] == "0.19");
        await first.StopAsync();

        var second = await StartAsync(b =>
        {
            b.Services.AddHostedService<RateReader>();
            b.AddQuorate(o => Configure(o, 1, voters: 1), settingsMap: "settings");
        });

        Assert.Equal("0.19", second.Services.GetServices<IHostedService>().OfType<RateReader>().Single().Rate);
    }

    [Fact]
    public async Task An_application_that_does_not_wait_warns_and_is_not_ready_until_its_settings_arrive()
    {
        var first = await StartAsync(b => b.AddQuorate(o => Configure(o, 1, voters: 2), "settings", waitForSettings: false));

        Assert.Contains("quorate-settings Unhealthy", await HealthOfAsync(first));
        Assert.Contains(_log.Messages(), static line => line.Contains("The application runs without them"));
        await StartAsync(b => b.AddQuorate(o => Configure(o, 2, voters: 2)));
        await Wait.UntilAsync(async () => !(await HealthOfAsync(first)).Contains("Unhealthy"));
    }

    [Fact]
    public async Task An_application_that_waits_for_its_settings_says_so_and_can_be_stopped()
    {
        var host = Build(b => b.AddQuorate(o => Configure(o, 1, voters: 2), "settings"));
        var starting = Task.Run(() => host.StartAsync());
        await Wait.UntilAsync(() => _log.Messages().Any(static line => line.Contains("The application starts when they are")));

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    [Theory]
    [InlineData("", "Set \"ConnectionStrings:quorate\" to \";user=NAME;password=PASSWORD\"")]
    [InlineData(";user=shop;password=\"secret\"", "The quotes around the password were sent as part of the password")]
    [InlineData(";user=shop;password=secret", "the members deny the application's client access")]
    public async Task An_application_whose_client_is_refused_reports_that_instead_of_an_outage(string login, string expected)
    {
        string users = _directory.PathOf("users");
        await File.WriteAllTextAsync(users, $"shop {Quorate.Hosting.UserLine.SecretOf("secret")} read=orders\n");
        var host = Build(b =>
        {
            b.Configuration["ConnectionStrings:quorate"] = login;
            b.AddQuorate(o => (o.Storage, o.ZooKeeper, o.Users) = ("memory", $"127.0.0.1:{_port}", users), "settings");
        });
        var starting = Task.Run(() => host.StartAsync());

        await Wait.UntilAsync(() => _log.Messages().Any(line => line.Contains("have not been loaded") && line.Contains(expected)));

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => starting);
    }

    [Fact]
    public async Task The_settings_stay_in_use_when_an_empty_cluster_replaces_a_lost_one()
    {
        void Small(QuorateOptions o, string data) => (o.Data, o.ZooKeeper, o.Storage) = (data, $"127.0.0.1:{_port}", "memory");
        var lost = await StartAsync(b => b.AddQuorate(o => Small(o, "a")));
        await lost.Services.GetRequiredService<QuorateClient>().GetMap<string, string>("settings").SetAsync("Rate", "0.19");
        var reader = await StartAsync(b =>
        {
            b.Configuration["ConnectionStrings:quorate"] = $"127.0.0.1:{_port}";
            b.AddQuorate(static o => (o.Storage, o.ZooKeeper) = ("memory", "127.0.0.1:0"), "settings");
        });

        await lost.StopAsync();
        await StartAsync(b => b.AddQuorate(o => Small(o, "b")));

        await Wait.UntilAsync(() => _log.Messages().Any(static line => line.Contains("The last settings stay in use")));
        Assert.Equal("0.19", reader.Services.GetRequiredService<IConfiguration>()["Rate"]);
    }

    [Theory, InlineData(256L << 20), InlineData(4L << 30)]
    public void The_default_budgets_leave_most_of_the_heap_to_the_application(long heap)
    {
        var guest = new QuorateOptions { Join = "myapp:7101" }.MemoryLimitsFor(heap, isEmbedded: true);

        Assert.InRange(guest.Data + guest.Reserve + guest.Slack + guest.Clients, heap / 4, heap / 3);
        Assert.Equal(Runtime.Memory.MemoryLimits.For(heap), new QuorateOptions().MemoryLimitsFor(heap, isEmbedded: true));
    }

    private static async Task<string> HealthOfAsync(IHost host)
    {
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return string.Join(", ", report.Entries.Select(static entry => $"{entry.Key} {entry.Value.Status}").Order(StringComparer.Ordinal));
    }

    /// <summary>Only Linux has several loopback addresses without configuration.</summary>
    private void Configure(QuorateOptions o, int number, int voters)
    {
        (o.Join, o.ClusterName, o.Voters, o.MaxMembers) = ($"127.0.0.1:{_port},127.0.0.2:{_port}", "shop", voters, voters);
        (o.Peer, o.ZooKeeper) = ($"127.0.0.{number}:{_port}", $"127.0.0.{number}:{_port + 1}");
        (o.Data, o.ElectionTimeoutMs) = (_directory.PathOf($"{number}"), EmbeddedCluster.ElectionTimeoutMs);
    }

    private IHost Build(Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Logging.AddProvider(new FakeLoggerProvider(_log));
        configure(builder);
        _hosts.Add(builder.Build());
        return _hosts[^1];
    }

    private async Task<IHost> StartAsync(Action<HostApplicationBuilder> configure)
    {
        var host = Build(configure);
        await Task.Run(() => host.StartAsync()).WaitAsync(Wait.Timeout);
        return host;
    }

    private sealed class RateReader(IConfiguration configuration) : BackgroundService
    {
        public string? Rate { get; } = configuration["Rate"];

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
