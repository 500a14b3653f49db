using System.Net.NetworkInformation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Integrations.Tests.Services;

public sealed class RegistrationTests : IAsyncLifetime, IAsyncDisposable
{
    private readonly QuorateClient _client;
    private readonly ServiceHosts _hosts;

    public RegistrationTests()
    {
        _client = QuorateInMemory.Start(out string address);
        _hosts = new(address);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    Task IAsyncLifetime.DisposeAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await _hosts.DisposeAsync();
        await _client.DisposeAsync();
    }

    [Theory, InlineData("0.0.0.0"), InlineData("+")]
    public async Task A_wildcard_and_port_zero_become_an_address_of_this_machine(string host)
    {
        var orders = await _hosts.StartOrdersAsync($"urls=http://{host}:0");
        var caller = await _hosts.StartCallerAsync();
        await Wait.UntilAsync(async () => (await caller.ListAsync()).Length == 1);

        var url = new Uri((await caller.ListAsync())[0]);
        var own = NetworkInterface.GetAllNetworkInterfaces().SelectMany(static one => one.GetIPProperties().UnicastAddresses);
        Assert.Contains(url.IdnHost, own.Select(static one => one.Address.ToString()));
        Assert.Equal(new Uri(orders.Urls.Single()).Port, url.Port);
    }

    [Fact]
    public async Task A_configured_host_is_combined_with_the_named_endpoints_of_Kestrel()
    {
        int[] ports = Ports.Free(2);
        await _hosts.StartOrdersAsync(
            "ServiceRegistration:orders:Address=::1",
            $"Kestrel:Endpoints:Admin:Url=http://127.0.0.1:{ports[0]}",
            $"Kestrel:Endpoints:Http:Url=http://127.0.0.1:{ports[1]}"
        );
        var caller = await _hosts.StartCallerAsync();

        await caller.ExpectAsync([$"http://[::1]:{ports[0]}"], "http://_admin.orders");
        await caller.ExpectAsync([$"http://[::1]:{ports[1]}"]);
    }

    [
        Theory,
        InlineData("0.0.0.0"),
        InlineData("http://[::]:80"),
        InlineData("node:80"),
        InlineData("8080"),
        InlineData("http://node:0"),
        InlineData("http://node/a")
    ]
    public async Task An_unusable_address_fails_the_start(string address)
    {
        var failure = await Assert.ThrowsAsync<QuorateConfigurationException>(() =>
            _hosts.StartOrdersAsync("ServiceRegistration:Address=" + address)
        );
        Assert.Contains(address, failure.Message);
    }

    [Fact]
    public async Task A_configured_host_for_a_server_on_loopback_is_reported()
    {
        await _hosts.StartOrdersAsync("ServiceRegistration:Address=192.0.2.1");
        await Wait.UntilAsync(() => _hosts.Log.Contains("Callers may not reach 192.0.2.1"));
    }

    [Fact]
    public void A_name_is_one_label_of_a_host_name()
    {
        var services = new ServiceCollection().AddQuorateServiceRegistration(new string('a', 63));
        Assert.All(["", "a.b", "http://a", "LocalHost", "1", new string('a', 64)], name =>
            Assert.Throws<ArgumentException>(() => services.AddQuorateServiceRegistration(name))
        );
    }

    [Fact]
    public async Task A_failing_or_hanging_check_withdraws_the_instance()
    {
        var result = Task.FromResult(HealthCheckResult.Degraded());
        var degraded = result;
        var orders = await _hosts.StartAsync(s =>
            s.AddQuorateServiceRegistration("orders", static o => o.HealthCheckTimeout = TimeSpan.FromSeconds(1))
                .AddHealthChecks()
                .AddAsyncCheck("quorate-but-ours", () => result)
        );
        var (other, caller) = (await _hosts.StartOrdersAsync(), await _hosts.StartCallerAsync());
        await caller.ExpectAsync([.. orders.Urls, .. other.Urls]);

        foreach (
            var failure in new[] { Task.FromResult(HealthCheckResult.Unhealthy()), new TaskCompletionSource<HealthCheckResult>().Task }
        )
        {
            result = failure;
            await caller.ExpectAsync(other.Urls);
            result = degraded;
            await caller.ExpectAsync([.. orders.Urls, .. other.Urls]);
        }
    }

    [Fact]
    public async Task An_instance_that_has_warmed_up_does_not_wait_for_the_period_of_the_checks()
    {
        int runs = 0;
        var orders = await _hosts.StartAsync(s =>
            s.AddQuorateServiceRegistration("orders", static o => o.HealthCheckPeriod = TimeSpan.FromDays(1))
                .AddHealthChecks()
                .AddCheck("warm", () => runs++ == 0 ? HealthCheckResult.Unhealthy() : HealthCheckResult.Healthy())
        );

        await (await _hosts.StartCallerAsync()).ExpectAsync(orders.Urls);
    }

    [Fact]
    public async Task A_configured_scope_applies_to_instances_and_callers()
    {
        var staging = await _hosts.StartOrdersAsync("ServiceRegistration:Scope=staging", "ServiceRegistration:DrainDelay=00:00:00.1");

        await (await _hosts.StartCallerAsync("ServiceRegistration:Scope=staging")).ExpectAsync(staging.Urls);
        Assert.Empty(await (await _hosts.StartCallerAsync()).ListAsync());
    }

    [Fact]
    public Task A_duration_without_a_unit_fails_the_start() =>
        Assert.ThrowsAsync<QuorateConfigurationException>(() => _hosts.StartOrdersAsync("ServiceRegistration:orders:DrainDelay=1"));

