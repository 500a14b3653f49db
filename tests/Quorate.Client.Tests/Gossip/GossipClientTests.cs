using System.Security.Cryptography.X509Certificates;
using Quorate.Shell;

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
        var cut = await Assert.ThrowsAsync<QuorateUnavailableException>(() => flag.RaiseAsync());
        Assert.Contains("no route to host", cut.Message, StringComparison.Ordinal);
        cluster.Heal();
        await flag.RaiseAsync();
    }

    [Fact]
    public async Task A_gossip_connection_uses_the_callers_TLS_options()
    {
        using var authority = new Authority();
        await using var member = new QuorateMember(new QuorateOptions
        {
            Data = Path.Join(authority.Directory, "data"), Storage = "memory", ZooKeeper = "127.0.0.1:0", SecureClientPort = "0",
            TlsCertificate = authority.Give("member"), TlsAuthority = authority.File,
        }, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
        member.Start();
        await member.Serving.WaitAsync(TimeSpan.FromSeconds(60));
        using var own = X509CertificateLoader.LoadPkcs12FromFile(authority.AsPkcs12(authority.Give("client"), "s3"), "s3");
        await using var client = QuorateClient.Create(new QuorateClientOptions
        {
            ConnectionString = member.SecureClients,
            Tls = new()
            {
                RemoteCertificateValidationCallback = (_, shown, _, _) => shown?.Issuer == own.Issuer,
                LocalCertificateSelectionCallback = (_, _, _, _, _) => own, // the member refuses a client without a certificate
            },
        });
        await client.Groups.CreateAsync("presence", new QuorateGroupOptions { Protocol = "gossip" });
        var counter = client.GetGossip("presence").GetCounter("visits");
        Assert.Equal(1, await counter.AddAsync(1));
        await Assert.ThrowsAsync<InvalidOperationException>(() => counter.AddAsync(long.MaxValue));
        var register = client.GetGossip("presence").GetRegister<string>("large");
        await Assert.ThrowsAsync<InvalidOperationException>(() => register.PutAsync(new string('x', 5 << 20)));
    }
}
