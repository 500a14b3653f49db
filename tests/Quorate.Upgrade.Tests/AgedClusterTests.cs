using System.Text.Json.Nodes;
using Xunit.Abstractions;

namespace Quorate.Upgrade.Tests;

/// <summary>Upgrades a cluster whose memory budget release 0.3.0 has filled with fence marks.</summary>
public sealed class AgedClusterTests(ITestOutputHelper output)
{
    private const int Budget = 2 * 1024 * 1024;

    [Theory, NamedRelease("0.3.0"), Trait("Tier", "Full")]
    public async Task A_cluster_that_is_full_of_fence_marks_recovers_and_stays_within_its_budget(string release)
    {
        var options = OldProcesses.ClusterOf(EarlierRelease.Named(release), output.WriteLine) with
        {
            Settings = [$"memoryBudget={Budget}"],
        };
        using var cluster = ProcessCluster.Start(1, options);
        cluster.Run("groups", "create", "orders", "--partitions", "4", "--partition-by", "key").AssertSuccess();
        await using var client = QuorateClient.Create(cluster.Servers + ";sessionTimeout=40s");
        var group = client.GetGroup("orders");
        var map = group.GetMap<int, int>("open");
        var earlier = await group.GetLock("night").AcquireAsync();
        var stale = new Fence(earlier.Fence.Name, earlier.Fence.Token);
        await earlier.DisposeAsync();
        await using var holder = await group.GetLock("night").AcquireAsync();
        await map.FencedBy(holder).SetAsync(-1, 1);
        await Assert.ThrowsAsync<QuorateUnavailableException>(RunOrdersAsync);

        cluster[0].Program = TestedCommand.Path;
        cluster[0].Restart();
        Wait.Until(() => (long)ListMemory()["used"]! < Budget / 2);
        await RunOrdersAsync();

        await Assert.ThrowsAsync<QuorateLostException>(async () => await map.FencedBy(stale).SetAsync(-1, 2));
        await map.FencedBy(holder).SetAsync(-1, 3);
        var marks = ListMemory()["parts"]!.AsArray().Single(static part => (string?)part!["name"] == "fence-marks")!;
        Assert.InRange((long)marks["bytes"]!, 1, Budget / 2);

        JsonNode ListMemory() => JsonNode.Parse(cluster.Run("list", "--memory", "--json").AssertSuccess())!;

        Task RunOrdersAsync() => Parallel.ForAsync(0, 1_000, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (order, stopping) =>
            {
                await using var grant = await group.GetLock($"order/{Guid.NewGuid()}".PadRight(300, '-')).AcquireAsync(stopping);
                await map.FencedBy(grant).SetAsync(order % 8, order, stopping);
            });
    }
}
