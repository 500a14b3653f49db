using Quorate.Hosting;
using Quorate.Shell;
using static Quorate.Cli.Tests.Secrets.TestSecrets;

namespace Quorate.Cli.Tests.Secrets;

/// <summary>Tests the rolling restarts of secret.md §6. Two voters serve only while they are linked.</summary>
[Trait("Tier", "Slow")]
public sealed class SecretChangeTests
{
    [Theory, InlineData("secret"), FullData("clusterSecret"), FullData("certificates"), InlineData("nothing")]
    public async Task Members_and_their_own_clients_reach_each_other_after_every_restart(string from)
    {
        using var authority = new Authority();
        await using var cluster = new EmbeddedCluster();
        string[] peers = [.. Ports.Free(2).Select(static port => $"127.0.0.1:{port}")];
        string[] before = from switch
        {
            "secret" => [$"secret={Other}"],
            "clusterSecret" => [$"clusterSecret={Other}"],
            "certificates" => [$"tlsCertificate={authority.Issue("member")}", $"tlsMembers={authority.File}"],
            _ => [],
        };
        string meanwhile = from switch
        {
            "secret" => $"previousSecret={Other}",
            "nothing" => "openPorts=client,peer",
            _ => "openPorts=client",
        };
        QuorateMember[] members = [Start(0, before), Start(1, before)];
        await cluster.WaitUntilReadyAsync(members);
        long count = 0;

        await RollAsync([.. before, $"secret={Own}", meanwhile]);
        string formerClient = from == "secret" ? $";clientKey={KeyOf(Other)}" : "";
        await UseAsync(new QuorateClientOptions { ConnectionString = members[0].ZooKeeper + formerClient });
        await RollAsync([$"secret={Own}"]);

        await AssertRefusedAsync(members[0].ZooKeeper + formerClient, "secret");

        async Task RollAsync(string[] settings)
        {
            for (int i = 0; i < members.Length; i++)
            {
                await members[i].StopAsync();
                members[i] = Start(i, settings);
                await cluster.WaitUntilReadyAsync(members);
                foreach (var (own, other) in new[] { (members[0], members[1]), (members[1], members[0]) })
                    await UseAsync(SecretKeys.AddTo(new QuorateClientOptions { ConnectionString = other.ZooKeeper }, own.Options));
            }
        }

        async Task UseAsync(QuorateClientOptions options)
        {
            await using var client = QuorateClient.Create(options);
            Assert.Equal(++count, await client.GetCounter("writes").IncrementAsync());
            await client.BackupAsync(Stream.Null);
        }

        QuorateMember Start(int index, string[] settings)
        {
            bool joins = from is "secret" or "clusterSecret";
            var options = cluster.Options($"{index}", index + 1, joins ? "" : $"1={peers[0]},2={peers[1]}");
            if (joins)
                (options.Join, options.ClusterName, options.Peer, options.Voters) = (string.Join(',', peers), "shop", peers[index], 2);
            foreach (string[] setting in settings.Select(static text => text.Split('=', 2)))
                Assert.Null(Settings.Find(setting[0])!.Put(options, setting[1]));
            return cluster.Start(options);
        }
    }

    [Fact]
    public async Task An_open_client_port_alone_does_not_let_the_own_clients_use_plaintext()
    {
        await using var stranger = await EmbeddedCluster.StartAsync();
        var member = new QuorateOptions { Secret = Own, OpenPorts = "client" };
        await using var client = QuorateClient.Create(SecretKeys.AddTo(new() { ConnectionString = stranger[1].ZooKeeper }, member));

        var failure = await Assert.ThrowsAsync<QuorateUnavailableException>(() => client.BackupAsync(Stream.Null));

        Assert.Contains("tls=false", failure.Message);
    }
}