    [Fact]
    public async Task A_check_of_Quorate_does_not_count_under_any_name()
    {
        await using var unreachable = QuorateClient.Create($"127.0.0.1:{Ports.Free()}");
        var orders = await _hosts.StartAsync(s =>
            s.AddQuorateServiceRegistration("orders").AddKeyedSingleton("store", unreachable).AddHealthChecks().AddQuorateClient("store")
        );

        Assert.Equal(HealthStatus.Unhealthy, (await orders.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
        await (await _hosts.StartCallerAsync()).ExpectAsync(orders.Urls);
    }

    [Fact]
    public async Task An_entry_returns_after_its_removal_and_after_the_end_of_its_session()
    {
        var orders = await _hosts.StartOrdersAsync();
        var map = _client.GetMap<string, byte[]>(ServiceHosts.Registry);
        await using var changes = map.WatchAsync().GetAsyncEnumerator();
        await map.RemoveAsync((await changes.NextAsync()).Key);
        Assert.Null((await changes.NextAsync()).Entry);
        Assert.NotNull((await changes.NextAsync()).Entry);

        await QuorateInMemory.ExpireSessionAsync(orders.Services.GetRequiredService<QuorateClient>());
        while ((await changes.NextAsync()).Entry is null)
            continue;
    }

    [Fact]
    public async Task A_stopping_instance_is_used_until_another_is_ready_and_still_serves_afterward()
    {
        var orders = await _hosts.StartAsync(static s =>
            s.AddQuorateServiceRegistration("orders", static o => o.DrainDelay = TimeSpan.FromDays(1))
        );
        var caller = await _hosts.StartCallerAsync();
        await caller.ExpectAsync(orders.Urls);

        using var shutdownTimeout = new CancellationTokenSource();
        var stopping = orders.StopAsync(shutdownTimeout.Token);
        var map = _client.GetMap<string, byte[]>(ServiceHosts.Registry);
        await Wait.UntilAsync(async () => await map.ReadAllAsync().AnyAsync(static one => one.Value.AsSpan().IndexOf("stopping"u8) >= 0));
        Assert.Equal(orders.Urls, await (await _hosts.StartCallerAsync()).ListAsync());
        await caller.ExpectAsync((await _hosts.StartOrdersAsync()).Urls);
        Assert.NotEmpty(await caller.Http().GetStringAsync(orders.Urls.Single()));
        await shutdownTimeout.CancelAsync();
        await stopping.WaitAsync(Wait.Timeout);
    }

    [Fact]
    public async Task An_instance_stops_while_Quorate_is_down()
    {
        var orders = await _hosts.StartOrdersAsync();
        await (await _hosts.StartCallerAsync()).ExpectAsync(orders.Urls);
        await QuorateInMemory.StopMemberAsync(_client);

        await orders.StopAsync();
        Assert.True(_hosts.Log.Contains("did not confirm the withdrawal"));
    }

    [Fact]
    public async Task An_application_under_test_finds_itself_in_a_group_and_a_scope()
    {
        var app = await _hosts.StartAsync(static s =>
            s.AddQuorateServiceRegistration("orders", static o => (o.Group, o.Scope) = ("naming", "Staging"))
                .AddQuorateServiceEndpointProvider(static o => (o.Group, o.Scope) = ("naming", "staging"))
                .UseQuorateInMemory()
        );
        var client = app.Services.GetRequiredService<QuorateClient>();
        await client.Groups.CreateAsync("naming", new QuorateGroupOptions { Partitions = 2 });

        await app.ExpectAsync(app.Urls);
        Assert.Equal(1, await client.GetGroup("naming").GetMap<string, byte[]>("service-registry:staging:use-reserve").CountAsync());
    }

    [Fact]
    public async Task An_instance_is_replaced_while_the_memory_budget_is_used_up()
    {
        await using var cluster = await ProcessCluster.StartAsync(1, "memoryBudget=4MiB");
        await using var hosts = new ServiceHosts(cluster.Servers);
        var (first, caller) = (await hosts.StartOrdersAsync(), await hosts.StartCallerAsync());
        await caller.ExpectAsync(first.Urls);
        var other = caller.Services.GetRequiredService<QuorateClient>().GetMap<int, byte[]>("other");
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
        {
            for (int i = 0; i < 1_000; i++)
                await other.SetAsync(i, new byte[30_000]);
        });

        var second = await hosts.StartOrdersAsync();
        await first.StopAsync();

        Assert.False(hosts.Log.Contains("did not confirm the withdrawal"));
        await caller.ExpectAsync(second.Urls);
    }

    [Fact]
    public async Task The_permissions_on_the_registry_suffice_and_a_missing_one_is_logged()
    {
        using var folder = new TemporaryDirectory();
        string secret = QuickSecret.Of("p");
        File.WriteAllLines(
            folder.PathOf("users"),
            [
                $"orders {secret} read=service-registry: write=service-registry:",
                $"caller {secret} read=service-registry:",
                $"other {secret} read=x",
            ]
        );
        await using var cluster = await EmbeddedCluster.StartAsync(1, o => o.Users = folder.PathOf("users"));
        string As(string user) => $"ConnectionStrings:quorate={cluster.ConnectionString};user={user};password=p";

        var orders = await _hosts.StartOrdersAsync(As("orders"));
        await _hosts.StartOrdersAsync(As("caller"));
        await _hosts.StartCallerAsync(As("other"));

        await Wait.UntilAsync(() => _hosts.Log.Contains("Cannot register the service") && _hosts.Log.Contains("Cannot read the service"));
        await (await _hosts.StartCallerAsync(As("caller"))).ExpectAsync(orders.Urls);
    }
}
