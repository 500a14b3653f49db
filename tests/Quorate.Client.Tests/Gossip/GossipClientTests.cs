using System.Security.Cryptography.X509Certificates;

namespace Quorate.Client.Tests.Gossip;

[Trait("Tier", "Slow")]
public sealed class GossipClientTests
{
    [Fact]
    public async Task A_client_whose_machine_is_cut_off_reaches_no_gossip_group_until_the_network_heals()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await using var client = cluster.Connect(10, static options => options.SessionTimeout = TimeSpan.FromSeconds(3));
        await client.Groups.CreateAsync("presence", new QuorateGroupOptions { Protocol = "gossip" });
        var flag = client.GetGossip("presence").GetFlag("up");
        await flag.RaiseAsync();
        cluster.Isolate(10);
        var cut = await Assert.ThrowsAsync<QuorateUnavailableException>(() => flag.GetAsync());
        Assert.Contains("no route to host", cut.Message, StringComparison.Ordinal);
        cluster.Heal();
        await flag.RaiseAsync();
    }

    [Fact]
    public async Task A_gossip_group_refuses_labels_and_ignores_the_options_of_partitions()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await using var client = cluster.ConnectWithLongSession();
        var options = new QuorateGroupOptions
        {
            Protocol = "gossip",
            Labels = "zone=a",
            Replicas = 2,
            Partitions = 5,
        };
        var refused = await Assert.ThrowsAsync<InvalidOperationException>(() => client.Groups.CreateAsync("presence", options));
        Assert.Contains("with labels", refused.Message, StringComparison.Ordinal);

        options.Labels = "";
        await client.Groups.CreateAsync("presence", options);
        Assert.Contains(await client.Groups.ListAsync(), static group => group.Name == "presence");
    }

    [Fact]
    public async Task Old_and_new_names_give_the_same_results()
    {
        await using var cluster = await QuorateInMemoryCluster.StartAsync();
        await using var client = cluster.ConnectWithLongSession();
        await client.Groups.CreateAsync("presence", new QuorateGroupOptions { Protocol = "gossip" });
        var gossip = client.GetGossip("presence");
        var (map, set, register) = (gossip.GetMap<string, int>("m"), gossip.GetSet<int>("s"), gossip.GetRegister<int>("r"));
        var (counter, flag) = (gossip.GetCounter("c"), gossip.GetFlag("f"));
        await Task.WhenAll(map.PutAsync("k", 1), set.AddAsync(2), register.PutAsync(3), counter.AddAsync(4), flag.EnableAsync());

        Assert.Equal((1, 1), ((await map.SeeAsync("k"))!.Newest, (await map.GetAsync("k"))!.Newest));
        Assert.Equal(("k", "k"), ((await map.SeeAllAsync().SingleAsync()).Key, (await map.ReadAllAsync().SingleAsync()).Key));
        Assert.Equal((true, true), (await set.SeesAsync(2), await set.ContainsAsync(2)));
        Assert.Equal((2, 2), (await set.SeeAllAsync().SingleAsync(), await set.ReadAllAsync().SingleAsync()));
        Assert.Equal((3, 3), ((await register.SeeAsync())!.Newest, (await register.GetAsync())!.Newest));
        Assert.Equal((4L, 4L), (await counter.SeeAsync(), await counter.GetAsync()));
        Assert.Equal((true, true), (await flag.SeeAsync(), await flag.GetAsync()));
        await flag.DisableAsync();
        Assert.Equal((false, false), (await flag.SeeAsync(), await flag.GetAsync()));
        foreach (var state in Enum.GetValues<QuoratePeerState>())
        {
            var peer = new QuoratePeer("1", true, state, "", "", "", "", 0, 1);
            Assert.Equal(peer.IsThere, peer.IsAlive);
        }
    }

    [Fact]
    [Trait("Platform", "NotWine")]
    public async Task A_gossip_connection_uses_the_callers_TLS_options()
    {
        using var authority = new Authority();
        await using var cluster = await SecureMember.StartAsync(authority);
        using var own = X509CertificateLoader.LoadPkcs12FromFile(authority.AsPkcs12(authority.Issue("client"), "s3"), "s3");
        await using var client = QuorateClient.Create(
            new QuorateClientOptions
            {
                ConnectionString = cluster[1].SecureClients,
                Tls = new()
                {
                    RemoteCertificateValidationCallback = (_, shown, _, _) => shown?.Issuer == own.Issuer,
                    LocalCertificateSelectionCallback = (_, _, _, _, _) => own, // the member refuses a client without a certificate
                },
            }
        );
        await client.Groups.CreateAsync("presence", new QuorateGroupOptions { Protocol = "gossip" });
        var counter = client.GetGossip("presence").GetCounter("visits");
        Assert.Equal(1, await counter.AddAsync(1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => counter.AddAsync(long.MaxValue));
        var register = client.GetGossip("presence").GetRegister<string>("large");
        await Assert.ThrowsAsync<InvalidOperationException>(() => register.PutAsync(new string('x', 5 << 20)));
    }
}
