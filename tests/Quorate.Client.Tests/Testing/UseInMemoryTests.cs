using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;
using Quorate.Shell;

namespace Quorate.Client.Tests.Testing;

public class UseInMemoryTests
{
    private sealed class Clock : CustomPrimitive<int, DateTimeOffset>
    {
        public override DateTimeOffset Answer(int request, CustomRows rows) => rows.Now;
    }

    [Fact]
    public async Task An_application_with_production_settings_uses_none_of_their_ports_and_files()
    {
        using var real = new TcpListener(IPAddress.Loopback, 0);
        real.Start();
        string data = Path.Join(Path.GetTempPath(), Path.GetRandomFileName());
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["Quorate:Join"] = real.LocalEndpoint.ToString(),
                ["Quorate:Listen"] = real.LocalEndpoint.ToString(),
                ["Quorate:Data"] = data,
                ["Quorate:Users"] = Path.Join(data, "users"),
                ["Quorate:Groups"] = "orders=2:replicas=3:storage=mapped:label=disk=ssd,hints:gossip",
                ["ConnectionStrings:quorate"] = $"{real.LocalEndpoint};user=a;password=b;tlsAuthority={data};operationTimeout=70s",
            }
        );
        var time = new FakeTimeProvider();
        builder.AddQuorate(settingsMap: "settings");
        builder.Services.AddQuoratePrimitive("clock", new Clock()).UseQuorateInMemory().AddSingleton<TimeProvider>(time);
        using var host = builder.Build();
        await host.StartAsync();

        var client = host.Services.GetRequiredService<QuorateClient>();
        Assert.Equal(1, await client.GetGroup("orders").GetCounter("c").IncrementAsync());
        Assert.Equal(time.GetUtcNow(), await client.GetCustom("clock", "c").AskAsync<int, DateTimeOffset>(0));
        Assert.Equal(TimeSpan.FromSeconds(70), ((ConnectedClient)client).OperationTimeout);
        var health = host.Services.GetRequiredService<HealthCheckService>();
        await Wait.UntilAsync(async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy);
        await Assert.ThrowsAsync<InvalidOperationException>(() => client.BackupAsync(Stream.Null));
        Assert.Contains(".invalid:", host.Services.GetRequiredService<QuorateMember>().ZooKeeper, StringComparison.Ordinal);
        await host.StopAsync();
        Assert.False(real.Pending());
        Assert.False(Directory.Exists(data));
    }

    [Fact]
    public async Task All_clients_of_an_application_share_a_cluster_that_no_other_application_sees()
    {
        await using var first = new ServiceCollection()
            .AddQuorateClient()
            .AddKeyedQuorateClient("k")
            .UseQuorateInMemory()
            .BuildServiceProvider();
        await using var second = new ServiceCollection().UseQuorateInMemory().BuildServiceProvider();
        Assert.Equal(1, await first.GetRequiredService<QuorateClient>().GetCounter("c").IncrementAsync());
        Assert.Equal(2, await first.GetRequiredKeyedService<QuorateClient>("k").GetCounter("c").IncrementAsync());
        Assert.Equal(1, await second.GetRequiredService<QuorateClient>().GetCounter("c").IncrementAsync());
    }

    [Fact]
    public async Task Large_values_pass_through_the_network_without_sockets()
    {
        await using var services = new ServiceCollection().UseQuorateInMemory().BuildServiceProvider();
        var map = services.GetRequiredService<QuorateClient>().GetMap<int, byte[]>("m");
        byte[] value = System.Security.Cryptography.RandomNumberGenerator.GetBytes(900_000);
        await Task.WhenAll(Enumerable.Range(0, 12).Select(key => map.SetAsync(key, value)));
        Assert.Equal(12, await map.ReadAllAsync().CountAsync(entry => entry.Value.AsSpan().SequenceEqual(value)));
    }

    [Fact]
    public async Task A_cluster_of_the_test_outlasts_its_applications()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync(members: 1);
        for (int start = 1; start <= 2; start++)
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.AddQuorate(o => o.Groups = "orders=1").Services.UseQuorateInMemory(cluster);
            using var host = builder.Build();
            await host.StartAsync();
            Assert.Equal(
                start,
                await host.Services.GetRequiredService<QuorateClient>().GetGroup("orders").GetCounter("c").IncrementAsync()
            );
            await host.StopAsync();
        }
    }

    [Fact]
    public void A_real_member_cannot_be_added_afterward()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.UseQuorateInMemory();
        Assert.Throws<InvalidOperationException>(() => builder.AddQuorate());
    }
}
