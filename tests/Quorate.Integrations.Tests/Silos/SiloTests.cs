using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Quorate.Integrations.Tests.Silos;

/// <summary>Runs silos whose providers are chosen only by configuration, as Aspire does.</summary>
public sealed class SiloTests
{
    [Fact]
    public async Task No_call_fails_and_no_silo_is_declared_dead_when_the_leader_is_killed()
    {
        await using var cluster = await ProcessCluster.StartAsync(3);
        using var first = await StartSiloAsync(Settings(cluster.Servers));
        using var second = await StartSiloAsync(Settings(cluster.Servers));
        using var client = await StartClientAsync(cluster.Servers);
        var grains = client.Services.GetRequiredService<IGrainFactory>();
        int calls = 0;
        int until = int.MaxValue;
        var load = Task.WhenAll(
            Enumerable
                .Range(0, 50)
                .Select(async key =>
                {
                    for (int count = 1; Interlocked.Increment(ref calls) < Volatile.Read(ref until); count++)
                        Assert.Equal(count, await grains.GetGrain<ITallyGrain>(key).Add());
                })
        );

        await Wait.UntilAsync(() => calls > 500 || load.IsCompleted);
        (await cluster.LeaderAsync()).Kill();
        Volatile.Write(ref until, calls + 1_000);

        await load.WaitAsync(Wait.Timeout);
        var table = await first.Services.GetRequiredService<IMembershipTable>().ReadAllAsync();
        Assert.Equal([SiloStatus.Active, SiloStatus.Active], table.Members.Select(static row => row.Item1.Status));
        await StopAsync(client, second, first);
    }

    [Fact]
    public async Task Configuration_selects_all_four_providers_and_a_caller_learns_why_storage_failed()
    {
        await using var quorate = QuorateInMemory.Start(
            static o => o.ConfigureMember = static member => member.MemoryBudget = 32 * 1024 * 1024,
            out string address
        );
        using var silo = await StartSiloAsync(Settings(address));
        using var client = await StartClientAsync(address);
        var grains = client.Services.GetRequiredService<IGrainFactory>();

        await grains.GetGrain<ITallyGrain>(0).Add();
        await grains.GetGrain<ITallyGrain>(0).StartReminder();
        await Wait.UntilAsync(grains.GetGrain<ITallyGrain>(0).WasReminded);
        var names = await quorate.ListPrimitivesAsync("orleans:").Select(static one => one.Name.Split(':')[1]).ToListAsync();
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (int key = 0; key < 1_000; key++)
                await quorate.GetMap<int, byte[]>("ballast").SetAsync(key, new byte[500_000]);
        });
        var full = await Assert.ThrowsAsync<OrleansException>(grains.GetGrain<ITallyGrain>(0).Add);

        Assert.Empty(((string[])["members", "reminders", "state", "directory"]).Except(names));
        Assert.Contains("memory budget", Assert.IsType<QuorateUnavailableException>(full.InnerException).Message);
        await quorate.GetMap<int, byte[]>("ballast").DeleteAsync();
        await StopAsync(client, silo);
    }

    [Theory]
    [InlineData("ConnectionStrings:store", null, "ConnectionStrings:store")]
    [InlineData("Orleans:GrainStorage:Default:Timeout", "20", "00:00:20")]
    [InlineData("Orleans:Reminders:Timeout", "00:00:00", "from 1 ms to 1 day")]
    public async Task An_invalid_setting_stops_the_start(string key, string? value, string expected)
    {
        var settings = Settings("127.0.0.1:" + Ports.Free());
        settings[key] = value;

        Assert.Contains(expected, (await Assert.ThrowsAsync<OrleansConfigurationException>(() => StartSiloAsync(settings))).Message);
    }

    internal static Task<IHost> StartSiloAsync(IEnumerable<KeyValuePair<string, string?>> settings) =>
        StartAsync(settings, static builder =>
            builder.UseOrleans(static silo => silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), Ports.Free()))
        );

    /// <summary>A silo that is disposed without being stopped keeps a core busy, in a loop of Orleans' own directory.</summary>
    private static async Task StopAsync(params IHost[] hosts)
    {
        foreach (var host in hosts)
            await host.StopAsync();
    }

    private static Task<IHost> StartClientAsync(string servers) =>
        StartAsync(Settings(servers, "Clustering"), static builder => builder.UseOrleansClient());

    private static Dictionary<string, string?> Settings(string servers) =>
        Settings(servers, "Clustering", "Reminders", "GrainStorage:Default", "GrainDirectory:Default");

    private static Dictionary<string, string?> Settings(string servers, params string[] sections)
    {
        var settings = new Dictionary<string, string?> { ["ConnectionStrings:store"] = servers };
        foreach (string section in sections)
            (settings[$"Orleans:{section}:ProviderType"], settings[$"Orleans:{section}:ServiceKey"]) = ("Quorate", "store");
        return settings;
    }

    private static async Task<IHost> StartAsync(IEnumerable<KeyValuePair<string, string?>> settings, Action<HostApplicationBuilder> use)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings);
        use(builder);
        var host = builder.Build();
        await host.StartAsync().WaitAsync(Wait.Timeout);
        return host;
    }
}
