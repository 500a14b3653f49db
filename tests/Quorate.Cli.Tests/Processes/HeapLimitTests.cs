namespace Quorate.Cli.Tests.Processes;

[Trait("Tier", "Slow"), Trait("Platform", "Linux")]
public sealed class HeapLimitTests
{
    [Fact]
    public async Task Each_command_that_loads_too_much_data_names_the_heap_limit_and_the_remedy()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using (var client = QuorateClient.Create(cluster.Servers))
        {
            for (int key = 0; key < 60; key++)
                await client.GetMap<int, byte[]>("m").SetAsync(key, new byte[900_000]);
        }
        using var bash = new Bash(cluster.Servers, TestedCommand.Managed); // the behavior without memory depends on the runtime
        bash.Run("quorate backup all").AssertSuccess();
        cluster[0].Stop(30);

        foreach (
            string command in new[]
            {
                "backup verify all",
                "restore all --data restored",
                "export --zookeeper-dir exported --backup all",
                $"recover --yes --data {cluster[0].Data}",
                $"serve --zookeeper 127.0.0.1:0 --http none --data {cluster[0].Data} --set segmentBytes={ClusterOptions.SmallSegmentBytes}",
            }
        )
        {
            var (code, output, error) = bash.Run("DOTNET_GCHeapHardLimit=3000000 quorate " + command);
            Assert.True(code == 1, $"{command}: {code}\n{output}{error}");
            Assert.StartsWith(
                "quorate: the data does not fit into this process's heap limit of 48 MiB. Give the process more memory",
                error
            );
            Assert.DoesNotContain("raise memoryBudget", output);
            Assert.DoesNotContain("ready:", output);
        }
    }

    [Fact]
    public async Task A_client_command_ends_with_the_same_message_if_its_values_do_not_fit()
    {
        await using var cluster = await ProcessCluster.StartAsync(1);
        await using (var client = QuorateClient.Create(cluster.Servers))
        {
            for (int key = 0; key < 8; key++)
                await client.GetMap<int, byte[]>("m").SetAsync(key, new byte[3_000_000]);
        }
        using var bash = new Bash(cluster.Servers, TestedCommand.Managed);
        bash.Run("quorate export all --map m").AssertSuccess();

        foreach (string command in new[] { "export some --map m", "load all --map copy", "map watch m >/dev/null" })
        {
            var (code, _, error) = bash.Run("DOTNET_GCHeapHardLimit=1000000 quorate " + command);
            Assert.True(code == 1, $"{command}: {code}\n{error}");
            Assert.Contains("heap limit of 16 MiB", error);
            Assert.DoesNotContain("   at ", error);
        }
    }
}
