namespace Quorate.Net8.Tests;

/// <summary>Checks the client's TLS on .NET 8. The test blocks the thread pool, so no other test of this process may run with it.</summary>
[Collection(nameof(TlsTests)), CollectionDefinition(nameof(TlsTests), DisableParallelization = true)]
public sealed class TlsTests
{
    [Fact]
    public async Task A_client_key_is_enough_to_connect()
    {
        (string, string)[] variables = [("QUORATE_SECRET", "the secret of a test on an older runtime")];
        await using var cluster = ProcessCluster.Create(1, new ClusterOptions { Environment = variables });
        cluster[0].Start();
        string key = ChildProcess.Run([TestedCommand.Path, "client-key"], options: new() { Environment = variables }).AssertSuccess();
        await cluster[0].Process.WaitForOutputAsync("ready: ");

        await using var client = QuorateClient.Create($"{cluster.Servers};clientKey={key}");

        Assert.Equal(1, await client.GetCounter("visits").IncrementAsync());
    }

    /// <summary>The member is a process of its own, because its side of TLS does use the thread pool.</summary>
    [Fact]
    public async Task A_connection_is_opened_and_used_without_the_thread_pool()
    {
        using var authority = new Authority();
        int port = Ports.Free();
        using var cluster = ContractCluster.Start(
            1,
            $"secureClientPort={port}",
            $"tlsCertificate={authority.Issue("member")}",
            $"tlsAuthority={authority.File}"
        );
        string servers = $"127.0.0.1:{port};tlsAuthority={authority.File};tlsCertificate={authority.Issue("client")}";
        QuorateClient client = null!;

        await StarvedPool.RunAsync(() =>
        {
            client = QuorateClient.Create(servers);
            using var handle = new QuorateDistributedSynchronizationProvider(client).CreateLock("a").Acquire();
        });

        await using (client)
        {
            var variable = client.GetVariable<byte[]>("large");
            byte[] large = [.. Enumerable.Range(0, 4_000_000).Select(i => (byte)(i / 251))];
            await Task.WhenAll(variable.SetAsync(large), variable.SetAsync(large), variable.SetAsync(large));
            Assert.True((await variable.GetAsync())!.Value.SequenceEqual(large));
        }
    }
}
