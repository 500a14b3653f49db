namespace Quorate.Contract.Tests.Memory;

/// <summary>Logs, partitions, replay and deleted data stay within the heap of a small container (docs/run/memory.md).</summary>
public sealed class SmallHeapTests
{
    private const int Large = 900_000;

    [Fact]
    public async Task Overwriting_keys_of_a_memory_group_keeps_its_logs_small()
    {
        await using var cluster = new SmallCluster((int)Amounts.Of(2, 3));
        await cluster.CreateAsync("cache", new QuorateGroupOptions { Partitions = 8, Storage = "memory" });
        byte[] value = new byte[100_000];
        await Task.WhenAll(
            Maps(cluster, "cache", 8)
                .Select(async map =>
                {
                    for (int i = 0; i < 350; i++)
                        await cluster.CallAsync(() => map.SetAsync(0, value));
                })
        );
        cluster.AssertAllRun();
    }

    [Fact]
    public async Task Large_values_in_64_partitions_leave_no_buffers_and_a_member_catches_up_with_them()
    {
        await using var cluster = new SmallCluster(3);
        await cluster.CreateAsync("wide", new QuorateGroupOptions { Partitions = 64 });
        byte[] value = new byte[Large];
        var maps = Maps(cluster, "wide", 128);
        await Parallel.ForEachAsync(maps, new ParallelOptions { MaxDegreeOfParallelism = 12 }, async (map, stop) =>
        {
            await cluster.CallAsync(() => map.SetAsync(0, value, stop));
            await cluster.CallAsync(() => map.RemoveAsync(0, stop));
        });
        cluster[2].Kill();
        Directory.Delete(cluster[2].Data, recursive: true);
        cluster[2].Start();
        await cluster.ReadyAsync(2);
    }

    [Fact, Trait("Tier", "Full")]
    public async Task A_member_restarts_after_its_partitions_were_filled_and_emptied_in_turn()
    {
        await using var cluster = new SmallCluster(1);
        await cluster.CreateAsync("shop", new QuorateGroupOptions { Partitions = 16 });
        byte[] value = new byte[Large];
        var maps = Maps(cluster, "shop", 10);
        foreach (var map in maps)
        {
            await cluster.CallAsync(() => map.SetAsync(0, [1]));
            for (int key = 1; key < 36; key++)
                await cluster.CallAsync(() => map.SetAsync(key, value));
            for (int key = 1; key < 36; key++)
                await cluster.CallAsync(() => map.RemoveAsync(key));
        }
        cluster[0].Kill();
        cluster[0].Start();
        await cluster.ReadyAsync(0);
        foreach (var map in maps)
            await cluster.CallAsync(async () => Assert.Equal(1, await map.CountAsync()));
    }

    [Fact, Trait("Tier", "Full")]
    public async Task Deleted_gossip_values_of_growing_sizes_are_released()
    {
        await using var cluster = new SmallCluster(1);
        await cluster.CreateAsync("presence", new QuorateGroupOptions { Protocol = "gossip" });
        var map = cluster.Client.GetGossip("presence").GetMap<int, byte[]>("m");
        for (int size = 10_000; size < 60_000; size += size / 5)
        {
            byte[] value = new byte[size];
            var keys = Enumerable.Range(0, 25_000_000 / size).Chunk(16).ToList();
            foreach (int[] some in keys)
                await Task.WhenAll(some.Select(key => cluster.CallAsync(() => map.PutAsync(key, value))));
            foreach (int[] some in keys)
                await Task.WhenAll(some.Select(key => cluster.CallAsync(() => map.RemoveAsync(key))));
        }
        await Wait.UntilAsync(async () => await cluster.UsedBytesAsync(0) < 12 << 20);
    }

    private static List<QuorateMap<int, byte[]>> Maps(SmallCluster cluster, string group, int count) =>
        [.. Enumerable.Range(0, count).Select(number => cluster.Client.GetGroup(group).GetMap<int, byte[]>($"m{number}"))];
}
