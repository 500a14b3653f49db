using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.GrainDirectory;

namespace Quorate.Integrations.Tests.Silos;

/// <summary>Runs silos of several services with one ClusterId.</summary>
public sealed class ServiceTests : IAsyncLifetime
{
    private const string Separate = "SeparateByServiceId";

    private readonly QuorateClient _client = QuorateInMemory.Start();
    private readonly ThrowingLogger _log = new("Quorate.Orleans.RunningServices");
    private readonly List<IHost> _hosts = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var host in Enumerable.Reverse(_hosts))
        {
            if (host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested)
                await host.StopAsync();
            host.Dispose();
        }
        await _client.DisposeAsync();
    }

    [Fact]
    public async Task Separated_services_have_their_own_silos_and_grains()
    {
        IHost[] silos = [await StartAsync("production"), await StartAsync("staging", Separate), await StartAsync("test", Separate)];

        foreach (var silo in silos)
        {
            Assert.Equal(1, await GrainOf(silo).Add());
            Assert.Single((await silo.Services.GetRequiredService<IMembershipTable>().ReadAllAsync()).Members);
            Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(silo));
        }
        Assert.Equal(3, await _client.ListPrimitivesAsync().CountAsync(static one => one.Name.Contains(":directory:")));
        Assert.Equal(2, await GrainOf(await StartAsync("staging", Separate, isClient: true)).Add());
        await Assert.ThrowsAsync<OrleansConfigurationException>(() => StartAsync("staging", isClient: true));
    }

    [Fact]
    public async Task Services_that_form_one_cluster_are_reported_until_one_stops_unless_that_is_allowed()
    {
        var production = await StartAsync("production");
        var staging = await StartAsync("staging", "AllowMixedServiceIds");

        await Wait.UntilAsync(async () => await HealthOfAsync(production) == HealthStatus.Degraded);
        Assert.True(_log.Contains("\"production\" and \"staging\""));
        Assert.Equal(HealthStatus.Healthy, await HealthOfAsync(staging));
        await staging.StopAsync();

        await Wait.UntilAsync(async () => await HealthOfAsync(production) == HealthStatus.Healthy);
    }

    [Theory, InlineData(null, Separate, false), InlineData(Separate, null, false), InlineData(null, Separate, true)]
    public async Task The_option_cannot_split_a_running_service_and_keeps_its_state(string? before, string? after, bool isEarlierRelease)
    {
        var services = _client.GetMap<string, byte[]>("orleans:services:default:use-reserve");
        var running = await StartAsync("shop", before);
        await GrainOf(running).Add();
        if (isEarlierRelease)
            await services.DeleteAsync();

        var table = Build("shop", after).Services.GetRequiredService<IMembershipTable>();
        Assert.Contains(
            Separate,
            (await Assert.ThrowsAsync<OrleansConfigurationException>(() => table.InitializeMembershipTableAsync(true))).Message
        );
        await running.StopAsync();
        await Wait.UntilAsync(async () => await services.CountAsync() == 0);

        Assert.Equal(2, await GrainOf(await StartAsync("shop", after)).Add());
    }

    [Fact]
    public async Task A_separated_service_reports_a_silo_of_an_earlier_release_that_starts_later()
    {
        var separated = await StartAsync("shop", Separate);
        var shared = Build("other", null).Services.GetRequiredService<IMembershipTable>();
        await shared.InitializeMembershipTableAsync(true);
        var address = SiloAddress.New(IPAddress.Loopback, Ports.Free(), 1);
        var earlier = new MembershipEntry
        {
            SiloAddress = address,
            Status = SiloStatus.Active,
            IAmAliveTime = DateTime.UtcNow,
        };

        Assert.True(await shared.InsertRowAsync(earlier, (await shared.ReadAllAsync()).Version.Next()));
        await Wait.UntilAsync(async () => await HealthOfAsync(separated) == HealthStatus.Degraded);
        Assert.True(_log.Contains(address.ToParsableString()));

        earlier.Status = SiloStatus.Dead;
        var table = await shared.ReadAllAsync();
        Assert.True(await shared.UpdateRowAsync(earlier, table.Members[0].Item2, table.Version.Next()));
        await Wait.UntilAsync(async () => await HealthOfAsync(separated) == HealthStatus.Healthy);
    }

    [Fact]
    public async Task Directory_entries_from_a_lost_table_are_ignored_and_removed()
    {
        var silo = await StartAsync("shop");
        var directory = silo.Services.GetRequiredKeyedService<IGrainDirectory>("default");
        var lost = SiloAddress.New(IPAddress.Loopback, Ports.Free(), 1);
        foreach (var grain in (GrainId[])[GrainOf(silo).GetGrainId(), GrainId.Create("cart", "unused")])
            await directory.Register(
                new()
                {
                    GrainId = grain,
                    ActivationId = ActivationId.NewId(),
                    SiloAddress = lost,
                    MembershipVersion = new(50),
                }
            );

        Assert.Equal(1, await GrainOf(silo).Add());
        await directory.UnregisterSilos([SiloAddress.New(lost.Endpoint, 2)]);

        Assert.Equal(1, await _client.GetMap<(string, string), byte[]>("orleans:directory:default").CountAsync());
    }

    private static ITallyGrain GrainOf(IHost host) => host.Services.GetRequiredService<IGrainFactory>().GetGrain<ITallyGrain>(0);

    private static async Task<HealthStatus> HealthOfAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status;

    private async Task<IHost> StartAsync(string service, string? option = null, bool isClient = false)
    {
        var host = Build(service, option, isClient);
        await host.StartAsync().WaitAsync(Wait.Timeout);
        return host;
    }

    private IHost Build(string service, string? option, bool isClient = false)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([
            new("Orleans:ServiceId", service),
            new("Orleans:ClusterId", "default"),
            new("Orleans:Clustering:ProviderType", "Quorate"),
        ]);
        if (option is not null)
            builder.Configuration[$"Orleans:Clustering:{option}"] = "true";
        builder.Logging.AddProvider(_log);
        builder.Services.AddSingleton(_client).AddHealthChecks();
        if (isClient)
            builder.UseOrleansClient();
        else
            builder.UseOrleans(static silo =>
                silo.ConfigureEndpoints(IPAddress.Loopback, Ports.Free(), Ports.Free())
                    .AddQuorateGrainStorageAsDefault()
                    .UseQuorateGrainDirectoryAsDefault()
            );
        _hosts.Add(builder.Build());
        return _hosts[^1];
    }
}
