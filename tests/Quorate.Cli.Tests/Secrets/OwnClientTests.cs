using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.Shell;
using static Quorate.Cli.Tests.Secrets.TestSecrets;

namespace Quorate.Cli.Tests.Secrets;

/// <summary>Tests that an application's client gets the key and the name of its cluster by itself.</summary>
[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class OwnClientTests : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();
    private readonly int _port = Ports.FreeRange(2);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Theory, InlineData(""), InlineData(Own)]
    public async Task A_standby_uses_its_own_cluster_although_another_one_answers_first(string secret)
    {
        var billing = Start(1, "billing", secret);
        await _cluster.WaitUntilReadyAsync(billing);
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.AddQuorate(o => Configure(o, 2, "shop", secret).AllowForming = false);
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        await host.StartAsync();
        var client = (ConnectedClient)host.Services.GetRequiredService<QuorateClient>();

        await Wait.UntilAsync(() => client.Identity is { Id: not 0 } or { Mismatch: not "" });

        Assert.Contains("belongs to the cluster \"billing\"", client.Identity.Mismatch);
        await _cluster.WaitUntilReadyAsync(Start(3, "shop", secret));
        Assert.Equal(1, await client.GetCounter("visits").IncrementAsync());
    }

    [Fact]
    public async Task The_client_of_a_standby_reaches_members_that_its_settings_do_not_list()
    {
        await _cluster.WaitUntilReadyAsync(Start(1, "shop", Own));
        var listed = _cluster.Start(Configure(new QuorateOptions(), 2, "shop", Own));
        await _cluster.WaitUntilReadyAsync(listed);
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.AddQuorate(o => Configure(o, 3, "shop", Own).Join = listed.Options.Peer);
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;

        await host.StartAsync();

        Assert.Equal(1, await host.Services.GetRequiredService<QuorateClient>().GetCounter("visits").IncrementAsync());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task The_client_follows_its_instance_when_an_operator_retires_their_cluster()
    {
        var kept = Start(1, "shop", Own);
        await _cluster.WaitUntilReadyAsync(kept);
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.AddQuorate(o => Configure(o, 2, "shop", Own).Join = o.Peer);
        var host = builder.Build();
        await using var disposal = (IAsyncDisposable)host;
        await host.StartAsync();
        var client = (ConnectedClient)host.Services.GetRequiredService<QuorateClient>();
        await client.GetCounter("visits").IncrementAsync();
        string peers = $"{kept.Options.Peer},127.0.0.2:{_port}";
        var witness = Configure(new QuorateOptions(), 3, "shop", Own);
        witness.Join = peers;
        _cluster.Start(witness);

        string[] retire = ["--retire", $"{client.Identity.Id:x}", "--accept-lower-tokens", "--yes", "--set", $"secret={Own}"];
        TestedCommand.Run(["recover", "--join", peers, "--cluster-name", "shop", .. retire]).AssertSuccess();

        await Wait.UntilAsync(() => client.Identity.Generation > 1);
        Assert.Equal(1, await client.GetCounter("visits").IncrementAsync());
    }

    [Fact, Trait("Tier", "Full")]
    public async Task An_export_of_znodes_checks_the_name_too()
    {
        var billing = Start(1, "billing", "");
        await _cluster.WaitUntilReadyAsync(billing);
        ProcessResult Export(string name) =>
            TestedCommand.Run("export", "-", "--path", "/", "--servers", $"{billing.ZooKeeper};sessionTimeout=4s;clusterName={name}");

        Export("billing").AssertSuccess();
        Assert.Equal(1, Export("shop").Code);
    }

    [Fact]
    public async Task Backups_and_gossip_groups_check_the_name_too()
    {
        var billing = Start(1, "billing", Own);
        await _cluster.WaitUntilReadyAsync(billing);
        string servers = $"{billing.ZooKeeper};clientKey={KeyOf(Own)}";
        await using var right = QuorateClient.Create(servers + ";clusterName=billing");
        await using var wrong = QuorateClient.Create(servers + ";clusterName=shop;sessionTimeout=2s");
        await right.Groups.CreateAsync("seen", new QuorateGroupOptions { Protocol = "gossip" });
        await right.GetGossip("seen").GetMap<string, string>("m").PutAsync("k", "v");

        var backup = await Assert.ThrowsAsync<QuorateUnavailableException>(() => wrong.BackupAsync(Stream.Null));

        Assert.Contains("belongs to the cluster \"billing\"", backup.Message);
        await Assert.ThrowsAsync<QuorateUnavailableException>(async () =>
            await wrong.GetGossip("seen").GetMap<string, string>("m").GetAsync("k")
        );
    }

    [
        Theory,
        InlineData(ClusterLossAction.Wait, 0L, false),
        FullData(ClusterLossAction.Wait, 1L << 40, true),
        InlineData(ClusterLossAction.Empty, 0L, true)
    ]
    public async Task A_client_follows_an_empty_successor_only_with_higher_tokens_or_its_consent(
        ClusterLossAction onLoss,
        long floor,
        bool follows
    )
    {
        var lost = Start(1, "shop", "");
        await _cluster.WaitUntilReadyAsync(lost);
        await using var client = (ConnectedClient)QuorateClient.Create(lost.ZooKeeper + ";sessionTimeout=4s");
        await client.GetCounter("visits").IncrementAsync();
        await lost.StopAsync();

        var successor = Configure(new QuorateOptions { OnLoss = onLoss, TokensAbove = floor }, 1, "shop", "");
        successor.Data = _cluster.PathOf("empty");
        _cluster.Start(successor);

        await Wait.UntilAsync(() => client.Identity.Generation > 1 || client.Identity.Mismatch.Contains("lower tokens"));
        Assert.Equal(follows, client.Identity.Generation > 1);
    }

    private QuorateMember Start(int number, string name, string secret)
    {
        var options = Configure(new QuorateOptions(), number, name, secret);
        options.Join = options.Peer;
        return _cluster.Start(options);
    }

    private QuorateOptions Configure(QuorateOptions o, int number, string name, string secret)
    {
        (o.Join, o.ClusterName, o.Secret, o.Voters, o.MaxMembers) = ($"127.0.0.1:{_port},127.0.0.3:{_port}", name, secret, 1, 1);
        (o.Peer, o.ZooKeeper) = ($"127.0.0.{number}:{_port}", $"127.0.0.{number}:{_port + 1}");
        (o.Data, o.SegmentBytes) = (_cluster.PathOf($"{number}"), ClusterOptions.SmallSegmentBytes);
        return o;
    }
}
