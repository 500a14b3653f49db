using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.Integrations.Tests.Services;

/// <summary>Runs the sample's instances and its gateway as processes, under load.</summary>
[Trait("Category", "Exclusive")]
public sealed class GatewayTests : IDisposable
{
    private readonly List<ChildProcess> _processes = [];
    private readonly TemporaryDirectory _data = new();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _processes.ForEach(static process => process.Dispose());
        _http.Dispose();
        _data.Dispose();
    }

    [Fact]
    public async Task A_rolling_deployment_fails_no_request_and_a_kill_fails_none_that_is_retried()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using var hosts = new ServiceHosts(cluster.Servers);
        var caller = await hosts.StartCallerAsync();
        ChildProcess[] instances = [StartOrders(cluster.Servers), StartOrders(cluster.Servers)];
        await CountAsync(caller, 2);
        string gateway = await StartGatewayAsync(cluster.Servers);
        await using (
            Traffic plain = new(caller.Http(), "http://orders/orders"),
                proxied = new(_http, gateway + "/orders")
        )
            for (int i = 0; i < instances.Length; i++)
            {
                var old = instances[i];
                instances[i] = StartOrders(cluster.Servers);
                await Task.WhenAll(plain.ReachAsync(instances), proxied.ReachAsync(instances));
                await StopAsync(old);
            }

        var listed = cluster.Run("services", "--json").AssertSuccess().Trim().Split('\n').Select(static line => JsonNode.Parse(line)!);
        Assert.Equal(await caller.ListAsync(), listed.Select(static one => (string)one["endpoints"]![0]!["url"]!).Order());
        Assert.StartsWith("orders (scope default)\n  ready ", cluster.Run("services").AssertSuccess());

        await using var retried = new Traffic(_http, gateway + "/summary");
        await retried.ReachAsync(instances);
        instances[0].Kill();
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => _http.GetStringAsync(gateway + "/summary")));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task An_outage_and_a_restore_fail_no_request()
    {
        await using var cluster = await ProcessCluster.StartAsync(
            1,
            new ClusterOptions { ElectionTimeoutMs = 500, Settings = ["maxSessionTimeout=4000"] }
        );
        string servers = cluster.Servers + ";sessionTimeout=4s";
        await using var hosts = new ServiceHosts(servers);
        await using var relay = new Relay(cluster.Servers);
        var caller = await hosts.StartCallerAsync();
        ChildProcess[] instances = [StartOrders(servers), StartOrders(relay.Address + ";sessionTimeout=4s")];
        await CountAsync(caller, 2);
        await using var traffic = new Traffic(caller.Http(), "http://orders/orders");
        var map = caller.Services.GetRequiredService<QuorateClient>().GetMap<string, byte[]>(ServiceHosts.Registry);

        cluster.Run("backup", _data.PathOf("cluster.qbak")).AssertSuccess();
        cluster[0].Kill();
        relay.IsOpen = false; // the second instance returns much later than the caller
        await Assert.ThrowsAsync<QuorateUnavailableException>(() => map.CountAsync());
        await traffic.ReachAsync(instances);

        Directory.Delete(cluster[0].Data, recursive: true);
        TestedCommand.Run("restore", _data.PathOf("cluster.qbak"), "--data", cluster[0].Data).AssertSuccess();
        await cluster[0].RestartAsync();
        await Wait.UntilAsync(() => cluster.Run("services").Output.Contains("ready"));
        await StopAsync(instances[0]);
        await CountAsync(caller, 1);
        Assert.Equal(0, await map.CountAsync());
        await traffic.ReachAsync(instances[1]);

        relay.IsOpen = true;
        await Wait.UntilAsync(async () => await map.CountAsync() == 1);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_frozen_instance_is_dropped_long_before_its_grace_period_ends()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using var hosts = new ServiceHosts(cluster.Servers);
        var caller = await hosts.StartCallerAsync();
        ChildProcess[] instances = [StartOrders(cluster.Servers), StartOrders(cluster.Servers)];
        await CountAsync(caller, 2);

        instances[0].Signal(ChildProcess.SigStop);
        await CountAsync(caller, 1);
        instances[0].Signal(ChildProcess.SigCont);
        await CountAsync(caller, 2);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task A_rolling_restart_of_embedded_members_fails_no_request_of_a_proxy_that_has_been_idle()
    {
        string[] addresses = [.. Ports.Free(6).Select(static port => $"127.0.0.1:{port}")];
        ChildProcess StartEmbedded(int i) =>
            Start(
                "role=orders",
                "urls=http://127.0.0.1:0",
                "Quorate:clusterName=orders",
                "Quorate:join=" + string.Join(',', addresses[..3]),
                $"Quorate:peer={addresses[i]}",
                $"Quorate:listen={addresses[i + 3]}",
                "Quorate:data=" + _data.PathOf($"{i}"),
                "Quorate:" + ClusterOptions.SmallSegments
            );
        string servers = string.Join(',', addresses[3..]);
        ChildProcess[] instances = [.. Enumerable.Range(0, 3).Select(StartEmbedded)];
        await using var hosts = new ServiceHosts(servers);
        await CountAsync(await hosts.StartCallerAsync(), 3);
        string gateway = await StartGatewayAsync(servers);
        await Task.Delay(TimeSpan.FromSeconds(25)); // the framework disposes an unused resolver within 20 seconds, and does not report it

        await using var traffic = new Traffic(_http, gateway + "/orders");
        for (int i = 0; i < instances.Length; i++)
        {
            await StopAsync(instances[i]);
            instances[i] = StartEmbedded(i);
            await traffic.ReachAsync(instances);
        }
    }

    private static Task CountAsync(WebApplication caller, int count) =>
        Wait.UntilAsync(async () => (await caller.ListAsync()).Length == count, $"the caller knows {count} instances");

    private static async Task StopAsync(ChildProcess instance)
    {
        instance.Signal(ChildProcess.SigTerm);
        await Wait.UntilAsync(() => instance.HasExited);
        Assert.True(instance.ExitCode == 0 && !instance.Output.Contains("warn: Quorate.ServiceDiscovery"), instance.Tail());
    }

    private ChildProcess StartOrders(string servers) =>
        Start("role=orders", "urls=http://127.0.0.1:0", "ConnectionStrings:quorate=" + servers);

    private async Task<string> StartGatewayAsync(string servers)
    {
        string url = $"http://127.0.0.1:{Ports.Free()}";
        await Start("urls=" + url, "ConnectionStrings:quorate=" + servers).WaitForOutputAsync("Application started");
        return url;
    }

    private ChildProcess Start(params string[] settings)
    {
        _processes.Add(ChildProcess.Start(["dotnet", Checkout.PathOf("samples/Gateway/bin/Release/net11.0/Gateway.dll"), .. settings]));
        return _processes[^1];
    }
}
