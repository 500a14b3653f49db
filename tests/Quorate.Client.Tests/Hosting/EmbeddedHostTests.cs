using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Quorate.Shell;

namespace Quorate.Client.Tests.Hosting;

/// <summary>The client and an embedded member in the containers and hosts of .NET.</summary>
public sealed class EmbeddedHostTests : IDisposable
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromSeconds(60));
    private readonly TemporaryDirectory _data = new();
    private readonly string _address = $"127.0.0.1:{Ports.Free()}";

    [Fact]
    public async Task A_container_can_be_disposed_synchronously()
    {
        await using var member = QuorateInMemory.Start(out string address);
        object grant;
        using (var services = new ServiceCollection().AddQuorateClient(o => o.ConnectionString = address).BuildServiceProvider())
            grant = await services.GetRequiredService<QuorateClient>().GetLock("a").AcquireAsync(_timeout.Token);

        Assert.Null(await member.GetLock("a").GetHolderAsync(_timeout.Token));
        GC.KeepAlive(grant); // A collected grant would release the lock too.
    }

    [Fact]
    public async Task Serving_can_be_awaited_before_the_host_starts_and_a_stop_releases_the_locks()
    {
        for (int run = 0; run < 2; run++)
        {
            var builder = Hosts.With($"{_address};sessionTimeout=40s");
            builder.Services.AddQuorate(o => (o.Data, o.ZooKeeper) = (_data.Path, _address));
            using var host = builder.Build();
            await host.Services.GetRequiredService<QuorateMember>().Serving.WaitAsync(_timeout.Token);
            await host.StartAsync(_timeout.Token);

            var grant = await host.Services.GetRequiredService<QuorateClient>().GetLock("a").TryAcquireAsync(TimeSpan.Zero, _timeout.Token);
            Assert.NotNull(grant);
            await host.StopAsync(_timeout.Token);
            GC.KeepAlive(grant);
        }
    }

    [Fact]
    public async Task A_session_in_a_wiped_cluster_is_valid_although_it_has_the_id_of_the_lost_one()
    {
        var log = new FakeLogCollector();
        using var loggers = log.CreateLoggerFactory();
        var client = QuorateClient.Create(new QuorateClientOptions { ConnectionString = _address, LoggerFactory = loggers });
        for (int run = 0; run < 2; run++)
        {
            await using var cluster = await EmbeddedCluster.StartAsync(1, o => (o.Storage, o.ZooKeeper) = ("memory", _address));
            await client.GetCounter("n").GetAsync(_timeout.Token);
            await (await client.GetLock("a").AcquireAsync(_timeout.Token)).DisposeAsync();
        }
        await client.DisposeAsync();

        Assert.Contains(log.GetSnapshot(), line => line.Id == 2007);
        Assert.DoesNotContain(log.Messages(), line => line.Contains("the session timeout elapsed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_health_check_fails_before_the_first_connection_with_its_tags_and_status()
    {
        var builder = Hosts.With(_address);
        builder.Services.AddHealthChecks().AddQuorateClient(HealthStatus.Degraded, ["ready"]);
        using var host = builder.Build();

        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Tags.Contains("ready"));

        Assert.Equal(HealthStatus.Degraded, Assert.Single(report.Entries).Value.Status);
    }

    [Fact]
    [Trait("Tier", "Slow")]
    public async Task Members_in_memory_take_groups_and_primitives_and_can_be_stopped()
    {
        static void Configure(QuorateInMemoryOptions options)
        {
            options.Groups = "orders=2";
            options.AddPrimitive("twice", new Twice());
            options.ConfigureClient = client => client.SessionTimeout = TimeSpan.FromSeconds(10);
        }

        await using var cluster = await QuorateInMemoryCluster.StartAsync(Configure, cancellationToken: _timeout.Token);
        await using var remote = cluster.Connect();
        await using var single = QuorateInMemory.Start(Configure);
        foreach (var client in new[] { single, remote })
        {
            Assert.Equal(4, await client.GetCustom("twice", "a").AskAsync<int, int>(2, _timeout.Token));
            Assert.Equal(1, await client.GetGroup("orders").GetLock("a").RunAsync((_, _) => Task.FromResult(1), _timeout.Token));
        }

        await remote.GetCounter("n").IncrementAsync(_timeout.Token);
        int leader = cluster.Leader;
        await cluster.StopAsync(leader);
        Assert.Equal(2, await remote.GetCounter("n").IncrementAsync(_timeout.Token));
        await cluster.RestartAsync(leader, _timeout.Token);

        await using var grant = await single.GetLock("b").AcquireAsync(_timeout.Token);
        await QuorateInMemory.ExpireSessionAsync(single, _timeout.Token);
        Assert.Equal((false, null), (grant.IsHeld, await single.GetLock("b").GetHolderAsync(_timeout.Token)));
    }

    public void Dispose()
    {
        _timeout.Dispose();
        _data.Dispose();
    }

    private sealed class Twice : CustomPrimitive<int, int>
    {
        public override int Answer(int request, CustomRows rows) => 2 * request;
    }
}
